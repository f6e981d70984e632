// A program that shuts down does not await the calls that are still pending.
import { expect } from "vitest";
import { treeOf } from "../../support/recipes/actor.ts";
import { type Process, resultOf, scenario } from "../../support/recipes/scenario.ts";

const P = "/recipe";

interface Startable {
  start(): Promise<unknown>;
  close(): Promise<void>;
}

const STARTS: Record<string, (a: Process) => Startable> = {
  TreeCache: ({ recipes, zk }) => new recipes.TreeCache(zk, P),
  NodeCache: ({ recipes, zk }) => new recipes.NodeCache(zk, P),
  ChildrenCache: ({ recipes, zk }) => new recipes.ChildrenCache(zk, P),
  "observing GroupMember": ({ recipes, zk }) => new recipes.GroupMember(zk, P, undefined),
  PersistentTtlNode: ({ recipes, zk }) => new recipes.PersistentTtlNode(zk, P, { ttlMs: 1000 }),
  "SharedValue's watch": ({ recipes, zk }) => {
    const value = new recipes.SharedValue(zk, P, new Uint8Array(0));
    return { start: () => value.watch(() => {}), close: () => value.close() };
  },
};

for (const [name, create] of Object.entries(STARTS))
  scenario(`the start of a ${name} resolves whenever it is closed`, async (a) => {
    for (let ms = 0; ms < 20; ms++) {
      const recipe = create(a);
      const started = resultOf(recipe.start());
      if (ms > 0) await a.sleep(ms);
      await recipe.close();
      expect([ms, await started, a.timers.size]).toEqual([ms, "ok", 0]);
    }
  });

scenario("a listener may close its cache or watch at the first value", async ({ recipes, zk }) => {
  await zk.create(P);
  const cache = new recipes.NodeCache(zk, P);
  cache.on(() => void cache.close());
  await cache.start();
  const value = new recipes.SharedValue(zk, P, new Uint8Array(0));
  await value.watch(() => void value.close());
});

for (const onClose of ["delete", "leave"] as const)
  scenario(`updates just before a close that has to ${onClose} the znode resolve`, async (a, b) => {
    const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", onClose }).start();
    // After a write, the next one has to read the znode first.
    await node.setData("first");
    const updated = resultOf(node.setData("last"));
    await node.close();
    await a.zk.close();
    expect([await updated, await treeOf(b.zk, P)]).toEqual([
      "ok",
      onClose === "leave" ? { [P]: "last" } : {},
    ]);
  });

scenario("a closed TTL node starts again, also before its removal has ended", async (a) => {
  const node = new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 1000, data: "x" });
  for (let round = 0; round < 3; round++) {
    void node.close();
    await node.start();
    await a.sleep(3000);
    expect((await treeOf(a.zk, P))[P]).toBe("x");
    expect((await a.zk.exists(`${P}/touch`))!.version).toBeGreaterThan(4);
  }
  await Promise.all([node.close(), node.start(), node.close()]);
  expect([await treeOf(a.zk, P), a.timers.size]).toEqual([{}, 0]);
});
