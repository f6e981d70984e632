import { describe, expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import {
  Barrier,
  DoubleBarrier,
  GroupMember,
  MemberQueue,
  Party,
  SetPartitioner,
} from "../../../src/recipes/index.ts";
import { answered, storm } from "../../support/clients/storm.ts";
import { childCount, eventually, RecipeWorld } from "../../support/servers/recipe-world.ts";

async function threeClients(world: RecipeWorld): Promise<[Client, Client, Client]> {
  return Promise.all([world.faulty(), world.faulty(), world.client()]);
}

it("a barrier blocks everyone until it is opened, despite lost sessions and restarts", async () => {
  await using world = await RecipeWorld.start();
  const [one, two, zk] = await threeClients(world);
  await new Barrier(zk, "/gate").close();
  let passed = 0;
  let waiting: Promise<unknown> = Promise.resolve();
  await storm(
    world,
    async (hasEnded) => {
      waiting = Promise.all(
        [one, two].map((client) => new Barrier(client, "/gate").wait().then(() => passed++)),
      );
      await eventually(hasEnded);
    },
    { expiring: [one, two] },
  );
  expect(passed).toBe(0);
  await new Barrier(zk, "/gate").open();
  await waiting;
  expect(passed).toBe(2);
});

describe.each(["curator", "kazoo"] as const)("double barrier in the layout of %s, under faults", (layout) => {
  it("all enter together and leave together, despite cuts, delays, drops and restarts", async () => {
    await using world = await RecipeWorld.start();
    const clients = await threeClients(world);
    let rounds = 0;
    let isLast = false;
    await storm(
      world,
      async (hasEnded) => {
        for (; !isLast; rounds++) {
          isLast = hasEnded();
          let [entered, left] = [0, 0];
          await Promise.all(
            clients.slice(0, 2).map(async (zk) => {
              const member = new DoubleBarrier(zk, `/b${rounds}`, { members: 2, layout });
              entered++;
              await member.enter();
              expect(entered).toBe(2);
              left++;
              await member.leave();
              expect(left).toBe(2);
            }),
          );
        }
      },
      { progress: () => rounds },
    );
    expect(rounds).toBeGreaterThan(3);
  });

  it("a member whose session expires while entering enters again with its next session", async () => {
    await using world = await RecipeWorld.start();
    const [one, two, zk] = await threeClients(world);
    const early = new DoubleBarrier(one, "/b", { members: 2, layout });
    const entering = early.enter();
    await eventually(async () => (await childCount(zk, "/b")) === 1);
    await world.expire(one);
    const late = new DoubleBarrier(two, "/b", { members: 2, layout });
    await Promise.all([entering, late.enter()]);
    await Promise.all([early.leave(), late.leave()]);
  });
});

it("a queue of members starts when all have joined, despite cuts, delays, drops and restarts", async () => {
  await using world = await RecipeWorld.start();
  const clients = await threeClients(world);
  let rounds = 0;
  await storm(
    world,
    async (hasEnded) => {
      for (; !hasEnded(); rounds++) {
        let joined = 0;
        await Promise.all(
          clients.map(async (zk) => {
            joined++;
            const member = await new MemberQueue(zk, `/g${rounds}`, { members: 3 }).join();
            expect(joined).toBe(3);
            await member.leave();
          }),
        );
      }
    },
    { progress: () => rounds },
  );
  expect(rounds).toBeGreaterThan(3);
});

it("a member whose session expires while it waits joins again", async () => {
  await using world = await RecipeWorld.start();
  const [one, two, zk] = await threeClients(world);
  const joining = new MemberQueue(one, "/g", { members: 2 }).join();
  await eventually(async () => (await childCount(zk, "/g")) === 1);
  await world.expire(one);
  await eventually(async () => (await childCount(zk, "/g")) === 1);
  const members = await Promise.all([joining, new MemberQueue(two, "/g", { members: 2 }).join()]);
  await Promise.all(members.map((member) => member.leave()));
});

it("groups and parties list every member exactly once after lost sessions and restarts", async () => {
  await using world = await RecipeWorld.start();
  const clients = await threeClients(world);
  const [one, two] = clients;
  const members = clients.map((zk, i) => new GroupMember(zk, "/group", `m${i}`, { payload: `p${i}` }));
  const parties = (["party", "shallow"] as const).flatMap((kind) =>
    clients.map((zk, i) => new Party(zk, `/${kind}`, { identifier: `m${i}`, kind })),
  );
  await Promise.all([...members.map((member) => member.start()), ...parties.map((party) => party.join())]);
  await storm(world, (hasEnded) => eventually(hasEnded), { expiring: [one, two] });
  const wanted = "m0,m1,m2";
  for (const member of members) await eventually(() => [...member.members().keys()].sort().join() === wanted);
  for (const party of parties)
    await eventually(async () => (await answered(() => party.members())).sort().join() === wanted);
  await Promise.all([...members.map((member) => member.close()), ...parties.map((party) => party.leave())]);
  expect(await childCount(clients[2], "/group")).toBe(0);
});

it("no item of a set is assigned twice, and all are eventually assigned, despite lost sessions and restarts", async () => {
  await using world = await RecipeWorld.start();
  const clients = await threeClients(world);
  const items = ["i0", "i1", "i2", "i3", "i4"];
  const members = clients.map((zk, i) =>
    new SetPartitioner(zk, "/set", { items, identifier: `m${i}`, settleMs: 20 }).start(),
  );
  const assigned = (): string[] => members.flatMap((member) => [...(member.current?.items ?? [])]);
  await storm(
    world,
    async (hasEnded) => {
      while (!hasEnded()) {
        expect(new Set(assigned()).size).toBe(assigned().length);
        await new Promise((resolve) => setImmediate(resolve));
      }
    },
    { expiring: [clients[0], clients[1]] },
  );
  await eventually(
    () =>
      members.every((member) => member.current !== undefined) && assigned().sort().join() === items.join(),
  );
  for (const member of members) await member.close();
});
