import { describe, expect, it, vi } from "vitest";
import { Lock, LostError } from "../../../src/recipes/index.ts";
import { RecipeWorld } from "../../support/servers/recipe-world.ts";

describe("a lock's fast paths", () => {
  it.each(["acquire", "tryAcquire"] as const)("%s takes a free lock in one round trip", async (method) => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    await zk.create("/lock");
    const spies = [vi.spyOn(zk, "create"), vi.spyOn(zk, "children")];
    const calls = (): number[] => spies.map(({ mock }) => mock.calls.length);
    const acquired = new Lock(zk, "/lock")[method]();
    expect(calls()).toEqual([1, 1]);
    expect((await acquired)?.isHeld).toBe(true);
    expect(calls()).toEqual([1, 1]);
  });

  it("does not trust a list from before its znode existed", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    // The parent is missing, so both first creates fail and both early lists are empty.
    const holds = await Promise.all([1, 2].map(() => new Lock(zk, "/missing").tryAcquire()));
    expect(holds.filter((hold) => hold !== undefined)).toHaveLength(1);
  });

  it("has an aborted signal for a holder that first reads it after the loss", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    const hold = await new Lock(zk, "/lock").acquire();
    await world.expire(zk);
    expect(hold.signal.aborted).toBe(true);
    expect(hold.signal.reason).toBeInstanceOf(LostError);
  });
});
