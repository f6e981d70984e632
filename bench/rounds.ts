import { compilerThreads, processCpuSeconds } from "../test/support/processes/proc.ts";
import type { Column, Figures } from "./report.ts";

/** A JVM counts as warm when its JIT compilers use less than this share of its CPU time. */
const COMPILER_SHARE_WARM = 0.05;
/** V8 has no separate compiler threads to monitor, so a new process must use the CPU time of this many warm-ups. */
const NEW_PROCESS_WARMUPS = 2;

/** V8 compiles much sooner than a JVM, but cannot be observed. It gets this share of the JVM's warm-up. */
export const V8_WARMUP_SHARE = 1 / 3;
/** Under TLS, a JVM needs this many times `--warmup`. */
const FLEET_WARMUPS = 18;

/** The fixed warm-up of a fleet's servers. */
export function warmupMs(side: Column, seconds: number): number {
  return FLEET_WARMUPS * seconds * 1000 * (side === "apache" ? 1 : V8_WARMUP_SHARE);
}

/** Prints the figures of one round as progress, and returns them. */
export function shown(label: string, figures: number[]): number[] {
  console.error(
    `  ${label}: ${figures.map((each) => (Number.isNaN(each) ? "-" : each.toFixed(2))).join(" ")}`,
  );
  return figures;
}

/** Measures the sides in the order A B, B A, A B, so that a slow period of the machine affects all of them alike. */
export async function inTurns<Side extends Column>(
  sides: readonly Side[],
  rounds: number,
  measure: (side: Side) => Promise<number[]>,
): Promise<Figures> {
  const figures: Figures = {};
  for (let round = 0; round < rounds; round++) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      figures[side] = [...(figures[side] ?? []), shown(side, await measure(side))];
    }
  }
  return figures;
}

/**
 * Runs `load` for `seconds`, and repeats it while the processes are new or still compiling. Several JVMs on one
 * machine need longer, so the limit grows with their number. Returns whether they became warm.
 *
 * @param fixedRuns runs it exactly this often instead
 */
export async function warmUp(
  pids: readonly number[],
  seconds: number,
  load: (ms: number) => Promise<unknown>,
  fixedRuns?: number,
): Promise<boolean> {
  const total = (): number => pids.reduce((sum, pid) => sum + processCpuSeconds(pid), 0);
  let isCompiling = true;
  for (let left = fixedRuns ?? 6 + 4 * pids.length; left > 0; left--) {
    const compilerBefore = new Map(pids.flatMap(compilerThreads));
    const allBefore = total();
    await load(seconds * 1000);
    // A JVM stops idle compiler threads, so the difference of two sums could hide the work of the remaining ones.
    const compiler = pids
      .flatMap(compilerThreads)
      .reduce((sum, [id, now]) => sum + now - (compilerBefore.get(id) ?? 0), 0);
    const all = total();
    isCompiling = compiler > COMPILER_SHARE_WARM * (all - allBefore);
    if (fixedRuns === undefined && !isCompiling && all >= NEW_PROCESS_WARMUPS * seconds * pids.length) break;
  }
  return !isCompiling;
}
