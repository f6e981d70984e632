import type { TraceWriter } from "../observe/trace.ts";
import { runJoining } from "./join-run.ts";

/** Runs `count` seeds of {@link runJoining}, and prints the failures and a summary. Returns the exit code. */
export async function runJoiningSeeds(first: number, count: number, write?: TraceWriter): Promise<number> {
  const totals = new Map<string, number>();
  let failed = 0;
  for (let seed = first; seed < first + count; seed++) {
    const { failure, counts } = await runJoining(seed, write);
    for (const [what, n] of counts) totals.set(what, (totals.get(what) ?? 0) + n);
    if (failure === undefined) continue;
    failed++;
    console.log(`seed ${seed}: ${failure}\n  again: npm run sim -- --self-join --seed ${seed}`);
  }
  console.log(`${count} seeds, ${failed} failed`);
  for (const [what, n] of [...totals].sort()) console.log(`  ${what}: ${n}`);
  return failed === 0 ? 0 : 1;
}
