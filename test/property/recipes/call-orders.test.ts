// The programs are in support/recipes/orders/programs. SEED replays one run, and SEEDS sets their number.
import { expect, it } from "vitest";
import { tablesIn } from "../../support/recipes/load-recipes.ts";
import { OrderRun } from "../../support/recipes/orders/order-run.ts";
import type { Program } from "../../support/recipes/orders/program.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const PROGRAMS = await tablesIn<Program>("orders/programs", "PROGRAMS");
const { SEED, SEEDS = IS_FULL_TIER ? 100 : 15 } = process.env;
const seeds = SEED ? [Number(SEED)] : Array.from({ length: Number(SEEDS) }, (_, at) => at + 1);

it.each(Object.entries(PROGRAMS))(
  "%s keeps its promises in any order of calls",
  async (_, program) => {
    for (const seed of seeds) expect(await new OrderRun(program, seed).run(), `SEED=${seed}`).toEqual([]);
  },
  300_000,
);
