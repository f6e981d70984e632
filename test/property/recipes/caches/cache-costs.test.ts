// What a burst of changes and a reconnect cost a cache, in round trips of virtual time, requests and bytes.
import { expect, it, onTestFinished, vi } from "vitest";
import { inParallel } from "../../../../src/base/concurrency.ts";
import { ServerOffer } from "../../../../src/client/bulk/server-offer.ts";
import { op, parseAcl } from "../../../../src/client/index.ts";
import type { CacheEvent } from "../../../../src/recipes/index.ts";
import { contentsOf, runScript, treeOf } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import { offline, type Process, scenario } from "../../../support/recipes/scenario.ts";

const P = "/recipe";
const ROUND_TRIP_MS = 20;
const DENIED = parseAcl("world:anyone:cdwa");
const instance = (id: number, port: number) => JSON.stringify({ name: "web", id: String(id), port });

for (const recipe of ["TreeCache", "ServiceDiscovery"] as const)
  it(`a burst of 500 changes reaches a ${recipe} in order, within three round trips`, async () => {
    const server = new TappedServer(ROUND_TRIP_MS / 2);
    const [a, b] = [server.connect("a"), server.connect("b")];
    const script = async (): Promise<void> => {
      const paths = Array.from({ length: 500 }, (_, id) => `${P}/web/${id}`);
      await b.zk.ensurePath(`${P}/web`);
      await b.zk.multi(paths.slice(100).map((path, id) => op.create(path, { data: instance(id, 1) })));
      const { TreeCache, ServiceDiscovery } = a.recipes;
      const follower = recipe === "TreeCache" ? new TreeCache(a.zk, P) : new ServiceDiscovery(a.zk, P);
      await follower.start();
      const events: string[] = [];
      follower.on((event: CacheEvent) =>
        events.push(`${event.type} ${"node" in event ? event.node.path : ""}`),
      );
      const changes = paths.map((path, id) => {
        if (id < 100) return { op: op.create(path, { data: instance(id, 2) }), event: `added ${path}` };
        if (id % 5 === 0) return { op: op.delete(path), event: "removed " };
        return { op: op.set(path, instance(id, 2)), event: `changed ${path}` };
      });
      await b.zk.multi(changes.map((change) => change.op));
      await b.sleep(3 * ROUND_TRIP_MS);
      expect(events).toEqual(changes.map(({ event }) => event));
    };
    await runScript(server.clock, 400_000, script());
  });

async function requestsOf(a: Process, work: () => Promise<unknown>): Promise<number> {
  const before = a.route.requests;
  await work();
  return a.route.requests - before;
}

for (const [parents, children] of [
  [1, 500],
  [1, 3000],
  [30, 20],
] as const)
  scenario(
    `a reconnect costs at most twice the start, with ${parents} x ${children} znodes`,
    async (a, b) => {
      for (let parent = 0; parent < parents; parent++) {
        await b.zk.ensurePath(`${P}/${parent}`);
        await b.zk.multi(
          Array.from({ length: children }, (_, child) => op.create(`${P}/${parent}/${child}`)),
        );
      }
      const cache = new a.recipes.TreeCache(a.zk, P);
      const atStart = await requestsOf(a, () => cache.start());
      const events: string[] = [];
      cache.on(({ type }) => events.push(type));
      const atReconnect = await requestsOf(a, async () => {
        await offline(a, 500);
        await b.zk.multi([op.create(`${P}/0/!`), op.set(`${P}/0/1`, "new"), op.delete(`${P}/0/2`)]);
        await a.sleep(3000);
      });
      expect(events).toEqual(["changed", "removed", "added", "repaired"]);
      expect(atReconnect).toBeLessThanOrEqual(2 * atStart);
    },
  );

for (const [parents, children, bytes] of [
  [1, 0, 50_000],
  [1, 200, 50_000],
  [1, 3000, 2000],
  [30, 3, 5000],
] as const)
  for (const hasBulkReads of [true, false])
    scenario(
      `a reconnect reads only the changed of ${parents} x ${children} large values, ${hasBulkReads ? "with" : "without"} bulk reads`,
      async (a, b) => {
        // On Apache's servers the offer is empty.
        if (!hasBulkReads) {
          const spy = vi.spyOn(ServerOffer.prototype, "has").mockReturnValue(false);
          onTestFinished(() => spy.mockRestore());
        }
        const data = "x".repeat(bytes);
        await b.zk.create(P, { data });
        for (let parent = 0; children > 0 && parent < parents; parent++) {
          await b.zk.create(`${P}/${parent}`);
          const paths = Array.from({ length: children }, (_, child) => `${P}/${parent}/${child}`);
          await inParallel(paths, (path) => b.zk.create(path, { data }), 100);
        }
        const cache = new a.recipes.TreeCache(a.zk, P);
        const atStart = await requestsOf(a, () => cache.start());
        const bytesAtStart = a.route.replyBytes;
        const reconnect = (change: () => Promise<unknown>) =>
          requestsOf(a, async () => {
            await offline(a, 500);
            await change();
            await a.sleep(3000);
          });
        expect(await reconnect(async () => {})).toBeLessThanOrEqual(3 * atStart);
        expect(a.route.replyBytes - bytesAtStart).toBeLessThan(bytesAtStart / 10);

        // The new values have the same length as the old ones.
        const paths = Array.from(cache.nodes(), ({ path }) => path);
        const changeAll = () =>
          Promise.all(paths.slice(0, 300).map((path) => b.zk.set(path, "y".repeat(bytes))));
        expect(await reconnect(changeAll)).toBeLessThanOrEqual(3 * atStart);
        expect(contentsOf(cache.nodes())).toEqual(await treeOf(b.zk, P));
      },
    );

scenario("a reconnect finds all that has happened among large values", async (a, b) => {
  const data = "x".repeat(5000);
  await b.zk.create(P);
  for (const name of ["same", "again", "gone", "parent", "denied"])
    await b.zk.create(`${P}/${name}`, { data });
  const cache = await new a.recipes.TreeCache(a.zk, P, { onError: a.onError }).start();
  const events: string[] = [];
  cache.on((event) => events.push(`${event.type} ${"node" in event ? event.node.path : ""}`.trim()));
  await offline(a, 500);
  await b.zk.multi([op.delete(`${P}/again`), op.create(`${P}/again`, { data }), op.delete(`${P}/gone`)]);
  await b.zk.multi([op.create(`${P}/new`, { data }), op.create(`${P}/parent/child`)]);
  await a.sleep(3000);
  expect(events.splice(0)).toEqual([
    `changed ${P}/again`,
    "removed",
    `added ${P}/new`,
    `added ${P}/parent/child`,
    "repaired",
  ]);
  await offline(a, 500);
  await Promise.all([b.zk.setAcl(`${P}/denied`, DENIED), b.zk.set(`${P}/same`, "new")]);
  await a.sleep(3000);
  expect(events).toEqual(expect.arrayContaining([`changed ${P}/same`, "failed"]));
});

scenario("a znode that changes again while a burst is read is read again", async (a, b) => {
  const paths = [..."abc"].map((name) => `${P}/${name}`);
  for (const path of paths) await b.zk.createAll(path);
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  for (let round = 0; round < 20; round++) {
    void b.zk.multi(paths.map((path) => op.set(path, String(round))));
    await b.sleep(1);
  }
  await a.sleep(100);
  expect(contentsOf(cache.nodes())).toEqual(await treeOf(b.zk, P));
});

scenario("one znode of a burst that has become unreadable fails alone", async (a, b) => {
  const paths = [..."abcd"].map((name) => `${P}/${name}`);
  for (const path of paths) await b.zk.createAll(path);
  const events: string[] = [];
  (await new a.recipes.TreeCache(a.zk, P).start()).on(({ type }) => events.push(type));
  await Promise.all([b.zk.multi(paths.map((path) => op.set(path, "new"))), b.zk.setAcl(`${P}/c`, DENIED)]);
  await a.sleep(100);
  expect(events).toEqual(["changed", "changed", "failed", "changed"]);
});

scenario("a reconnect repairs the readable znodes below an unreadable one", async (a, b) => {
  for (const name of ["kept", "gone"]) await b.zk.createAll(`${P}/private/${name}`);
  const cache = await new a.recipes.TreeCache(a.zk, P, { onError: a.onError }).start();
  await offline(a, 500);
  await b.zk.multi([op.set(`${P}/private/kept`, "new"), op.delete(`${P}/private/gone`)]);
  await b.zk.setAcl(`${P}/private`, DENIED);
  await a.sleep(3000);
  expect(contentsOf(cache.nodes())).toEqual({ [P]: "", [`${P}/private`]: "", [`${P}/private/kept`]: "new" });
});

scenario("a reconnect forgets a deleted znode whose parent was never cached", async (a, b) => {
  await b.zk.create(P);
  const cache = await new a.recipes.TreeCache(a.zk, P, { onError: a.onError }).start();
  await b.zk.create(`${P}/private`, { acl: DENIED });
  await b.zk.create(`${P}/private/child`);
  await a.sleep(100);
  expect(cache.size).toBe(2);
  await offline(a, 500);
  await b.zk.multi([op.delete(`${P}/private/child`), op.delete(`${P}/private`)]);
  await a.sleep(3000);
  expect(contentsOf(cache.nodes())).toEqual({ [P]: "" });
});
