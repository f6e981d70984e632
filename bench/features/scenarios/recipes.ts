// The recipes other than queues. CuratorFeatures.java has the scenarios that Curator shares, under the same names.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { Client } from "../../../src/client/index.ts";
import { countdown, inSeries, type Library, range, type Scenario } from "../scenario.ts";
import { plant, TREE, treeOf } from "../shapes.ts";

const RIVALS = 5;

/** Five sessions share `size` turns. */
function rivals(prepare: (library: Library, zk: Client) => (turn: number) => Promise<unknown>): Scenario {
  return async ({ library, open, size }) => {
    const turns = await Promise.all(range(RIVALS).map(async () => prepare(library, await open())));
    return () => Promise.all(turns.map((turn) => inSeries(Math.ceil(size / RIVALS), turn)));
  };
}

const released = async (hold: Promise<{ release(): Promise<void> }>) => (await hold).release();

export const RECIPE_SCENARIOS = {
  lock: rivals(
    ({ Lock }, zk) =>
      () =>
        released(new Lock(zk, "/lock").acquire()),
  ),
  readWriteLock: rivals(({ ReadWriteLock }, zk) => {
    const lock = new ReadWriteLock(zk, "/lock");
    return (turn) => released(turn % 2 === 0 ? lock.acquireWrite() : lock.acquireRead());
  }),
  semaphore: rivals(
    ({ Semaphore }, zk) =>
      () =>
        released(new Semaphore(zk, "/permits", { maxLeases: 2 }).acquire()),
  ),
  leaderLatch: rivals(({ LeaderLatch }, zk) => async () => {
    await using latch = new LeaderLatch(zk, "/leader").start();
    await latch.lead();
  }),
  counter: rivals(
    ({ AtomicLong }, zk) =>
      () =>
        new AtomicLong(zk, "/counter").increment(),
  ),
  uniqueIds: rivals(({ UniqueIds }, zk) => {
    const ids = new UniqueIds(zk, "/ids");
    return () => ids.next();
  }),
  doubleBarrier: rivals(({ DoubleBarrier }, zk) => async (turn) => {
    const barrier = new DoubleBarrier(zk, `/rounds/${turn}`, { members: RIVALS });
    await barrier.enter();
    await barrier.leave();
  }),
  async scheduledJob({ library, open, size }) {
    const job = new library.ScheduledJob(await open(), "/job");
    const firstMs = Date.now() - size;
    return () => inSeries(size, (at) => job.run(firstMs + at, () => {}));
  },
  async liveConfig({ library, open, openNear, size }) {
    const near = await openNear();
    await near.putJson("/config", -1);
    const config = await library.liveConfig(await open(), "/config");
    let changed = (): void => {};
    config.on(() => changed());
    return () =>
      inSeries(size, (at) =>
        Promise.all([new Promise<void>((each) => (changed = each)), near.putJson("/config", at)]),
      );
  },
  async partitions({ library, open, size }) {
    const [zk, started] = [await open(), countdown(size)];
    const worker = new library.PartitionWorker(zk, "/partitions", {
      partitions: range(size).map(String),
      async handler(_, hold) {
        started.tick();
        await once(hold.signal, "abort");
      },
    });
    return () => Promise.all([worker.start(), started.done]);
  },
  async cacheStart({ library, open, openNear, shape, size, seed }) {
    await plant(await openNear(), treeOf(shape, size, seed));
    const cache = new library.TreeCache(await open(), TREE);
    return async () => assert.equal((await cache.start()).size, size);
  },
  async cacheBurst({ library, open, openNear, shape, size, seed }) {
    const [near, znodes, events] = [await openNear(), treeOf(shape, size, seed), countdown(size)];
    await plant(near, znodes);
    (await new library.TreeCache(await open(), TREE).start()).on(events.tick);
    const sets = znodes.map(({ path }) => library.op.set(path, "changed"));
    return () => Promise.all([...[...near.batches(sets)].map((batch) => near.multi(batch)), events.done]);
  },
  /** The harness breaks the connection when the work begins. */
  async cacheReconnect({ library, open, openNear, shape, size, seed }) {
    await plant(await openNear(), treeOf(shape, size, seed));
    const zk = await open();
    const cache = await new library.TreeCache(zk, TREE).start();
    const back = countdown(1);
    zk.on("state", () => zk.state === "connected" && back.tick());
    return () => back.done.then(() => cache.settled());
  },
  async discovery({ library, open, openNear, size }) {
    const services = await new library.ServiceDiscovery(await open(), "/services").start();
    const providers = new library.ServiceDiscovery(await openNear(), "/services");
    const events = countdown(size);
    services.on(events.tick);
    const register = (port: number) =>
      providers.register({ name: "web", address: "192.0.2.1", port: 1 + port });
    return () => Promise.all([...range(size).map(register), events.done]);
  },
} satisfies Record<string, Scenario>;
