// Orders of calls and values that the contract test and the random runs do not generate.

import { expect } from "vitest";
import { CREATOR_ACL, Perms } from "../../../src/client/index.ts";
import { abortOf, treeOf } from "../../support/recipes/actor.ts";
import { type Process, scenario } from "../../support/recipes/scenario.ts";

const P = "/recipe";

async function reconnect({ route, zk, sleep }: Process): Promise<void> {
  route.cut();
  await zk.when("suspended");
  await zk.when("connected");
  await sleep(100);
}

const messagesOf = ({ reports }: Process): string => reports.join("\n");

scenario("a contender waits exactly for the conflicting ones ahead, in every queue of four", async (a) => {
  for (let writers = 0; writers < 16; writers++) {
    const lock = new a.recipes.ReadWriteLock(a.zk, `${P}${writers}`);
    const kinds = [0, 1, 2, 3].map((at) => ((writers >> at) & 1 ? "acquireWrite" : "acquireRead"));
    const granted: number[] = [];
    for (const [at, kind] of kinds.entries()) {
      void lock[kind]().then(() => granted.push(at));
      await a.sleep(20);
    }
    const isFree = (at: number) => at === 0 || !kinds.slice(0, at + 1).includes("acquireWrite");
    expect(granted, kinds.join()).toEqual([0, 1, 2, 3].filter(isFree));
  }
});

scenario(
  "an owner reenters after a short outage, and keeps the lock until its last release",
  async (a, b) => {
    const lock = new a.recipes.Lock(a.zk, P, { onSuspended: "stop" });
    const outer = await lock.acquire({ owner: 1 });
    await reconnect(a);
    const inner = await lock.acquire({ owner: 1 });
    expect([outer.isHeld, inner.isHeld, inner.fencingToken]).toEqual([false, true, outer.fencingToken]);
    await Promise.all([outer.release(), outer.release()]);
    expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeUndefined();
    await inner.release();
    expect(await new b.recipes.Lock(b.zk, P).run(() => "synchronous")).toBe("synchronous");
  },
);

scenario("a semaphore's waiter and a selector keep their positions through a short outage", async (a, b) => {
  const semaphore = ({ recipes, zk }: Process) => new recipes.Semaphore(zk, P, { maxLeases: 1 });
  const lease = await semaphore(b).acquire();
  const events: string[] = [];
  for (const actor of [a, b]) {
    void semaphore(actor)
      .acquire()
      .then(() => events.push(`${actor.id} has the lease`));
    void new actor.recipes.LeaderSelector(actor.zk, "/election").run(async (_, signal) => {
      events.push(`${actor.id} leads`);
      await abortOf(signal);
    });
    await a.sleep(100);
  }
  await reconnect(a);
  await lease.release();
  await a.sleep(100);
  expect(events).toEqual(["a leads", "a has the lease"]);
});

scenario("the late release of a lost term leaves the next term alone", async (a) => {
  const latch = new a.recipes.LeaderLatch(a.zk, P, { onSuspended: "stop" }).start();
  const lost = await latch.lead();
  await reconnect(a);
  await lost.release();
  await a.sleep(100);
  expect(latch.fencingToken).toBe(lost.fencingToken);
});

scenario("a leader reports a later candidate of the other kind, which may ignore it", async (a, b) => {
  await new a.recipes.LeaderLatch(a.zk, P).start().lead();
  await b.zk.create(`${P}/_c_curator-lock-`, { mode: "ephemeral-sequential" });
  await a.sleep(100);
  expect(messagesOf(a)).toMatch(/^[^\n]*mixture[^\n]*$/);
});

scenario("an item that is put back keeps its position and its ACL", async (a) => {
  await a.zk.addAuth("digest", "ann:s3cr3t");
  const queue = new a.recipes.Queue(a.zk, P, { codec: a.recipes.textCodec });
  const takeTooLate = async (): Promise<void> => {
    a.route.onRequest = (frame) =>
      void (frame.readInt32BE(4) === 2 && (a.route.stalledUntilMs = a.nowMs + 3000));
    await expect(queue.take({ deadlineMs: 100 })).rejects.toMatchObject({
      name: "DeadlineError",
      outcome: "unknown",
    });
    a.route.onRequest = undefined;
    await a.sleep(3000);
  };
  const path = await queue.put("first");
  await queue.put("second");
  await a.zk.setAcl(path, CREATOR_ACL);
  const { acl } = await a.zk.getAcl(path);
  await takeTooLate();
  expect((await a.zk.getAcl(path)).acl).toEqual(acl);
  // Without the admin permission, the ACL cannot be copied, so the consumer keeps the item.
  await a.zk.setAcl(path, [{ ...acl[0]!, perms: Perms.read }]);
  await takeTooLate();
  expect([await queue.size(), await queue.take(), await queue.take()]).toEqual([1, "first", "second"]);
});

scenario("a counter rejects a sum that it cannot hold, and an infinite one can be replaced", async (a) => {
  const counter = new a.recipes.Counter(a.zk, P, { initial: 2 ** 53 - 1 });
  expect((await counter.add(1)).after).toBe(2 ** 53);
  await expect(counter.add(1)).rejects.toThrow("exactly");
  await counter.set(Number.MAX_VALUE);
  await expect(counter.add(Number.MAX_VALUE)).rejects.toThrow("exactly");
  await a.zk.set(P, "Infinity");
  await counter.set(0.1);
  expect((await counter.add(0.2)).after).toBe(0.1 + 0.2);
});

scenario("an empty znode is the initial value, unless an empty value was written", async (a) => {
  await a.zk.create(P, { data: "" });
  const value = new a.recipes.SharedValue(a.zk, P, "initial", a.recipes.textCodec);
  expect((await value.get()).value).toBe("initial");
  await value.set("");
  expect((await value.get()).value).toBe("");
  expect(await new a.recipes.Counter(a.zk, P, { initial: 7 }).get()).toBe(7);
});

scenario("a path without sites is not committed", async (a) => {
  await a.zk.create(P);
  await expect(new a.recipes.TwoPhaseCommit(a.zk, P).decide()).rejects.toThrow("has no sites");
  expect(await treeOf(a.zk, P)).toEqual({ [P]: "" });
});

scenario("a barrier is closed after an open and a close that were not awaited in between", async (a) => {
  const barrier = new a.recipes.Barrier(a.zk, P);
  await Promise.all([barrier.close(), barrier.open(), barrier.close()]);
  expect(await a.zk.exists(P)).not.toBeNull();
});

scenario("one DoubleBarrier is one member", async (a) => {
  const barrier = new a.recipes.DoubleBarrier(a.zk, P, { members: 1 });
  await Promise.all([barrier.enter(), expect(barrier.enter()).rejects.toThrow("already")]);
  await barrier.leave();
});

scenario(
  "two nodes of one client store the later data, and the last to close deletes the znode",
  async (a) => {
    const start = (data: string) => new a.recipes.PersistentNode(a.zk, P, { data }).start();
    const first = await start("old");
    const second = await start("new");
    const stored = () => a.sleep(100).then(async () => (await treeOf(a.zk, P))[P]);
    expect([await stored(), messagesOf(a)]).toEqual(["new", expect.stringContaining("twice")]);
    expect(await a.zk.delete(P).then(stored)).toBe("new");
    expect(await second.close().then(stored)).toBe("old");
    expect(await first.close().then(stored)).toBeUndefined();
  },
);

scenario("a persistent node without data keeps what its znode holds", async (a) => {
  await a.zk.create(P, { data: "kept" });
  await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent" }).start();
  expect(await treeOf(a.zk, P)).toEqual({ [P]: "kept" });
});

scenario("a start that timed out can be repeated", async (a) => {
  const member = new a.recipes.GroupMember(a.zk, P, "a");
  for (
    let deadlineMs = 0;
    !(await member.start({ deadlineMs }).catch(({ name }) => name !== "DeadlineError"));
  )
    deadlineMs++;
  await a.sleep(100);
  expect([[...member.members().keys()], a.reports]).toEqual([["a"], []]);
});

scenario(
  "TTL twins are reported, the survivor keeps the znode, and two starts need one close",
  async (a, b) => {
    const open = ({ recipes, zk, id }: Process) =>
      new recipes.PersistentTtlNode(zk, P, { ttlMs: 60_000, data: id });
    const survivor = await (await open(a).start()).start();
    const twin = await open(b).start();
    await a.sleep(100);
    await twin.close();
    await a.sleep(100);
    expect([messagesOf(a), (await treeOf(a.zk, P))[P]]).toEqual([expect.stringContaining("also uses"), "a"]);
    await survivor.close();
    await a.sleep(40_000);
    expect(await a.zk.exists(P)).toBeNull();
  },
);

scenario("twins with a rule of their own leave no item without an owner", async (a, b) => {
  const members = [a, b].map(({ recipes, zk }) =>
    new recipes.SetPartitioner(zk, P, {
      items: ["x", "y"],
      identifier: "host",
      settleMs: 100,
      partition: (...args) => recipes.partition(...args),
    }).start(),
  );
  const shares = await Promise.all(members.map((member) => member.acquired()));
  expect(shares.flatMap(({ items }) => items)).toEqual(["x", "y"]);
});

scenario("a cache that starts while another one closes still gets its events", async (a) => {
  const closing = await new a.recipes.TreeCache(a.zk, P).start();
  const [cache] = await Promise.all([new a.recipes.TreeCache(a.zk, P).start(), closing.close()]);
  await a.zk.create(P);
  await cache.settled();
  expect(cache.size).toBe(1);
});

scenario("a znode that a cache may not read hides no other from its repair", async (a, b) => {
  await b.zk.create(P);
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  a.route.offlineUntilMs = a.nowMs + 500;
  const back = reconnect(a);
  await b.sleep(10);
  for (const name of ["new/first/leaf", "new/secret", "new/third/leaf"]) await b.zk.createAll(`${P}/${name}`);
  await b.zk.setAcl(`${P}/new/secret`, [{ perms: Perms.admin, id: { scheme: "world", id: "anyone" } }]);
  await back;
  expect([cache.children(`${P}/new`), cache.size]).toEqual([["first", "third"], 6]);
});

scenario("an aborted wait for an id does not cancel the block for other callers", async (a) => {
  const ids = new a.recipes.UniqueIds(a.zk, P);
  const abort = new AbortController();
  const results = Promise.allSettled([ids.next({ signal: abort.signal }), ids.next()]);
  abort.abort("enough");
  expect(await results).toMatchObject([{ reason: { name: "AbortError", cause: "enough" } }, { value: 0n }]);
});

scenario("a watch leaves a deleted value deleted, and reports it once it is created again", async (a, b) => {
  const value = new a.recipes.SharedValue(a.zk, P, "initial", a.recipes.textCodec);
  await value.set("override");
  const seen: string[] = [];
  await value.watch((each) => seen.push(each.value));
  await b.zk.delete(P);
  await a.sleep(1000);
  expect([seen, await b.zk.exists(P)]).toEqual([["override"], null]);
  await value.get();
  await a.sleep(1000);
  expect(seen).toEqual(["override", "initial"]);
});
