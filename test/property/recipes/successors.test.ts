// A call that was delayed or rejected must not disturb the calls that follow it.
import { expect } from "vitest";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import {
  CREATE,
  DELETE,
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
  within,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const text = (data: Uint8Array | undefined) => data && Buffer.from(data).toString();

scenario("a vote that waits through an outage does not commit the next transaction", async (a, b) => {
  const coordinator = new b.recipes.TwoPhaseCommit(b.zk, P);
  const site = new a.recipes.TwoPhaseCommit(a.zk, P);
  await coordinator.begin(["a"], "first");
  await site.proposal();
  await offline(a, 1500);
  const voted = resultOf(site.vote("a", "commit"));
  expect(await coordinator.decide({ deadlineMs: 100 })).toBe("abort");
  await coordinator.forget();
  await coordinator.begin(["a"], "second");
  await voted;
  expect(await coordinator.decide({ deadlineMs: 500 })).toBe("abort");
});

scenario("a rejected decide does not abort the next transaction", async (a, b) => {
  const first = new a.recipes.TwoPhaseCommit(a.zk, P);
  const second = new b.recipes.TwoPhaseCommit(b.zk, P);
  await first.begin(["s"], "first");
  await offline(a, 1500);
  expect(await resultOf(first.decide({ deadlineMs: 100 }))).toBe("DeadlineError unknown");
  await second.decide({ deadlineMs: 100 });
  await second.forget();
  await second.begin(["s"], "second");
  await b.sleep(8000);
  expect(await b.zk.exists(`${P}/decision`)).toBeNull();
});

scenario("a forget that waits through an outage does not delete the next transaction", async (a, b) => {
  const first = new a.recipes.TwoPhaseCommit(a.zk, P);
  const second = new b.recipes.TwoPhaseCommit(b.zk, P);
  await first.begin(["s"], "first");
  await offline(a, 1500);
  const forgotten = resultOf(first.forget());
  await second.forget();
  await second.begin(["s"], "second");
  await forgotten;
  expect(await b.zk.exists(P)).not.toBeNull();
});

scenario("the only consumer gets its items in order after a rejected take", async (a) => {
  const queue = new a.recipes.Queue(a.zk, P);
  for (const item of ["1", "2"]) await queue.put(item);
  faultAt(a, DELETE, "loseReply", 1000);
  expect(await resultOf(queue.take({ deadlineMs: 200 }))).toBe("DeadlineError unknown");
  expect([text(await queue.take()), text(await queue.take())]).toEqual(["1", "2"]);
});

scenario("a poll after a rejected take does not find the queue empty", async (a) => {
  const queue = new a.recipes.Queue(a.zk, P);
  await queue.put("1");
  faultAt(a, DELETE, "loseReply", 1000);
  expect(await resultOf(queue.take({ deadlineMs: 200 }))).toBe("DeadlineError unknown");
  expect(text(await queue.poll())).toBe("1");
});

scenario("a rejected claim does not use up the last worker id", async (a) => {
  await a.zk.create(P);
  const ids = new a.recipes.WorkerIds(a.zk, P, { count: 1 });
  faultAt(a, CREATE, "loseReply", 1000);
  expect(await resultOf(ids.claim({ deadlineMs: 200 }))).not.toBe("ok");
  expect(await resultOf(ids.claim())).toBe("ok");
});

scenario("a rejected tryAcquire does not make a free lock look taken", async (a) => {
  await a.zk.create(P);
  const lock = new a.recipes.Lock(a.zk, P);
  faultAt(a, CREATE, "loseReply", 1000);
  expect(await resultOf(lock.tryAcquire({ deadlineMs: 200 }))).not.toBe("ok");
  expect(await lock.tryAcquire()).toBeDefined();
});

scenario("a DYNAMIC registration takes over when its client unregisters the STATIC one", async (a) => {
  const services = new a.recipes.ServiceDiscovery(a.zk, P, { onError: () => {} });
  const service = { name: "web", id: "1", address: "host" };
  const old = await services.register({ ...service, serviceType: "STATIC" });
  const next = within(a, 30_000, services.register(service));
  await a.sleep(200);
  await old.unregister();
  expect(await next).toBe("ok");
});

// The two NONODE replies are settled together, as when they arrive in one TCP segment.
scenario("the first puts into a missing queue keep their order if only one has a deadline", async (a) => {
  await a.zk.exists("/");
  const create = a.zk.create.bind(a.zk);
  const arrived = a.sleep(200);
  let calls = 0;
  a.zk.create = ((...args: Parameters<typeof create>) => {
    const reply = create(...args);
    reply.catch(() => {});
    return ++calls <= 2 ? arrived.then(() => reply) : reply;
  }) as typeof a.zk.create;
  const queue = new a.recipes.Queue(a.zk, P);
  const paths = await Promise.all([queue.put("1", { deadlineMs: 5000 }), queue.put("2")]);
  expect(paths).toEqual(paths.toSorted());
});

/** Completes one transaction and begins the next, whose existence `a` has seen. */
async function secondTransaction(a: Process, b: Process) {
  const reused = new a.recipes.TwoPhaseCommit(a.zk, P);
  const other = new b.recipes.TwoPhaseCommit(b.zk, P);
  await other.begin(["s"]);
  await reused.vote("s", "commit");
  await reused.decide();
  await reused.outcome();
  await other.forget();
  await other.begin(["s"]);
  await a.zk.exists(P);
  return { reused, other };
}

scenario("a reused object votes in a transaction that began before the outage", async (a, b) => {
  const { reused } = await secondTransaction(a, b);
  await offline(a, 200);
  expect(await resultOf(reused.vote("s", "commit"))).toBe("ok");
});

scenario("a reused object stores its abort after the reconnect", async (a, b) => {
  const { reused, other } = await secondTransaction(a, b);
  await offline(a, 1000);
  expect(await resultOf(reused.decide({ deadlineMs: 100 }))).toBe("DeadlineError unknown");
  expect(await within(b, 60_000, other.outcome())).toBe("ok");
});

scenario("a reused object forgets a transaction that began before the outage", async (a, b) => {
  const { reused, other } = await secondTransaction(a, b);
  await other.vote("s", "commit");
  await other.decide();
  await reused.outcome();
  await offline(a, 200);
  await reused.forget();
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario("a decide that waits through an outage leaves the next transaction alone", async (a, b) => {
  const first = new a.recipes.TwoPhaseCommit(a.zk, P);
  const standby = new b.recipes.TwoPhaseCommit(b.zk, P);
  await first.begin(["s"], "first");
  await offline(a, 2000);
  const decided = first.decide({ deadlineMs: 20_000 }).catch(() => "rejected");
  expect(await standby.decide({ deadlineMs: 100 })).toBe("abort");
  await standby.forget();
  await standby.begin(["s"], "second");
  await standby.vote("s", "commit");
  expect(await decided).not.toBe("commit");
  expect(await b.zk.exists(`${P}/decision`)).toBeNull();
});

scenario("a rejected DYNAMIC registration leaves a PERMANENT instance with its id", async (a, b) => {
  const services = new a.recipes.ServiceDiscovery(a.zk, P);
  const instance = { name: "web", id: "one", address: "host" };
  const permanent = await services.register({ ...instance, serviceType: "PERMANENT" });
  const dynamic = resultOf(services.register(instance, { deadlineMs: 1000 }));
  await a.sleep(100);
  await permanent.unregister();
  expect(await dynamic).toBe("DeadlineError not-applied");
  await a.sleep(1000);
  expect(await b.zk.exists(`${P}/web/one`)).not.toBeNull();
});

scenario("a semaphore's tryAcquire is not blocked by its own rejected acquire", async (a, b) => {
  const held = await new b.recipes.Semaphore(b.zk, P, { maxLeases: 1 }).acquire();
  const semaphore = new a.recipes.Semaphore(a.zk, P, { maxLeases: 1 });
  const rejected = resultOf(semaphore.acquire({ deadlineMs: 500 }));
  await a.sleep(200);
  await offline(a, 1000);
  await held.release();
  expect(await rejected).not.toBe("ok");
  expect(await semaphore.tryAcquire()).toBeDefined();
});

scenario("a multi-lock's tryAcquire is not blocked by its own rejected acquire", async (a, b) => {
  const held = await new b.recipes.Lock(b.zk, "/y").acquire();
  const locks = new a.recipes.MultiLock(a.zk, ["/x", "/y"]);
  const rejected = resultOf(locks.acquire({ deadlineMs: 500 }));
  await a.sleep(200);
  await offline(a, 1000);
  await held.release();
  expect(await rejected).not.toBe("ok");
  expect(await locks.tryAcquire()).toBeDefined();
});

scenario("a locking queue keeps its order after a take that timed out with the lock", async (a) => {
  const queue = new a.recipes.LockingQueue(a.zk, P);
  const first = await queue.put("first");
  await queue.put("second");
  faultAt(a, [OpCode.getData], "loseRequest", 1000);
  expect(await resultOf(queue.take({ deadlineMs: 300 }))).not.toBe("ok");
  expect((await queue.take()).path).toBe(first);
});

scenario("size counts the item that a rejected take puts back", async (a) => {
  const queue = new a.recipes.Queue(a.zk, P);
  await queue.put("1");
  faultAt(a, DELETE, "loseReply", 2000);
  expect(await resultOf(queue.take({ deadlineMs: 500 }))).toBe("DeadlineError unknown");
  expect(await queue.size()).toBe(1);
});

for (const [earlier, delayed] of [
  ["vote", "decide"],
  ["vote", "forget"],
  ["decide", "forget"],
  ["outcome", "forget"],
] as const)
  scenario(
    `after its own ${earlier}, a delayed ${delayed} leaves the next transaction alone`,
    async (a, b) => {
      const first = new a.recipes.TwoPhaseCommit(a.zk, P);
      const standby = new b.recipes.TwoPhaseCommit(b.zk, P);
      await first.begin(["s"], "first");
      await first.vote("s", "commit");
      await standby.decide();
      if (earlier !== "vote") await first[earlier]();
      await offline(a, 2000);
      const settled = Promise.allSettled([first[delayed]()]);
      await standby.forget();
      await standby.begin(["s"], "second");
      await standby.vote("s", "commit");
      const before = await treeOf(b.zk, P);
      await settled;
      expect(await treeOf(b.zk, P)).toEqual(before);
    },
  );
