import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { runWithObjects } from "../../sim/objects/object-run.ts";
import type { ObjectOperation } from "../../sim/objects/operation-recorder.ts";
import { type CheckVerdict, count } from "../reports/report.ts";
import { checkObjects, linearizability } from "./checker.ts";
import { checkFalsified } from "./controls.ts";

/** With fewer seeds, all falsified histories of a model may stay legal by chance. */
const CONTROL_SEEDS_MIN = 10;

const STALE_SYNC_SEEDS_MAX = 100;

/** Injects a bug: the leader answers a sync without a quorum, as Apache's does. Porcupine alone must detect it. */
export async function checkUnconfirmedSync(firstSeed: number): Promise<CheckVerdict> {
  const check = "the checker rejects a sync that no quorum has confirmed";
  const bug = PLANTED_BUGS.get("sync-without-quorum")!;
  for (let seed = firstSeed; seed < firstSeed + STALE_SYNC_SEEDS_MAX; seed++) {
    const { operations } = await runWithObjects({
      seed,
      bug,
      checks: (name) => !bug.detectedBy.includes(name),
    });
    if (Object.values(checkObjects(operations)).includes("Illegal"))
      return { check, scope: `seed ${seed}`, findings: [] };
  }
  return { check, scope: `${STALE_SYNC_SEEDS_MAX} seeds`, findings: ["every history passed"] };
}

/** Checks the histories of `seeds` simulated runs. The simulator's own checkers run too. */
export async function checkSimulated(
  firstSeed: number,
  seeds: number,
  folder: string,
): Promise<CheckVerdict[]> {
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
