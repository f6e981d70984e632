import type { ScriptedClusterOptions } from "../damage/scripted-cluster.ts";
import { allCaseNames } from "./cases.ts";
import { runRecoveryCase } from "./recovery-run.ts";
import { RULES } from "./rules.ts";

export interface Selection {
  /** The name of a single case. */
  readonly name: string | undefined;
  /** Only the cases whose names match. */
  readonly only: RegExp;
  /** Only every nth of them. */
  readonly every: number;
}

const EXAMPLES_MAX = 12;

/** Runs the selected cases of the recovery matrix, and prints the failures in groups. Returns the exit code. */
export async function runRecoveryMatrix(
  options: ScriptedClusterOptions,
  { name, only, every }: Selection,
): Promise<number> {
  const matching = name === undefined ? allCaseNames().filter((each) => only.test(each)) : [name];
  const names = matching.filter((_, at) => at % every === 0);
  if (names.length === 0) throw new Error(`no case matches --only ${only.source}`);
  const groups = new Map<string, string[]>();
  const failed = new Map(Object.keys(RULES).map((rule) => [rule, 0]));
  const counts = { serving: 0, failed: 0 };
  for (const [at, each] of names.entries()) {
    const { observations, failures } = await runRecoveryCase(each, options);
    if (observations.phases.at(-1)!.final.length > 0) counts.serving++;
    if (failures.length > 0) counts.failed++;
    for (const { rule, kind, phase, detail } of failures) {
      const title = `${rule}: ${kind}`;
      groups.set(title, [...(groups.get(title) ?? []), `${each} (phase ${phase}: ${detail})`]);
      failed.set(rule, (failed.get(rule) ?? 0) + 1);
    }
    if ((at + 1) % 500 === 0) console.log(`${at + 1} of ${names.length} cases, ${counts.failed} failed`);
  }
  for (const [title, lines] of [...groups].sort()) {
    console.log(`${title}: ${lines.length} cases`);
    const stride = Math.ceil(lines.length / EXAMPLES_MAX);
    for (const line of lines.filter((_, at) => at % stride === 0)) console.log(`  ${line}`);
  }
  console.log(
    `${names.length} cases: ${counts.serving} serve at the end, ` +
      `${counts.failed} fail (${[...failed].map(([rule, n]) => `${rule} ${n}`).join(", ")})`,
  );
  if (counts.failed === 0) return 0;
  console.log(`one case with its trace: npm run sim -- --recovery --seed ${options.seed} --case NAME`);
  return 1;
}
