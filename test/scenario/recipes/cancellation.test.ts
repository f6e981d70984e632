import { describe, expect, it } from "vitest";
import { type Client, DeadlineError } from "../../../src/client/index.ts";
import {
  Barrier,
  DoubleBarrier,
  GroupMember,
  LeaderLatch,
  LeaderSelector,
  Lock,
  LockingQueue,
  MemberQueue,
  MultiLock,
  Party,
  PersistentNode,
  Queue,
  ReadWriteLock,
  Semaphore,
  ServiceDiscovery,
  SetPartitioner,
  TwoPhaseCommit,
  UniqueIds,
} from "../../../src/recipes/index.ts";
import { FrozenTime } from "../../support/servers/frozen-time.ts";
import { eventually, RecipeWorld } from "../../support/servers/recipe-world.ts";

type Wait = (zk: Client, deadline: { deadlineMs: number }) => Promise<unknown>;
type Blocker = (zk: Client) => Promise<{ readonly path: string } | undefined>;

const WAITS: readonly (readonly [name: string, block: Blocker, wait: Wait, watched: string | undefined])[] = [
  ["lock", (zk) => new Lock(zk, "/r").acquire(), (zk, p) => new Lock(zk, "/r").acquire(p), undefined],
  [
    "read lock",
    (zk) => new ReadWriteLock(zk, "/r").acquireWrite(),
    (zk, p) => new ReadWriteLock(zk, "/r").acquireRead(p),
    undefined,
  ],
  [
    "semaphore",
    (zk) => new Semaphore(zk, "/r", { maxLeases: 1 }).acquire(),
    (zk, p) => new Semaphore(zk, "/r", { maxLeases: 1 }).acquire(p),
    "/r/leases",
  ],
  ["leader latch", (zk) => new LeaderLatch(zk, "/r").start().lead(), (zk, p) => leading(zk, p), undefined],
  [
    "barrier",
    async (zk) => void (await new Barrier(zk, "/r").close()),
    (zk, p) => new Barrier(zk, "/r").wait(p),
    "/r",
  ],
  [
    "double barrier",
    async () => undefined,
    (zk, p) => new DoubleBarrier(zk, "/r", { members: 2 }).enter(p),
    "/r/ready",
  ],
  [
    "member queue",
    async () => undefined,
    (zk, p) => new MemberQueue(zk, "/r", { members: 2 }).join(p),
    "/r/start",
  ],
  [
    "multi-lock",
    (zk) => new Lock(zk, "/r2").acquire(),
    (zk, p) => new MultiLock(zk, ["/r1", "/r2"]).acquire(p),
    undefined,
  ],
  ["queue", async () => undefined, (zk, p) => new Queue(zk, "/r").take(p), "/r"],
  ["locking queue", async () => undefined, (zk, p) => new LockingQueue(zk, "/r").take(p), "/r/taken"],
  [
    "two-phase commit",
    async (zk) => void (await new TwoPhaseCommit(zk, "/r").begin(["a"])),
    (zk, p) => new TwoPhaseCommit(zk, "/r").outcome(p),
    "/r/decision",
  ],
];

async function leading(zk: Client, deadline: { deadlineMs: number }): Promise<void> {
  await using latch = new LeaderLatch(zk, "/r").start();
  await latch.lead(deadline);
}

describe("a cancelled wait", () => {
  it.each(WAITS)("of a %s leaves no watch behind", async (_name, block, wait, watched) => {
    using time = new FrozenTime();
    await using world = await RecipeWorld.start();
    const [holder, waiter] = await Promise.all([world.client(), world.client()]);
    const hold = await block(holder);
    const path = watched ?? hold!.path;
    const isWatched = (): Promise<boolean> => waiter.checkWatches(path, "any");
    const waiting = expect(wait(waiter, { deadlineMs: 100 })).rejects.toThrow(DeadlineError);
    await eventually(isWatched);
    time.pass(100);
    await waiting;
    await eventually(async () => !(await isWatched()));
  });

  it.each(WAITS)("of a %s ends on time without a connection", async (_name, block, wait, watched) => {
    using time = new FrozenTime();
    await using world = await RecipeWorld.start();
    const [holder, waiter] = await Promise.all([world.client(), world.faulty()]);
    const hold = await block(holder);
    const waiting = expect(wait(waiter, { deadlineMs: 100 })).rejects.toThrow(DeadlineError);
    await eventually(() => waiter.checkWatches(watched ?? hold!.path, "any"));
    world.proxy.refuse();
    world.proxy.cut();
    await waiter.when("suspended");
    time.pass(100);
    await waiting;
  });

  it("for an id does not cancel the block for other callers", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    const ids = new UniqueIds(zk, "/ids", { blockSize: 2 });
    await Promise.all([ids.next(), ids.next()]);
    world.proxy.hold("toClient");
    const stop = new AbortController();
    const [first, second] = [ids.next({ signal: stop.signal }), ids.next()];
    stop.abort("enough");
    await expect(first).rejects.toMatchObject({ name: "AbortError", code: "ABORT_ERR", cause: "enough" });
    world.proxy.heal();
    expect(await second).toBe(2n);
    expect(await ids.next()).toBe(3n);
  });
});

type End = () => Promise<unknown>;

/** What each recipe holds below /r, and how it is released. */
const ENDS: readonly (readonly [name: string, begin: (zk: Client) => Promise<End>])[] = [
  [
    "lock",
    async (zk) => {
      const hold = await new Lock(zk, "/r").acquire();
      return () => hold.release();
    },
  ],
  ["work under a lock", async (zk) => running(zk)],
  [
    "multi-lock",
    async (zk) => {
      const hold = await new MultiLock(zk, ["/r/a", "/r/b"]).acquire();
      return () => hold.release();
    },
  ],
  [
    "leader latch",
    async (zk) => {
      const latch = new LeaderLatch(zk, "/r").start();
      await latch.lead();
      return () => latch.close();
    },
  ],
  [
    "leader selector",
    async (zk) => {
      const selector = new LeaderSelector(zk, "/r");
      await new Promise<void>((resolve) => {
        void selector.run(async (_, signal) => {
          resolve();
          await new Promise((end) => signal.addEventListener("abort", end));
        });
      });
      return () => selector.close();
    },
  ],
  [
    "taken item",
    async (zk) => {
      const queue = new LockingQueue(zk, "/r");
      await queue.put("x");
      const item = await queue.take();
      return () => item.release();
    },
  ],
  [
    "member of a queue",
    async (zk) => {
      const member = await new MemberQueue(zk, "/r", { members: 1 }).join();
      return () => member.leave();
    },
  ],
  [
    "persistent node",
    async (zk) => {
      const node = await new PersistentNode(zk, "/r/n").start();
      return () => node.close();
    },
  ],
  [
    "group member",
    async (zk) => {
      const member = await new GroupMember(zk, "/r", "me").start();
      return () => member.close();
    },
  ],
  [
    "party",
    async (zk) => {
      const party = await new Party(zk, "/r").join();
      return () => party.leave();
    },
  ],
  [
    "service",
    async (zk) => {
      const discovery = await new ServiceDiscovery(zk, "/r").start();
      await discovery.register({ name: "web", address: "10.0.0.1" });
      return () => discovery.close();
    },
  ],
  [
    "partition",
    async (zk) => {
      const partitioner = new SetPartitioner(zk, "/r", { items: ["a"], settleMs: 0 }).start();
      await partitioner.acquired();
      return () => partitioner.close();
    },
  ],
];

async function running(zk: Client): Promise<End> {
  let finish = (): void => {};
  const work = new Promise<void>((resolve) => {
    finish = resolve;
  });
  let run: Promise<void> | undefined;
  await new Promise<void>((resolve) => {
    run = new Lock(zk, "/r").run(() => {
      resolve();
      return work;
    });
  });
  return () => {
    finish();
    return run!;
  };
}

async function ephemerals(zk: Client): Promise<number> {
  return (await zk.ephemerals("/r")).length;
}

describe("a release without a connection", () => {
  it.each(ENDS)(
    "%s: blocks no longer than the session timeout, and completes after the reconnect",
    async (_, begin) => {
      using time = new FrozenTime();
      await using world = await RecipeWorld.start();
      const zk = await world.faulty({ sessionTimeoutMs: 10_000 });
      const end = await begin(zk);
      expect(await ephemerals(zk)).toBeGreaterThan(0);
      world.proxy.refuse();
      world.proxy.cut();
      await zk.when("suspended");
      let isEnded = false;
      void end().then(() => {
        isEnded = true;
      });
      let passedMs = 0;
      await eventually(() => {
        time.pass(100);
        passedMs += 100;
        return isEnded || passedMs > 100_000;
      });
      expect(passedMs).toBeLessThan(12_000);
      world.proxy.heal();
      await eventually(() => {
        time.pass(10);
        return zk.state === "connected";
      });
      await eventually(async () => (await ephemerals(zk)) === 0);
    },
  );
});
