// Caches and configurations through series of changes, outages and errors.
import { expect, vi } from "vitest";
import { OPEN_ACL, op, parseAcl } from "../../../../src/client/index.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { contentsOf, treeOf } from "../../../support/recipes/actor.ts";
import { offline, resultOf, scenario } from "../../../support/recipes/scenario.ts";

const P = "/recipe";
const DENIED = parseAcl("world:anyone:cdwa");

for (const depth of [1, 2, 3])
  scenario(
    `a cache of depth ${depth} and its events follow random changes through repeated outages`,
    async (a, b) => {
      const cache = new a.recipes.TreeCache(a.zk, P, { depth });
      const replica = new Map<string, { path: string; data: Uint8Array | null }>();
      cache.on((event) => {
        if (event.type === "removed") replica.delete(event.before.path);
        else if ("node" in event) replica.set(event.node.path, event.node);
      });
      await cache.start();
      for (let round = 0; round < 24; round++) {
        if (round % 3 < 2) await offline(a, 500);
        for (let change = 0; change < 4; change++) {
          const path =
            P + Array.from({ length: b.rng.below(5) }, () => ["/a", "/ab"][b.rng.below(2)]).join("");
          await (b.rng.below(4) === 0
            ? resultOf(b.zk.deleteAll(path))
            : b.zk.put(path, `${round} ${change}`));
        }
        await a.sleep(2000);
        const tree = Object.entries(await treeOf(b.zk, P)).filter(
          ([path]) => path.split("/").length - 2 <= depth,
        );
        expect(contentsOf(cache.nodes())).toEqual(Object.fromEntries(tree));
        expect(contentsOf(replica.values())).toEqual(Object.fromEntries(tree));
        for (const [path] of tree)
          expect(cache.children(path)).toEqual(["a", "ab"].filter((name) => replica.has(`${path}/${name}`)));
      }
    },
  );

scenario("a cache of a view's root counts its levels from there", async (a) => {
  const view = a.zk.namespace(P);
  await view.createAll("/a/1");
  const cache = await new a.recipes.TreeCache(view, "/", { depth: 1 }).start();
  await view.createAll("/b/1");
  await cache.settled();
  expect(Object.keys(contentsOf(cache.nodes()))).toEqual(["/", "/a", "/b"]);
});

scenario("a cache loads the siblings of a branch that is deleted during its start", async (a, b) => {
  for (const name of "abc") await b.zk.createAll(`${P}/${name}/1/x`);
  beforeCall(a.zk, "childrenWithData", `${P}/a`, () => b.zk.deleteAll(`${P}/a`));
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  await cache.settled();
  expect(contentsOf(cache.nodes())).toEqual(await treeOf(b.zk, P));
});

scenario("a second start forgets what a rejected one has loaded", async (a, b) => {
  await b.zk.createAll(`${P}/a/1`);
  const cache = new a.recipes.TreeCache(a.zk, P);
  beforeCall(a.zk, "childrenWithData", `${P}/a`, () => a.sleep(200));
  await resultOf(cache.start({ deadlineMs: 100 }));
  await b.zk.deleteAll(`${P}/a`);
  expect((await cache.start()).children()).toEqual([]);
});

scenario(
  "a branch that stays denied does not keep a cache from loading the others with their descendants",
  async (a, b) => {
    const cache = await new a.recipes.TreeCache(a.zk, P).start();
    await offline(a, 500);
    for (const name of "abcd") await b.zk.createAll(`${P}/${name}/1/x`);
    for (const name of "abc") await b.zk.setAcl(`${P}/${name}`, DENIED);
    beforeCall(a.zk, "getMany", `${P}/d`, () => b.zk.deleteAll(`${P}/d`));
    await a.sleep(3000);
    for (const name of "bc") await b.zk.setAcl(`${P}/${name}`, OPEN_ACL);
    await a.sleep(10_000);
    expect([..."abc"].map((name) => cache.children(`${P}/${name}/1`))).toEqual([[], ["x"], ["x"]]);
  },
);

scenario("a cache reports each series of failed repairs once", async (a, b) => {
  await b.zk.create(P);
  const events: string[] = [];
  (await new a.recipes.NodeCache(a.zk, P).start()).on(({ type }) => events.push(type));
  for (const data of "12") {
    await offline(a, 100);
    await b.zk.set(P, data);
    for (const acl of [DENIED, OPEN_ACL]) await b.zk.setAcl(P, acl).then(() => b.sleep(5000));
    expect(events.splice(0)).toEqual(["failed", "changed", "repaired"]);
  }
});

scenario(
  "a cache keeps the last valid value through several invalid ones, but not for a new znode",
  async (a) => {
    await a.zk.create(P, { data: "1" });
    const cache = await new a.recipes.NodeCache(a.zk, P, { codec: a.recipes.jsonCodec() }).start();
    for (const [changes, value, isValid] of [
      [[op.set(P, "{")], 1, false],
      [[op.set(P, "[")], 1, false],
      [[op.set(P, "2")], 2, true],
      [[op.delete(P), op.create(P, { data: "{" })], undefined, false],
    ] as const) {
      await a.zk.multi(changes);
      await cache.settled();
      expect([cache.current!.value, cache.current!.error === undefined]).toEqual([value, isValid]);
    }
  },
);

scenario("a configuration whose mistake is reverted has no error, and announces no change", async (a) => {
  await a.zk.create(P, { data: "1" });
  const [config, listener] = [await a.recipes.liveConfig(a.zk, P, { default: 0 }), vi.fn()];
  config.on(listener);
  for (const data of ["{", "1", "{", "2", "", "{", "", "2"]) {
    await a.zk.set(P, data);
    await config.settled();
    expect(config.error !== undefined).toBe(data === "{");
  }
  expect(listener.mock.calls).toEqual([
    [2, 1],
    [0, 2],
    [2, 0],
  ]);
});

scenario("a cache catches up after each removal of its watch", async (a) => {
  await a.zk.create(P);
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  for (const name of "abc") {
    await Promise.all([a.zk.removeWatches(P), a.zk.create(`${P}/${name}`)]);
    await a.sleep(100);
    expect(cache.children().at(-1)).toBe(name);
  }
});
