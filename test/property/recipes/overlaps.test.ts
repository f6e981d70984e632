// Calls that overlap on one object, or follow a rejected call. The contract test makes one call at a time.
import { expect } from "vitest";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import { CREATE, faultAt, offline, resultOf, SET, scenario, within } from "../../support/recipes/scenario.ts";

const P = "/recipe";

scenario("an acknowledged setData survives a rejected later one", async (a, b) => {
  const bad: string[] = [];
  for (const mode of ["persistent", "ephemeral"] as const)
    for (let i = 1; i < 8; i++) {
      const p = P + mode + i;
      const node = await new a.recipes.PersistentNode(a.zk, p, { mode, data: "0" }).start();
      await offline(a, 200);
      const stop = new AbortController();
      let n = 0;
      a.route.onRequest = () => {
        if (++n === i) stop.abort();
        return undefined;
      };
      const r = await Promise.all([
        resultOf(node.setData("A")),
        resultOf(node.setData("B", { signal: stop.signal })),
      ]);
      await a.sleep(500);
      const v = (await treeOf(b.zk, p))[p];
      if (v !== (r[1] === "ok" ? "B" : "A") && !r[1].includes("unknown")) bad.push(`${p} ${r} ${v}`);
      await node.close();
    }
  expect(bad).toEqual([]);
});

scenario("a retried setData does not undo the newer object's", async (a, b) => {
  const one = await new a.recipes.PersistentNode(a.zk, P, { data: "0" }).start();
  faultAt(a, SET, "loseRequest", 500);
  const r = resultOf(one.setData("old"));
  await a.sleep(100);
  void one.close();
  await new a.recipes.PersistentNode(a.zk, P, { data: "new" }).start();
  await r;
  await a.sleep(2000);
  expect(await treeOf(b.zk, P)).toEqual({ [P]: "new" });
});

scenario("reentry after two outages excludes a rival", async (a, b) => {
  const l = new a.recipes.Lock(a.zk, P);
  const h = [await l.acquire({ owner: 1 })];
  for (const _ of [1, 2]) {
    await offline(a, 200);
    h.push(...(await Promise.all([1, 2].map(() => l.acquire({ owner: 1, deadlineMs: 5000 })))));
  }
  for (const x of h) {
    expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeUndefined();
    await x.release();
  }
  expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeDefined();
});

scenario("disposal after close byTtl keeps the subtree", async (a) => {
  const n = await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 600_000 }).start();
  await a.zk.create(`${P}/child`);
  await n.close("byTtl");
  await n[Symbol.asyncDispose]();
  expect(await a.zk.exists(`${P}/child`)).not.toBeNull();
});

scenario("setPayload after a timed-out start settles", async (a) => {
  await a.zk.exists("/");
  await offline(a, 500);
  const g = new a.recipes.GroupMember(a.zk, P, "m");
  expect(await resultOf(g.start({ deadlineMs: 100 }))).not.toBe("ok");
  const p = g.setPayload("x");
  const before = await within(a, 60_000, p);
  await a.zk.close();
  expect([before, await within(a, 60_000, p)]).not.toContain("pending");
});

scenario("payloads that are set during the start keep their order", async (a, b) => {
  const member = new a.recipes.GroupMember(a.zk, P, "m");
  await Promise.all([
    member.start(),
    member.setPayload("old", { deadlineMs: 5000 }),
    member.setPayload("new"),
  ]);
  await a.sleep(500);
  expect((await treeOf(b.zk, P))[`${P}/m`]).toBe("new");
});

scenario("redundant starts do not affect a running member", async (a) => {
  const member = await new a.recipes.GroupMember(a.zk, P, "m").start();
  await Promise.allSettled([member.start(), member.start()]);
  expect(await resultOf(member.setPayload("x"))).toBe("ok");
});

scenario("calls that are pending when the start times out settle", async (a) => {
  await a.zk.exists("/");
  await offline(a, 500);
  const node = new a.recipes.PersistentNode(a.zk, "/node");
  const member = new a.recipes.GroupMember(a.zk, P, "m");
  const calls = [node.created(), node.setData("x"), member.setPayload("x")].map((call) =>
    within(a, 60_000, call),
  );
  await Promise.allSettled([node.start({ deadlineMs: 100 }), member.start({ deadlineMs: 100 })]);
  expect(await Promise.all(calls)).toEqual(["ok", "ok", "ClosedError not-applied"]);
});

scenario("a call that waits for a start ends with the client", async (a) => {
  const leading = within(a, 60_000, new a.recipes.LeaderLatch(a.zk, P).lead());
  await a.zk.close();
  expect(await leading).toBe("ClosedError not-applied");
});

scenario("setData has an unknown outcome if an unanswered create has carried its data", async (a, b) => {
  const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", data: "0" }).start();
  await offline(a, 100);
  await b.zk.delete(P);
  faultAt(a, CREATE, "loseReply", 4000);
  expect(await resultOf(node.setData("X", { deadlineMs: 2000 }))).toBe("DeadlineError unknown");
});

for (const fault of ["loseReply", "loseRequest"] as const)
  scenario(`a TTL node's rejected start removes its container despite ${fault}`, async (a, b) => {
    await a.zk.exists("/");
    const node = new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 5000 });
    faultAt(a, [OpCode.createTTL], "loseRequest", 1000);
    expect(await resultOf(node.start({ deadlineMs: 300 }))).not.toBe("ok");
    faultAt(a, [OpCode.multi], fault, 200);
    await a.sleep(10_000);
    expect(await treeOf(b.zk, P)).toEqual({});
  });

scenario("a start and a setData that are aborted together leave no znode", async (a, b) => {
  await a.zk.exists("/");
  await offline(a, 500);
  const node = new a.recipes.PersistentNode(a.zk, P);
  const stop = new AbortController();
  const calls = Promise.allSettled([
    node.start({ signal: stop.signal }),
    node.setData("x", { signal: stop.signal }),
  ]);
  await a.sleep(100);
  stop.abort();
  await calls;
  await a.sleep(5000);
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario("a wait that follows a pending close does not pass the barrier", async (a) => {
  await a.zk.exists("/");
  const barrier = new a.recipes.Barrier(a.zk, P);
  expect(await within(a, 1000, Promise.all([barrier.close(), barrier.wait()]))).toBe("pending");
});

scenario("close deletes a STATIC instance that was updated while it was created again", async (a, b) => {
  const path = `${P}/web/one`;
  const services = new a.recipes.ServiceDiscovery(a.zk, P);
  const own = await services.register({ name: "web", id: "one", address: "host", serviceType: "STATIC" });
  faultAt(a, CREATE, "stall", 200);
  await b.zk.delete(path);
  await a.sleep(100);
  faultAt(a, [OpCode.multi], "loseReply", 1000);
  const updated = resultOf(own.update({ port: 81 }));
  await a.sleep(400);
  expect((await b.zk.exists(path))?.version).toBe(1);
  await services.close();
  await updated;
  await a.sleep(5000);
  expect(await b.zk.exists(path)).toBeNull();
});

scenario("close deletes a persistent znode whose data was set during the start", async (a, b) => {
  await a.zk.exists("/");
  const node = new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", data: "0" });
  faultAt(a, CREATE, "stall", 200);
  const started = resultOf(node.start());
  await a.sleep(100);
  faultAt(a, SET, "stall", 1000);
  const written = resultOf(node.setData("1"));
  await a.sleep(400);
  await node.close();
  await Promise.all([started, written]);
  await a.sleep(5000);
  expect(await b.zk.exists(P)).toBeNull();
});

scenario("drained waits for a delayed job that was added between its two reads", async (a, b) => {
  await a.zk.exists("/");
  const queue = new b.recipes.WorkerQueue<string>(b.zk, P);
  await queue.put("first", { delayMs: 600_000 });
  const delayed = `${P}/delayed`;
  const drained = new a.recipes.WorkerQueue(a.zk, P).drained();
  await a.sleep(200);
  a.route.onRequest = (frame) => {
    if (!frame.includes(`${P}/entries`)) return undefined;
    a.route.onRequest = undefined;
    a.route.offlineUntilMs = a.nowMs + 1000;
    return "loseRequest";
  };
  // As a handler would, each job adds the next before it is completed, so the queue is never empty.
  const second = await queue.put("second");
  const { children } = await b.zk.children(`${delayed}/entries`);
  await b.zk.delete(`${delayed}/entries/${children[0]}`);
  await a.sleep(200);
  await queue.put("third", { delayMs: 600_000 });
  await b.zk.delete(`${P}/entries/${second}`);
  expect(await within(a, 10_000, drained)).toBe("pending");
});

scenario("puts keep their order while the first one creates the queue and its parents", async (a) => {
  await a.zk.exists("/");
  const queue = new a.recipes.Queue(a.zk, `${P}/with/missing/parents`);
  const paths = await Promise.all(
    Array.from({ length: 30 }, (_, ms) => a.sleep(ms).then(() => queue.put("item"))),
  );
  expect(paths).toEqual(paths.toSorted());
});

scenario("overlapping requests for a lock whose path exists keep their order", async (a) => {
  await a.zk.create(P);
  const lock = new a.recipes.Lock(a.zk, P);
  const calls = Array.from({ length: 30 }, (_, n) => n);
  const order: number[] = [];
  await Promise.all(calls.map((n) => a.sleep(n).then(() => lock.run(() => order.push(n)))));
  expect(order).toEqual(calls);
});

scenario("tryAcquire sheds a steady load instead of queueing it", async (a) => {
  const semaphore = new a.recipes.Semaphore(a.zk, P, { maxLeases: 10 });
  await (await semaphore.acquire()).release();
  const request = async (at: number): Promise<boolean> => {
    await a.sleep(4 * at);
    const lease = await semaphore.tryAcquire({ deadlineMs: 200 });
    await lease?.release();
    return lease !== undefined;
  };
  const results = await Promise.all(Array.from({ length: 300 }, (_, at) => request(at)));
  expect(new Set(results)).toEqual(new Set([true, false]));
});

scenario("a cache settles although its tree changes faster than it can read", async (a, b) => {
  const paths = Array.from({ length: 20 }, (_, n) => `${P}/${n}`);
  for (const path of paths) await b.zk.createAll(path);
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  const writing = (async () => {
    for (let left = 300; left > 0; left--) await Promise.all(paths.map((path) => b.zk.set(path, "busy")));
  })();
  await a.sleep(50);
  await a.zk.create(`${P}/own`);
  await a.zk.sync(P);
  expect(await within(a, 200, cache.settled())).toBe("ok");
  expect(cache.get(`${P}/own`)).toBeDefined();
  await writing;
});
