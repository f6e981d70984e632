// Shared values, members and transactions when another client acts between two of their steps.
import { expect } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { treeOf } from "../../../support/recipes/actor.ts";
import { offline, resultOf, scenario, within } from "../../../support/recipes/scenario.ts";

const P = "/recipe";

for (const [rival, isSet] of [
  [0n, true],
  [5n, false],
] as const)
  scenario(
    `compareAndSet of 0 resolves with ${isSet} if a rival writes ${rival} after its read`,
    async (a, b) => {
      const other = new b.recipes.AtomicLong(b.zk, P);
      beforeCall(a.zk, SET_IF_UNCHANGED, P, () => other.set(rival));
      expect(await new a.recipes.AtomicLong(a.zk, P).compareAndSet(0n, 1n)).toBe(isSet);
      expect(await other.get()).toBe(isSet ? 1n : rival);
    },
  );

scenario(
  "a counter continues from a rival's creation, and from its initial value after a deletion",
  async (a, b) => {
    const counter = new a.recipes.Counter(a.zk, P, { initial: 10 });
    beforeCall(a.zk, "createAll", P, () => b.zk.create(P, { data: "5" }));
    expect(await counter.add(1)).toEqual({ before: 5, after: 6 });
    beforeCall(a.zk, SET_IF_UNCHANGED, P, () => b.zk.delete(P));
    expect(await counter.add(1)).toEqual({ before: 10, after: 11 });
  },
);

scenario("ids are unique if more calls wait than a block has", async (a, b) => {
  const generators = [a, b].map(({ recipes, zk }) => new recipes.UniqueIds(zk, P, { blockSize: 2 }));
  expect(
    new Set(await Promise.all(Array.from({ length: 14 }, (_, n) => generators[n % 2]!.next()))).size,
  ).toBe(14);
});

scenario(
  "the watches of a value end separately or together, and see a replacement with the same version",
  async (a, b) => {
    const value = new a.recipes.SharedValue(a.zk, P, "1", a.recipes.textCodec);
    const seen = ["", "", ""];
    const stops = await Promise.all(
      seen.map((_, at) => value.watch((each) => void (seen[at] += each.value))),
    );
    await stops[0]!();
    await b.zk.multi([op.delete(P), op.create(P, { data: "2" })]);
    await a.sleep(100);
    await value.close();
    await b.zk.set(P, "3");
    await a.sleep(100);
    expect(seen).toEqual(["1", "12", "12"]);
  },
);

scenario("a party omits a member that leaves while it is read", async (a, b) => {
  const leaving = await new b.recipes.Party(b.zk, P, { identifier: "b" }).join();
  const party = await new a.recipes.Party(a.zk, P, { identifier: "a" }).join();
  beforeCall(a.zk, "get", (await b.zk.ephemerals())[0]!, () => leaving.leave());
  expect(await party.members()).toEqual(["a"]);
});

for (const order of ["abc", "acb", "bac", "bca", "cab", "cba"])
  scenario(
    `a znode has the data of the newest of three nodes that close in the order ${order}`,
    async (a) => {
      const nodes = new Map(
        [..."abc"].map((data) => [data, new a.recipes.PersistentNode(a.zk, P, { data })]),
      );
      for (const node of nodes.values()) await node.start();
      for (const name of order) {
        await nodes.get(name)!.close();
        nodes.delete(name);
        await a.sleep(100);
        expect((await treeOf(a.zk, P))[P]).toBe([...nodes.keys()].at(-1));
      }
    },
  );

scenario("nodes with the same path in different views are independent", async (a) => {
  const nodes = ["/x", "/y"].map((data) => new a.recipes.PersistentNode(a.zk.namespace(data), P, { data }));
  for (const node of nodes) await node.start();
  await nodes[0]!.close();
  expect(await a.zk.ephemerals()).toEqual([`/y${P}`]);
});

scenario(
  "a node starts although the znode that it replaces disappears first, and waits for a later owner",
  async (a, b) => {
    await b.zk.create(P, { mode: "ephemeral" });
    beforeCall(a.zk, "multi", P, () => b.zk.delete(P));
    await new a.recipes.PersistentNode(a.zk, P, { onForeign: "replace" }).start();
    await b.zk.put(P, "later", { mode: "ephemeral" });
    await b.sleep(1000);
    expect(await b.zk.ephemerals()).toEqual([P]);
  },
);

for (const rival of [op.delete(P), op.set(P, "rival")])
  scenario(`a node stores its data although a rival's ${rival.type} precedes that write`, async (a, b) => {
    await b.zk.create(P, { data: "old" });
    beforeCall(a.zk, SET_IF_UNCHANGED, P, () => b.zk.multi([rival]));
    await new a.recipes.PersistentNode(a.zk, P, {
      mode: "persistent",
      onClose: "delete",
      data: "own",
    }).start();
    expect((await b.zk.getText(P)).value).toBe("own");
  });

scenario("a TTL node restores its data after each deletion, and removes its latest znode", async (a, b) => {
  const node = await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 60_000, data: "own" }).start();
  for (const _ of ["first", "second"]) {
    await b.zk.deleteAll(P);
    await b.sleep(100);
    expect((await b.zk.getText(P)).value).toBe("own");
  }
  await node.close();
  expect([await b.zk.exists(P), a.reports]).toEqual([null, []]);
});

scenario("a rejected update of an instance is not carried by the next", async (a) => {
  const own = await new a.recipes.ServiceDiscovery(a.zk, P).register({
    name: "web",
    id: "1",
    address: "a",
    port: 1,
  });
  await offline(a, 1000);
  await Promise.all([resultOf(own.update({ port: 2 }, { deadlineMs: 100 })), own.update({ address: "b" })]);
  for (const instance of [own.instance, (await a.zk.getJson(`${P}/web/1`)).value])
    expect(instance).toMatchObject({ address: "b", port: 1 });
});

scenario("deleting a site that has not voted does not make the other votes unanimous", async (a, b) => {
  const transaction = new a.recipes.TwoPhaseCommit(a.zk, P);
  await transaction.begin(["x", "y"]);
  await transaction.vote("x", "commit");
  beforeCall(a.zk, "get", "s_y", () => b.zk.delete(`${P}/s_y`));
  expect(await transaction.decide({ deadlineMs: 1000 })).toBe("abort");
});

scenario(
  "a delayed decision does not commit a successor in which only some sites have voted",
  async (a, b) => {
    const other = new b.recipes.TwoPhaseCommit(b.zk, P);
    const begin = async (voters: string) => {
      await other.begin([..."xyz"]);
      for (const site of voters) await other.vote(site, "commit");
    };
    await begin("xyz");
    beforeCall(a.zk, "multi", "decision", () => other.forget().then(() => begin("xz")));
    await resultOf(new a.recipes.TwoPhaseCommit(a.zk, P).decide());
    expect(await b.zk.exists(`${P}/decision`)).toBeNull();
  },
);

scenario(
  "a vote that waits through two outages does not reach a transaction that began in the first",
  async (a, b) => {
    const [site, coordinator] = [
      new a.recipes.TwoPhaseCommit(a.zk, P),
      new b.recipes.TwoPhaseCommit(b.zk, P),
    ];
    await coordinator.begin(["a"]);
    await site.proposal();
    beforeCall(a.zk, "exists", "s_a", async () => {
      await offline(a, 500);
      await coordinator.forget();
      await coordinator.begin(["a"]);
      await a.zk.sync();
      await offline(a, 500);
    });
    await expect(site.vote("a", "commit")).rejects.toMatchObject({ code: "NONODE" });
  },
);

scenario(
  "a member of a double barrier does not pass by the flag of a round whose members have died",
  async (a, b) => {
    await b.zk.createAll(`${P}/ready`);
    const entered = new a.recipes.DoubleBarrier(a.zk, P, { members: 2 }).enter();
    expect(await within(a, 1000, entered)).toBe("pending");
    await b.zk.multi([
      op.create(`${P}/kazoo`),
      op.create(`${P}/ready`),
      op.delete(`${P}/ready`),
      op.delete(`${P}/kazoo`),
    ]);
    await entered;
  },
);
