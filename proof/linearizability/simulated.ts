import type { EnsembleRunOptions } from "../../sim/ensemble-run.ts";
import { MODELS, type ObjectOperation } from "../../sim/objects/object-history.ts";
import { runWithObjects } from "../../sim/objects/object-run.ts";
import type { Reads } from "../../sim/objects/object-session.ts";
import { PLANTED_BUGS } from "../../sim/planted-bugs.ts";
import { count, type Verdict } from "../reports/report.ts";
import { checkObjects, linearizability } from "./checker.ts";

const CONTROL_SEEDS_MAX = 200;

/** Checks the histories of `seeds` simulated runs. The simulator's own checkers run too. */
export async function checkSimulated(firstSeed: number, seeds: number, folder: string): Promise<Verdict[]> {
  const operations: ObjectOperation[] = [];
  const findings: string[] = [];
  let faults = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const run = await runWithObjects({ seed, servers: seed % 7 === 0 ? 5 : 3 }, "fenced");
    for (const operation of run.operations)
      operations.push({ ...operation, object: `seed-${seed}${operation.object}` });
    for (const times of run.faults.values()) faults += times;
    if (run.alarm !== undefined) findings.push(`seed ${seed} (${run.mode}): ${JSON.stringify(run.alarm)}`);
  }
  const scope = `${count(seeds)} seeds with ${count(faults)} faults`;
  return [
    ...linearizability("simulator", operations, folder),
    { check: "simulator: its own checkers", scope, findings },
  ];
}

/** Verifies the whole chain of clients, recording and checker: two broken systems must fail in every model. */
export async function checkControls(): Promise<Verdict[]> {
  return [
    await mustFail("reads without a write before them", "plain", {}),
    await mustFail("servers that do not sync their log", "fenced", {
      bug: PLANTED_BUGS.get("log-not-synced")!,
    }),
  ];
}

async function mustFail(what: string, reads: Reads, options: Partial<EnsembleRunOptions>): Promise<Verdict> {
  const unnoticed = new Set(MODELS);
  let seed = 0;
  while (unnoticed.size > 0 && seed < CONTROL_SEEDS_MAX) {
    const { operations } = await runWithObjects({ ...options, seed: ++seed, checks: () => false }, reads);
    const verdicts = checkObjects(operations.filter(({ model }) => unnoticed.has(model)));
    for (const { object, model } of operations) if (verdicts[object] === "Illegal") unnoticed.delete(model);
  }
  const findings = [...unnoticed].map((model) => `every history of a ${model} passed`);
  return { check: `the checker rejects ${what}`, scope: `all five models, within ${seed} seeds`, findings };
}
