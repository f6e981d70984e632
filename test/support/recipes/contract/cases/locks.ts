import { expect } from "vitest";
import type { Hold, WaitOptions } from "../../../../../src/recipes/index.ts";
import type { Actor } from "../../actor.ts";
import { type CallCase, type CallCases, PATH, prepared } from "../call-case.ts";

type Acquire = (actor: Actor, wait?: WaitOptions) => Promise<Pick<Hold, "release" | "isHeld"> | undefined>;

const acquiring = (acquire: Acquire, block?: Acquire): CallCase => ({
  async setUp(observer) {
    const hold = await block?.(observer);
    return () => hold?.release();
  },
  prepare: (actor) => prepared({ call: (wait) => acquire(actor, wait), end: (hold) => hold?.release() }),
});

const releasing = (acquire: Acquire): CallCase => ({
  isRelease: true,
  async prepare(actor) {
    const hold = await acquire(actor);
    return { call: () => hold!.release(), isRunning: true };
  },
});

const lock = ({ recipes, zk }: Actor) => new recipes.Lock(zk, PATH);
const readWrite = ({ recipes, zk }: Actor) => new recipes.ReadWriteLock(zk, PATH);
const multi = ({ recipes, zk }: Actor) => new recipes.MultiLock(zk, [`${PATH}-1`, PATH]);
const semaphore = ({ recipes, zk }: Actor, layout?: "kazoo") =>
  new recipes.Semaphore(zk, PATH, { maxLeases: 1, layout });
const exclusive: Acquire = (actor, wait) => lock(actor).acquire(wait);
const second: Acquire = ({ recipes, zk }) => new recipes.Lock(zk, `${PATH}-1`).acquire();
const write: Acquire = (actor, wait) => readWrite(actor).acquireWrite(wait);
const read: Acquire = (actor, wait) => readWrite(actor).acquireRead(wait);
const lease: Acquire = (actor, wait) => semaphore(actor).acquire(wait);
const kazooLease: Acquire = (actor, wait) => semaphore(actor, "kazoo").acquire(wait);
const workerId: Acquire = async ({ recipes, zk }, wait) =>
  (await new recipes.WorkerIds(zk, PATH).claim(wait)).hold;
const multiLease = ({ recipes, zk }: Actor, holder: string, durationMs = 600_000) =>
  new recipes.MultiLease(zk, PATH, { holder, durationMs, count: 2 });

export const CASES: CallCases = {
  "Lock.acquire": acquiring(exclusive),
  "Lock.acquire: held": acquiring(exclusive, exclusive),
  "Lock.tryAcquire": acquiring((actor, wait) => lock(actor).tryAcquire(wait)),
  "Lock.tryAcquire: held": acquiring((actor, wait) => lock(actor).tryAcquire(wait), exclusive),
  "Lock.run": {
    prepare: (actor) => ({ call: (wait) => lock(actor).run(async () => {}, wait) }),
    isUnlimited: true,
    rejections: ["LostError"],
  },
  "Lock.run: nested": {
    rejections: ["LostError"],
    isUnlimited: true,
    prepare(actor) {
      const reentrant = lock(actor);
      const work = async (): Promise<void> => {
        await actor.sleep(100);
        await reentrant.run(async (hold) => expect(hold.isHeld).toBe(true), {
          owner: 1,
        });
      };
      return { call: (wait) => reentrant.run(work, { ...wait, owner: 1 }) };
    },
  },
  "Lock.contenders": {
    setUp: exclusive,
    prepare: (actor) => ({ call: (wait) => lock(actor).contenders(wait) }),
  },
  "Hold.release": releasing(exclusive),
  "Hold.release: a worker id": releasing(workerId),
  "ReadWriteLock.acquireRead": acquiring(read, write),
  "ReadWriteLock.acquireWrite": acquiring(write, read),
  "ReadWriteLock.downgrade": {
    rejections: ["LostError", "SessionExpiredError"],
    async prepare(actor) {
      const hold = await readWrite(actor).acquireWrite();
      return prepared({
        call: (wait) => readWrite(actor).downgrade(hold, wait),
        end: (reader) => reader.release(),
        close: () => hold.release(),
        isRunning: true,
      });
    },
  },
  "MultiLock.acquire": acquiring((actor, wait) => multi(actor).acquire(wait), second),
  "MultiLock.tryAcquire": acquiring((actor, wait) => multi(actor).tryAcquire(wait), second),
  "MultiHold.release": releasing((actor) => multi(actor).acquire()),
  "Semaphore.acquire": acquiring(lease, lease),
  "Semaphore.acquire: kazoo": acquiring(kazooLease, kazooLease),
  "Semaphore.tryAcquire": acquiring((actor, wait) => semaphore(actor).tryAcquire(wait)),
  "Semaphore.held": { prepare: (actor) => ({ call: (wait) => semaphore(actor).held(wait) }) },
  "WorkerIds.claim": acquiring(workerId),
  uniqueName: acquiring(({ recipes, zk }, wait) => recipes.uniqueName(zk, PATH, "n", wait)),
  "Lease.obtain": {
    prepare: ({ recipes, zk, id }) => ({
      call: (wait) => new recipes.Lease(zk, PATH, { holder: id, durationMs: 600_000 }).obtain(wait),
    }),
    effects: async ({ zk }) => Number((await zk.exists(`${PATH}/lease_holder`)) !== null),
    sharesEffect: true,
  },
  "MultiLease.obtain: a renewal after an earlier lease has ended": {
    async setUp(observer) {
      await multiLease(observer, "former", 2000).obtain();
      await multiLease(observer, "a").obtain();
      await observer.sleep(2000);
    },
    prepare: (actor) =>
      prepared({
        call: (wait) => multiLease(actor, actor.id).obtain(wait),
        verify: (obtained) => expect(obtained?.path).toBe(`${PATH}/1`),
      }),
  },
};
