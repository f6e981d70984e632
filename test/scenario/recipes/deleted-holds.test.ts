import { expect, it, vi } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import {
  type Hold,
  LeaderLatch,
  Lock,
  LockingQueue,
  ReadWriteLock,
  Semaphore,
  uniqueName,
  WorkerIds,
} from "../../../src/recipes/index.ts";
import { childCount, eventually, RecipeWorld } from "../../support/servers/recipe-world.ts";

const HOLDS: Readonly<Record<string, (zk: Client) => Promise<Hold>>> = {
  "a lock": (zk) => new Lock(zk, "/r").acquire(),
  "a read lock": (zk) => new ReadWriteLock(zk, "/r").acquireRead(),
  "a write lock": (zk) => new ReadWriteLock(zk, "/r").acquireWrite(),
  "a downgraded lock": async (zk) => {
    const lock = new ReadWriteLock(zk, "/r");
    await using write = await lock.acquireWrite();
    return await lock.downgrade(write);
  },
  "a semaphore": (zk) => new Semaphore(zk, "/r", { maxLeases: 1 }).acquire(),
  "a worker id": async (zk) => (await new WorkerIds(zk, "/r", { count: 1 }).claim()).hold,
  "a unique name": (zk) => uniqueName(zk, "/r", "name-"),
};

it.each(Object.entries(HOLDS))(
  "the holder of %s is notified when its znode is deleted, but not when it changes",
  async (_name, acquire) => {
    await using world = await RecipeWorld.start();
    const [zk, operator] = [await world.client(), await world.client()];
    const hold = await acquire(zk);
    const isWatched = () => zk.checkWatches(hold.path, "data");
    await eventually(isWatched);
    await operator.set(hold.path, "changed");
    await eventually(isWatched);
    expect(hold.isHeld).toBe(true);
    await operator.delete(hold.path);
    await eventually(() => !hold.isHeld);
    expect(hold.signal.reason.reason).toBe("deleted");
  },
);

it("each new holder has a higher fencing token, in any recipe and session", async () => {
  await using world = await RecipeWorld.start();
  const [older, newer] = [await world.client(), await world.client()];
  await new LockingQueue(older.namespace("/an item"), "/r").put("item");
  const takeItem = (zk: Client) => new LockingQueue(zk, "/r").take();
  for (const [name, acquire] of Object.entries({ ...HOLDS, "an item": takeItem })) {
    let last = 0;
    for (const zk of [newer, older, older]) {
      await using hold = await acquire(zk.namespace(`/${name}`));
      expect(hold.fencingToken, name).toBeGreaterThan(last);
      last = hold.fencingToken;
    }
  }
});

it("after a pause of a session timeout, every hold is lost before the client has run again", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  const acquireAll = (root: string) =>
    Promise.all(Object.values(HOLDS).map((acquire, at) => acquire(zk.namespace(`${root}-${at}`))));
  const [holds, signals] = [await acquireAll("/a"), (await acquireAll("/b")).map(({ signal }) => signal)];
  const losses = () =>
    new Set([...holds.map(({ isHeld }) => !isHeld), ...signals.map(({ aborted }) => aborted)]);
  expect(losses()).toEqual(new Set([false]));
  const resumedMs = performance.now() + zk.session!.timeoutMs;
  using _clock = vi.spyOn(performance, "now").mockReturnValue(resumedMs);
  expect(losses()).toEqual(new Set([true]));
});

it("a leader is notified when its znode is deleted", async () => {
  await using world = await RecipeWorld.start();
  await using latch = new LeaderLatch(await world.client(), "/r").start();
  const hold = await latch.lead();
  await (await world.client()).delete(hold.path);
  await eventually(() => hold.signal.aborted);
  expect(hold.signal.reason.reason).toBe("deleted");
});

it("a holder is notified of a deletion that happened while it was disconnected", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.faulty();
  const hold = await new Lock(zk, "/r", { onSuspended: "keep" }).acquire();
  world.proxy.cut();
  await (await world.client()).delete(hold.path);
  world.proxy.heal();
  await eventually(() => hold.signal.aborted);
  expect(hold.signal.reason.reason).toBe("deleted");
});

it("a former holder does not release the znode of its successor, which has the same name", async () => {
  await using world = await RecipeWorld.start();
  const [zk, other] = [await world.client(), await world.client()];
  const { hold } = await new WorkerIds(zk, "/r", { count: 1 }).claim();
  await Promise.all([other.delete(hold.path), other.create(hold.path, { mode: "ephemeral" })]);
  await eventually(() => !hold.isHeld);
  await hold.release();
  expect(await childCount(zk, "/r")).toBe(1);
});

it("a consumer whose lock was deleted leaves the item to the next, whose signal survives consuming", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  const queue = new LockingQueue(zk, "/r");
  await queue.put("item");
  const first = await queue.take();
  await zk.delete(first.path.replace("entries", "taken"));
  await eventually(() => first.signal.aborted);
  const second = await queue.take();
  const { signal } = second;
  expect([await first.consume(), await second.consume()]).toEqual([false, true]);
  await zk.sync("/");
  expect(signal.aborted).toBe(false);
});
