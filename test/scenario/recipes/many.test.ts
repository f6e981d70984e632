import { expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { LeaderLatch, Lock, Party, TwoPhaseCommit } from "../../../src/recipes/index.ts";
import { RecipeWorld } from "../../support/servers/recipe-world.ts";

const COUNT = 600;

/** COUNT znodes of other clients, and a client whose limit on pending calls is lower. */
async function herd(world: RecipeWorld, nameOf: (i: number) => string, data = "other"): Promise<Client> {
  const zk = await world.client();
  await Promise.all(Array.from({ length: COUNT }, (_, i) => zk.createAll(nameOf(i), { data })));
  return world.client({ pendingCallsMax: COUNT - 50 });
}

const digits = (i: number): string => String(i).padStart(10, "0");
const guid = (i: number): string => `00000000-0000-0000-0000-00${digits(i)}`;

it("recipes read large numbers of znodes in batches", async () => {
  await using world = await RecipeWorld.start();
  const locks = await herd(world, (i) => `/lock/_c_${guid(i)}-lock-${digits(i)}`);
  expect(await new Lock(locks, "/lock").contenders()).toHaveLength(COUNT);

  const parties = await herd(world, (i) => `/party/${guid(i).replaceAll("-", "")}__party__${digits(i)}`);
  expect(await new Party(parties, "/party").members()).toHaveLength(COUNT);

  const latches = await herd(world, (i) => `/latch/_c_${guid(i)}-latch-${digits(i)}`);
  const latch = new LeaderLatch(latches, "/latch");
  expect(await latch.participants()).toHaveLength(COUNT);

  const sites = await herd(world, (i) => `/commit/s_${i}`, "abort");
  expect(await new TwoPhaseCommit(sites, "/commit").decide()).toBe("abort");
});
