// The workloads are in support/recipes/random/workloads. SEED replays one run, and SEEDS sets their number.
import { describe, it } from "vitest";
import { tablesIn } from "../../support/recipes/load-recipes.ts";
import { RandomRun, type Workload } from "../../support/recipes/random/random-run.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const WORKLOADS = await tablesIn<Workload>("random/workloads", "WORKLOADS");
const { SEED, SEEDS = IS_FULL_TIER ? 10 : 1 } = process.env;
const seeds = SEED ? [Number(SEED)] : Array.from({ length: Number(SEEDS) }, (_, at) => at + 1);

describe.each(Object.entries(WORKLOADS))("%s", (_, workload) => {
  it.each(seeds)("keeps its promises (SEED=%i)", (seed) => RandomRun.run(seed, workload));
});
