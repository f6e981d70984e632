import { describe, expect, it } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import type { ActionName } from "../../sim/operator/actions.ts";
import { OperatedEnsemble } from "../../sim/operator/operated-ensemble.ts";
import { planOf, runOperator } from "../../sim/operator/operator-run.ts";

// `npm run sim -- --operator` runs further seeds.
describe("an operator's mistakes", { timeout: 120_000 }, () => {
  it.each<[number, number, ActionName[]]>([
    [3, 0, ["wrong dataDir on all", "deleted safety files", "wrong dataDir on all"]],
    [3, 1, ["foreign directory", "restart the leader", "restart all", "corrected directory"]],
    [3, 0, ["elections without writes, and an old directory", "deleted epoch files"]],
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

it("a voter's proof halts every member, until that voter stops", { timeout: 120_000 }, async () => {
  await ScriptedCluster.run({ seed: 1, checkers: [] }, async (cluster) => {
    const site = new OperatedEnsemble(cluster, 3);
    const complete = site.members[0]!;
    const behind = site.members[1]!;
    const replaced = site.members[2]!;
    for (const member of [behind, replaced, complete]) member.start();
    await site.settle();
    await site.write();
    // Only `complete` and `replaced` store the next write.
    behind.kill();
    await site.settle();
    await site.write();
    // The write is about to be lost on purpose, so the site must not look for it.
    site.writes.pop();
    complete.kill();
    // With an older copy, `replaced` forms a quorum with `behind`, and neither has the write.
    await site.replace(replaced, site.files(behind));
    for (const member of [behind, replaced]) member.start();
    await site.settle();
    await site.write();
    // The commit record of `complete` proves the loss.
    complete.start();
    const isHalted = () => site.members.every(({ peer }) => peer?.safety?.state === "halted");
    expect(await cluster.advanceUntil(1_000, isHalted)).toBe(true);
    await cluster.clock.advance(5_000);
    expect(site.members.map(({ database }) => database)).toEqual([undefined, undefined, undefined]);
    expect([behind, replaced].map(({ peer }) => peer?.safety?.server)).toEqual([1, 1]);
    complete.kill();
    await site.settle();
  });
});
