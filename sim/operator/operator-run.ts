import { createPrng } from "../../src/base/prng.ts";
import { NoHalt } from "../checkers/no-halt.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import type { TraceWriter } from "../observe/trace.ts";
import { ACTIONS, type ActionName, pick, type Scene } from "./actions.ts";
import { Deviation, foreignDirectories, OperatedEnsemble } from "./operated-ensemble.ts";

const ACTIONS_PER_RUN = 6;

export interface OperatorPlan {
  readonly seed: number;
  readonly voters: number;
  readonly observers: number;
  readonly actions: readonly ActionName[];
}

export function planOf(seed: number): OperatorPlan {
  const rng = createPrng(seed * 13 + 5);
  const names = Object.keys(ACTIONS) as ActionName[];
  const actions = Array.from({ length: ACTIONS_PER_RUN }, () => pick(names, rng));
  return { seed, voters: pick([3, 3, 5], rng), observers: rng.below(2), actions };
}

/**
 * Performs an operator's actions, none of which loses an acknowledged write on Apache's terms. So no server may halt or
 * destroy a txn, and all but those with foreign data must serve every write. Returns the first deviation.
 */
export async function runOperator(plan: OperatorPlan, write?: TraceWriter): Promise<string | undefined> {
  const foreign = await foreignDirectories();
  const options = { ...plan, write, checkers: [new NoHalt()], restartsMembers: false };
  return await ScriptedCluster.run(options, async (cluster) => {
    const site = new OperatedEnsemble(cluster, plan.voters);
    const scene: Scene = { site, rng: createPrng(plan.seed), backups: [], foreign, hasOrigin: true };
    for (const member of site.members) member.start();
    await site.settle();
    for (const [at, name] of (["write", ...plan.actions] as const).entries()) {
      write?.(`=== ${name}`);
      try {
        await ACTIONS[name](scene);
      } catch (error) {
        if (!(error instanceof Deviation)) throw error;
        return `action ${at}, ${name}: ${cluster.world.violation?.message ?? error.message}`;
      }
      scene.backups.push(site.files(site.leader));
    }
    return cluster.world.violation?.message;
  });
}

/** Runs seeds and prints their deviations. Returns the exit code. */
export async function runOperatorSeeds(first: number, count: number, write?: TraceWriter): Promise<number> {
  let failed = 0;
  for (let seed = first; seed < first + count; seed++) {
    const plan = planOf(seed);
    const deviation = await runOperator(plan, write);
    if (deviation === undefined) continue;
    failed++;
    console.log(`seed ${seed} (${plan.voters}+${plan.observers}: ${plan.actions.join("; ")}): ${deviation}`);
    console.log(`  again: npm run sim -- --operator --seed ${seed}`);
  }
  console.log(`${count} seeds, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
