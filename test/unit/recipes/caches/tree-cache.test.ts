import { expect, test, vi } from "vitest";
import { AbortedError } from "../../../../src/client/errors.ts";
import { ChildrenCache } from "../../../../src/recipes/caches/children-cache.ts";
import { typedNode } from "../../../../src/recipes/caches/node-decoder.ts";
import { RefreshQueue } from "../../../../src/recipes/caches/refresh-queue.ts";
import { SKIP_UNREADABLE, TreeCache } from "../../../../src/recipes/caches/tree-cache.ts";
import { jsonCodec } from "../../../../src/recipes/shared/codecs.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { keeperError, znodeAt } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance } from "../../../support/recipes/instant-server.ts";
import { atOnce, deny, observedServer } from "../../../support/recipes/instant-steps.ts";

test("a cache of children keeps falsy values, and ignores its parent", async () => {
  const { zk, other, link, reports } = await observedServer();
  await other.create("/c", { data: "no JSON" });
  const values = { a: 0, b: false, c: null, d: "" };
  for (const [name, value] of Object.entries(values))
    await other.create(`/c/${name}`, { data: JSON.stringify(value) });
  const cache = new ChildrenCache(zk, "/c", { codec: jsonCodec(), onError: reports.onError });
  link.cut();
  await expect(atOnce(cache.start({ signal: AbortSignal.abort() }))).rejects.toThrow(AbortedError);
  await link.heal();
  await cache.start();
  expect([Object.fromEntries(cache.values()), reports.onError.mock.calls]).toEqual([values, []]);
  const listener = vi.fn();
  cache.on(listener);
  await other.deleteAll("/c");
  await advance();
  expect(listener).toHaveBeenCalledTimes(4);
});

test("a second read of the same write keeps the value, and takes the new Stat", async () => {
  const at = (numChildren: number) => znodeAt("/c", { czxid: 1, mzxid: 1, numChildren });
  expect(
    await typedNode(
      at(1),
      { ...at(0), value: 7, error: undefined },
      { decode: vi.fn() },
      { client: idleClient() },
    ),
  ).toEqual({ ...at(1), value: 7 });
});

async function start(...paths: string[]) {
  const world = await observedServer();
  for (const path of paths) await world.other.createAll(path);
  const cache = new TreeCache(world.zk, "/c", { onError() {} });
  const listener = vi.fn();
  cache.on(listener);
  return { ...world, cache, listener, cached: () => [...cache.nodes()].map(({ path }) => path).sort() };
}

test("a repair completes without its denied znodes, and catches up on each later", async () => {
  const { other, link, cache, listener, cached } = await start("/c/a", "/c/b");
  await cache.start();
  link.cut();
  for (const name of ["a/x", "b/x", ..."defg"]) await other.create(`/c/${name}`);
  const setPerms = (perms: number) =>
    Promise.all(
      [..."ab"].map((name) => other.setAcl(`/c/${name}`, [{ perms, id: { scheme: "world", id: "anyone" } }])),
    );
  await setPerms(30);
  await link.heal();
  expect(listener).toHaveBeenCalledWith({ type: "repaired", read: 4, kept: 0 });
  await setPerms(31);
  await advance(5000);
  expect(cached()).toEqual(expect.arrayContaining(["/c/a/x", "/c/b/x"]));
});

test("a repair that was denied deep in a new subtree loads the rest", async () => {
  const { zk, other, link, cache, cached } = await start("/c");
  await cache.start();
  link.cut();
  await other.createAll("/c/a/b/c");
  const read = zk.childrenWithData.bind(zk);
  vi.spyOn(zk, "childrenWithData").mockImplementationOnce(read).mockRejectedValueOnce(keeperError("NOAUTH"));
  const permit = deny(zk, "childrenPages", /b$/);
  await link.heal();
  permit();
  await advance(5000);
  expect(cached()).toContain("/c/a/b/c");
});

test("a change of a znode that was unreadable does not cancel the load of its children", async () => {
  const { zk, other, cache, cached } = await start("/c/a/b");
  const setPerms = (perms: number) =>
    other.setAcl("/c/a", [{ perms, id: { scheme: "world", id: "anyone" } }]);
  await setPerms(30);
  await cache[SKIP_UNREADABLE]().start();
  await advance();
  await setPerms(31);
  await zk.set("/c/a", "changed");
  await advance(5000);
  expect(cached()).toEqual(["/c", "/c/a", "/c/a/b"]);
});

test("a closed cache ignores a deletion that it was reading", async () => {
  const { zk, other, cache, cached } = await start("/c");
  await cache.start();
  const reads = new HeldCalls();
  beforeCall(zk, "get", "", reads.call);
  await other.delete("/c");
  await advance();
  await Promise.all([cache.close(), reads.reject(0, keeperError("NONODE"))]);
  expect(cached()).toEqual(["/c"]);
});

test.each(["at once", "in pages"])(
  "a slow schema delays the start but not the close, if the children are read %s",
  async (how) => {
    const { zk } = await start();
    await zk.createAll("/c/a", { data: "1" });
    if (how === "in pages") vi.spyOn(zk, "childrenWithData").mockRejectedValue(keeperError("NOAUTH"));
    const cache = new TreeCache(zk, "/c", {
      schema: { "~standard": { version: 1, validate: () => new Promise(() => {}) } },
    });
    expect(await hasSettled(cache.start())).toBe(false);
    await atOnce(cache.close());
  },
);

test("a failed refresh is retried between others, but not in the next run", async () => {
  await observedServer();
  const [queue, stop, failing] = [
    new RefreshQueue(() => {}),
    new AbortController(),
    vi.fn().mockRejectedValue(new Error("denied")),
  ];
  const deadline = new Deadline("the test", { signal: stop.signal });
  queue.add("/a", failing);
  queue.add("/b", () => deadline.pause(1000));
  await hasSettled(queue.run(async () => {}, deadline));
  expect(failing).toHaveBeenCalledTimes(2);
  stop.abort();
  await advance(1000);
  await hasSettled(queue.run(async () => {}, new Deadline("the test")));
  expect(failing).toHaveBeenCalledTimes(2);
});
