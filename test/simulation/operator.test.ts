import { describe, expect, it } from "vitest";
import type { ActionName } from "../../sim/operator/actions.ts";
import { planOf, runOperator } from "../../sim/operator/operator-run.ts";

// `npm run sim -- --operator` runs further seeds.
describe("an operator's mistakes", { timeout: 120_000 }, () => {
  it.each<[number, number, ActionName[]]>([
    [3, 0, ["wrong dataDir on all", "deleted safety files", "wrong dataDir on all"]],
    [3, 1, ["foreign directory", "restart the leader", "restart all", "corrected directory"]],
    [3, 0, ["elections without writes, and a new disk", "deleted epoch files"]],
    [3, 0, ["power failure during a write, and a new disk", "standalone interlude"]],
    [5, 0, ["power failure during a write, and a new disk"]],
    [3, 1, ["old directories on all voters", "swapped directories"]],
  ])("%i voters and %i observers get through %j", async (voters, observers, actions) => {
    expect(await runOperator({ seed: 1, voters, observers, actions })).toBeUndefined();
  });

  it.each([1, 2])("seed %i causes no deviation", async (seed) => {
    expect(await runOperator(planOf(seed))).toBeUndefined();
  });
});
