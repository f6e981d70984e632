// A program's other calls can fill the client up to `pendingCallsMax`, above all in an outage.
import { expect } from "vitest";
import {
  DELETE,
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const LIMITED = { pendingCallsMax: 50 };

/** The program's other calls reach the client's limit. */
function burst(a: Process): void {
  for (let i = 0; i < 60; i++) a.zk.exists("/").catch(() => {});
}

scenario(
  "a release at the limit of pending calls frees the lock",
  async (a, b) => {
    const hold = await new a.recipes.Lock(a.zk, P).acquire();
    await offline(a, 500);
    burst(a);
    await resultOf(hold.release());
    await a.sleep(5000);
    await resultOf(hold.release());
    expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeDefined();
  },
  LIMITED,
);

scenario(
  "an acquire that times out at the limit of pending calls leaves no contender",
  async (a, b) => {
    const lock = new b.recipes.Lock(b.zk, P);
    const hold = await lock.acquire();
    const waiting = resultOf(new a.recipes.Lock(a.zk, P).acquire({ deadlineMs: 500 }));
    await a.sleep(100);
    await offline(a, 1000);
    burst(a);
    await waiting;
    await a.sleep(5000);
    await hold.release();
    expect(await lock.contenders()).toEqual([]);
  },
  LIMITED,
);

scenario(
  "a take that loses its reply at the limit of pending calls loses no item",
  async (a) => {
    const queue = new a.recipes.Queue(a.zk, P);
    await queue.put("item");
    a.zk.on("state", (state) => {
      if (state === "suspended") burst(a);
    });
    faultAt(a, DELETE, "loseReply", 500);
    const first = await queue.take().catch(() => undefined);
    await a.sleep(5000);
    expect(first ?? (await queue.poll())).toBeDefined();
  },
  LIMITED,
);

scenario(
  "a hold that begins with a burst of calls notices its deletion",
  async (a, b) => {
    const hold = await new a.recipes.Lock(a.zk, P).acquire();
    a.route.stalledUntilMs = a.nowMs + 100;
    burst(a);
    await a.sleep(2000);
    await b.zk.delete(hold.path);
    await new b.recipes.Lock(b.zk, P).acquire();
    await a.sleep(2000);
    expect(hold.isHeld).toBe(false);
  },
  LIMITED,
);

type Call = (a: Process, options: { deadlineMs?: number }) => Promise<unknown>;

const CALLS: Record<string, Call> = {
  "Lock.acquire": ({ recipes, zk }, options) => new recipes.Lock(zk, P).acquire(options),
  "Lock.tryAcquire": ({ recipes, zk }, options) => new recipes.Lock(zk, P).tryAcquire(options),
  "MultiLock.acquire": ({ recipes, zk }, options) => new recipes.MultiLock(zk, [P]).acquire(options),
  "ReadWriteLock.read": ({ recipes, zk }, options) => new recipes.ReadWriteLock(zk, P).acquireRead(options),
  "Semaphore.acquire": ({ recipes, zk }, options) =>
    new recipes.Semaphore(zk, P, { maxLeases: 1 }).acquire(options),
  "Semaphore.tryAcquire": ({ recipes, zk }, options) =>
    new recipes.Semaphore(zk, P, { maxLeases: 1 }).tryAcquire(options),
  "Lease.obtain": ({ recipes, zk }, options) =>
    new recipes.Lease(zk, P, { holder: "h", durationMs: 60_000 }).obtain(options),
  "LeaderLatch.lead": ({ recipes, zk }, options) => new recipes.LeaderLatch(zk, P).start().lead(options),
  "Counter.add": ({ recipes, zk }, options) => new recipes.Counter(zk, P).add(1, options),
  "Queue.put": ({ recipes, zk }, options) => new recipes.Queue(zk, P).put("item", options),
  "Queue.poll": ({ recipes, zk }, options) => new recipes.Queue(zk, P).poll(options),
  "LockingQueue.put": ({ recipes, zk }, options) => new recipes.LockingQueue(zk, P).put("item", options),
  "Barrier.close": ({ recipes, zk }, options) => new recipes.Barrier(zk, P).close(options),
  "Barrier.open": ({ recipes, zk }, options) => new recipes.Barrier(zk, P).open(options),
  "DoubleBarrier.enter": ({ recipes, zk }, options) =>
    new recipes.DoubleBarrier(zk, P, { members: 1 }).enter(options),
  "UniqueIds.next": ({ recipes, zk }, options) => new recipes.UniqueIds(zk, P).next(options),
  "WorkerIds.claim": ({ recipes, zk }, options) => new recipes.WorkerIds(zk, P, { count: 4 }).claim(options),
  "TreeCache.start": ({ recipes, zk }, options) => new recipes.TreeCache(zk, P).start(options),
  "PersistentNode.start": ({ recipes, zk }, options) => new recipes.PersistentNode(zk, P).start(options),
};

for (const [name, call] of Object.entries(CALLS)) {
  const fill = async (a: Process): Promise<void> => {
    await a.zk.when("connected");
    a.route.stalledUntilMs = a.nowMs + 1200;
    burst(a);
  };

  scenario(
    `${name} waits at the limit of pending calls`,
    async (a) => {
      await fill(a);
      expect(await resultOf(call(a, {}))).toBe("ok");
    },
    LIMITED,
  );

  scenario(
    `${name} keeps its deadline at the limit of pending calls`,
    async (a) => {
      await fill(a);
      const startMs = a.nowMs;
      expect(await resultOf(call(a, { deadlineMs: 100 }))).toBe("DeadlineError not-applied");
      expect(a.nowMs - startMs).toBeLessThanOrEqual(101);
    },
    LIMITED,
  );
}

scenario(
  "overlapping puts keep their order at the limit of pending calls",
  async (a) => {
    const queue = new a.recipes.Queue(a.zk, P);
    const items = Array.from({ length: 130 }, (_, at) => String(at));
    const early = items.slice(0, 120).map((item) => queue.put(item));
    await a.sleep(100);
    await Promise.all([...early, ...items.slice(120).map((item) => queue.put(item))]);
    for (const item of items) expect(Buffer.from((await queue.take())!).toString()).toBe(item);
  },
  LIMITED,
);
