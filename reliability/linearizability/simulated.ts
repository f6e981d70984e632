import type { ObjectOperation } from "../../sim/objects/object-history.ts";
import { runWithObjects } from "../../sim/objects/object-run.ts";
import { count, type Verdict } from "../reports/report.ts";
import { linearizability } from "./checker.ts";
import { checkFalsified } from "./controls.ts";

/** With fewer seeds, all falsified histories of a model may stay legal by chance. */
const CONTROL_SEEDS_MIN = 10;

/** Checks the histories of `seeds` simulated runs. The simulator's own checkers run too. */
export async function checkSimulated(firstSeed: number, seeds: number, folder: string): Promise<Verdict[]> {
  const operations: ObjectOperation[] = [];
  const findings: string[] = [];
  let faults = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const run = await runWithObjects({ seed, servers: seed % 7 === 0 ? 5 : 3 });
    for (const operation of run.operations)
      operations.push({ ...operation, object: `seed-${seed}${operation.object}` });
    for (const times of run.faults.values()) faults += times;
    if (run.violation !== undefined)
      findings.push(`seed ${seed} (${run.mode}): ${JSON.stringify(run.violation)}`);
  }
  const scope = `${count(seeds)} seeds with ${count(faults)} faults`;
  return [
    ...linearizability("simulator", operations, folder),
    ...(seeds >= CONTROL_SEEDS_MIN ? [checkFalsified(operations)] : []),
    { check: "simulator: its own checkers", scope, findings },
  ];
}
