// Holds with `onSuspended: "grace"` on virtual time, with sessions of 30 s. test/simulation/grace.test.ts has partitions.
import { describe, expect, vi } from "vitest";
import type { Hold } from "../../../src/recipes/index.ts";
import { abortOf } from "../../support/recipes/actor.ts";
import { disconnect, type Machine, MULTI, scenario } from "../../support/recipes/fleet/virtual-world.ts";

const grace = { onSuspended: "grace" } as const;
const HANDSHAKE_TIMEOUT_AT = 12;
const NEVER = new Promise<never>(() => {});

/** Resolves with the hold that `start` passes to its callback, whose work lasts until the signal aborts. */
function holdOf(start: (work: (hold: Hold) => Promise<void>) => unknown): Promise<Hold> {
  return new Promise((resolve) => {
    start(async (hold) => {
      resolve(hold);
      await abortOf(hold.signal);
    });
  });
}

const HOLDS: Record<string, (machine: Machine) => Promise<{ readonly signal: AbortSignal }>> = {
  Lock: ({ recipes, zk }) => new recipes.Lock(zk, "/l", grace).acquire(),
  "a read lock": ({ recipes, zk }) => new recipes.ReadWriteLock(zk, "/l", grace).acquireRead(),
  "a write lock": ({ recipes, zk }) => new recipes.ReadWriteLock(zk, "/l", grace).acquireWrite(),
  MultiLock: ({ recipes, zk }) => new recipes.MultiLock(zk, ["/a", "/b"], grace).acquire(),
  Semaphore: ({ recipes, zk }) => new recipes.Semaphore(zk, "/l", { maxLeases: 1, ...grace }).acquire(),
  LeaderLatch: ({ recipes, zk }) => new recipes.LeaderLatch(zk, "/l", grace).start().lead(),
  LeaderSelector: ({ recipes, zk }) =>
    holdOf((work) => new recipes.LeaderSelector(zk, "/l", grace).run(work)),
  WorkerIds: async ({ recipes, zk }) =>
    (await new recipes.WorkerIds(zk, "/l", { count: 1, ...grace }).claim()).hold,
  PartitionWorker: ({ recipes, zk }) =>
    holdOf((work) =>
      new recipes.PartitionWorker(zk, "/l", {
        partitions: ["p"],
        handler: (_, hold) => work(hold),
        ...grace,
      }).start(),
    ),
  "ScheduledJob by default": ({ recipes, zk }) =>
    holdOf((work) => new recipes.ScheduledJob(zk, "/l").run(1, work)),
  "CronCoordinator by default": ({ recipes, zk }) =>
    holdOf((work) =>
      new recipes.CronCoordinator(zk, "/l").task((_, hold) => work(hold))({
        date: new Date(0),
        task: { id: "1", name: "report" },
      }),
    ),
};

async function abortsAfterMs(machine: Machine, signal: AbortSignal): Promise<number> {
  const startMs = machine.nowMs;
  await abortOf(signal);
  return machine.nowMs - startMs;
}

describe("grace survives short outages at any moment, and ends early in a long one", () => {
  for (const [name, acquire] of Object.entries(HOLDS))
    scenario(name, async (world) => {
      const machine = world.machine();
      const { signal } = await acquire(machine);
      for (const pauseMs of [0, 2900, 3100, 40_000]) {
        await machine.sleep(pauseMs);
        disconnect(machine, 2000);
        await machine.sleep(3500);
        expect([machine.zk.state, signal.aborted]).toEqual(["connected", false]);
      }
      disconnect(machine, 20_000);
      const ms = await abortsAfterMs(machine, signal);
      expect(ms).toBeGreaterThanOrEqual(4500);
      expect(ms).toBeLessThanOrEqual(7500);
      expect(signal.reason).toMatchObject({ reason: "suspended" });
    });
});

scenario("all holds of a client share one write, which ends with the last hold", async (world) => {
  const machine = world.machine();
  const { recipes, zk, route } = machine;
  const holds = await Promise.all(
    ["/a", "/b", "/c"].map((path) => new recipes.Lock(zk, path, grace).acquire()),
  );
  const requestsIn = async (ms: number): Promise<number> => {
    const before = route.requests;
    await machine.sleep(ms);
    return route.requests - before;
  };
  await machine.sleep(1000);
  expect(await requestsIn(30_000)).toBe(10);
  for (const hold of holds) await hold.release();
  await machine.sleep(100);
  expect(await requestsIn(30_000)).toBe(0);
});

scenario("a lock that has waited for its turn gets grace too", async (world) => {
  const [a, b] = [world.machine(), world.machine()];
  const first = await new a.recipes.Lock(a.zk, "/l").acquire();
  const second = new b.recipes.Lock(b.zk, "/l", grace).acquire();
  await a.sleep(60_000);
  await first.release();
  const hold = await second;
  await b.sleep(50);
  disconnect(b, 2000);
  await b.sleep(4000);
  expect(hold.isHeld).toBe(true);
});

scenario("a lock that has waited for its turn ends if its first write is not committed", async (world) => {
  const [a, b] = [world.machine(), world.machine()];
  const first = await new a.recipes.Lock(a.zk, "/l").acquire();
  const second = new b.recipes.Lock(b.zk, "/l", grace).acquire();
  await a.sleep(60_000);
  vi.spyOn(b.zk, "multi").mockReturnValue(NEVER);
  await first.release();
  expect(Math.round((await abortsAfterMs(b, (await second).signal)) / 100)).toBe(200);
});

scenario("replies do not extend grace while no write is committed", async (world) => {
  const machine = world.machine();
  const { signal } = await new machine.recipes.Lock(machine.zk, "/l", grace).acquire();
  vi.spyOn(machine.zk, "multi").mockReturnValue(NEVER);
  expect(Math.round((await abortsAfterMs(machine, signal)) / 1000)).toBe(24);
  expect(machine.zk.state).toBe("connected");
});

scenario("a hold whose writes are denied lasts as long as its connection", async (world) => {
  const machine = world.machine();
  const hold = await new machine.recipes.Lock(machine.zk, "/l", grace).acquire();
  await world.observer.zk.setAcl("/l", [{ perms: 16, id: { scheme: "world", id: "anyone" } }]);
  let writes = 0;
  machine.route.onRequest = (frame) => void (frame.readInt32BE(4) === MULTI && writes++);
  await machine.sleep(61_000);
  expect([hold.isHeld, writes]).toEqual([true, 20]);
  disconnect(machine, 2000);
  expect(await abortsAfterMs(machine, hold.signal)).toBeLessThan(10);
});

scenario("a hold lasts while each write takes half of the session timeout", async (world) => {
  const machine = world.machine();
  const { zk } = machine;
  const multi = zk.multi.bind(zk);
  vi.spyOn(zk, "multi").mockImplementation((...args) => machine.sleep(15_000).then(() => multi(...args)));
  // The client's own sample would begin after the delay.
  vi.spyOn(zk, "confirmedMs", "get").mockReturnValue(Number.NEGATIVE_INFINITY);
  const hold = await new machine.recipes.Lock(zk, "/l", grace).acquire();
  await machine.sleep(120_000);
  expect(hold.isHeld).toBe(true);
});

describe("one rejected write does not lift the limit", () => {
  const SEQUELS: Record<string, (machine: Machine) => Promise<unknown>> = {
    "after a write of the program": ({ zk }) => zk.set("/l", ""),
    "after a reconnect": async (machine) => disconnect(machine, 100),
  };
  for (const [name, sequel] of Object.entries(SEQUELS))
    scenario(name, async (world) => {
      const machine = world.machine();
      const { signal } = await new machine.recipes.Lock(machine.zk, "/l", grace).acquire();
      vi.spyOn(machine.zk, "multi").mockRejectedValueOnce(new Error("throttled")).mockReturnValue(NEVER);
      await machine.sleep(3100);
      await sequel(machine);
      await machine.sleep(24_100);
      expect([machine.zk.state, signal.aborted]).toEqual(["connected", true]);
    });
});

scenario("writes that are rejected behind a pending one do not lift the limit", async (world) => {
  const machine = world.machine();
  const { signal } = await new machine.recipes.Lock(machine.zk, "/l", grace).acquire();
  vi.spyOn(machine.zk, "multi").mockReturnValueOnce(NEVER).mockRejectedValue(new Error("too many calls"));
  await machine.sleep(24_100);
  expect([machine.zk.state, signal.aborted]).toEqual(["connected", true]);
});

scenario("a hold that has outlasted a disconnection no longer waits for a first write", async (world) => {
  const [a, b] = [world.machine(), world.machine()];
  const first = await new a.recipes.Lock(a.zk, "/l").acquire();
  const second = new b.recipes.Lock(b.zk, "/l", grace).acquire();
  vi.spyOn(b.zk, "multi").mockReturnValue(NEVER);
  await a.sleep(6000);
  await first.release();
  const { signal } = await second;
  disconnect(b, 100);
  expect(Math.round((await abortsAfterMs(b, signal)) / 1000)).toBe(18);
});

scenario("grace counts with the shortest timeout that the session has been granted", async (world) => {
  const { server } = world;
  await world.observer.zk.when("connected");
  const step = server.step.bind(server);
  // The first server grants 8 s. A new leader would use that timeout, whatever has been granted since.
  const spy = vi.spyOn(server, "step").mockImplementation((input) => {
    if (input.kind === "frame") {
      (input.bytes as Buffer).writeInt32BE(8000, HANDSHAKE_TIMEOUT_AT);
      spy.mockRestore();
    }
    step(input);
  });
  const machine = world.machine();
  const { signal } = await new machine.recipes.Lock(machine.zk, "/l", grace).acquire();
  disconnect(machine, 10);
  await machine.sleep(10_000);
  expect([machine.zk.session?.timeoutMs, signal.aborted]).toEqual([30_000, false]);
  disconnect(machine, 20_000);
  expect(await abortsAfterMs(machine, signal)).toBeLessThanOrEqual(2000);
});

describe("a lost hold resumes only after a write, because a server that is cut off may still show its znode", () => {
  const RESUMED: Record<string, (machine: Machine) => () => Promise<Hold>> = {
    LeaderLatch({ recipes, zk }) {
      const latch = new recipes.LeaderLatch(zk, "/l", grace).start();
      return () => latch.lead();
    },
    "a lock with an owner"({ recipes, zk }) {
      const lock = new recipes.Lock(zk, "/l", grace);
      return () => lock.acquire({ owner: "me" });
    },
  };
  for (const [name, start] of Object.entries(RESUMED))
    scenario(name, async (world) => {
      const machine = world.machine();
      const acquire = start(machine);
      const first = await acquire();
      disconnect(machine, 8000);
      const multi = machine.zk.multi.bind(machine.zk);
      const hasQuorum = machine.sleep(25_000);
      const quorumAtMs = machine.nowMs + 25_000;
      vi.spyOn(machine.zk, "multi").mockImplementation((...args) => hasQuorum.then(() => multi(...args)));
      await abortOf(first.signal);
      const second = await acquire();
      expect(machine.nowMs).toBeGreaterThanOrEqual(quorumAtMs);
      expect([second.path, second.isHeld]).toEqual([first.path, true]);
    });
});
