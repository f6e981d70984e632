import { expect } from "vitest";
import type { Hold, WaitOptions } from "../../../../../src/recipes/index.ts";
import type { Actor } from "../../actor.ts";
import { callsOf, PATH, type Program, type Programs } from "../program.ts";

type Held = Pick<Hold, "isHeld" | "release">;
type Acquire = (wait: WaitOptions) => Promise<Held | undefined>;

/** A recipe with one holder at a time. */
const exclusive = (acquirers: (actor: Actor) => Record<string, Acquire>): Program => ({
  create(actor, all) {
    const holds: Held[] = [];
    const keep = (acquire: Acquire) => async (wait: WaitOptions) => {
      const hold = await acquire(wait);
      if (hold === undefined) return;
      holds.push(hold);
      all.add(hold);
    };
    return {
      calls: {
        ...Object.fromEntries(
          Object.entries(acquirers(actor)).map(([name, acquire]) => [name, keep(acquire)]),
        ),
        releaseFirst: () => holds.shift()?.release(),
        releaseLast: () => holds.pop()?.release(),
      },
      release: () => Promise.all(holds.map((hold) => hold.release())),
      verify() {
        // The holds of a reentrant lock share a znode.
        const held = ([...all] as Hold[]).filter(({ isHeld }) => isHeld).map((hold) => hold.path ?? hold);
        expect(new Set(held).size).toBeLessThanOrEqual(1);
      },
    };
  },
});

export const PROGRAMS: Programs = {
  Lock: exclusive(({ recipes, zk }) => {
    const lock = new recipes.Lock(zk, PATH);
    return {
      acquire: (wait) => lock.acquire(wait),
      reenter: (wait) => lock.acquire({ owner: "task", ...wait }),
      tryAcquire: (wait) => lock.tryAcquire(wait),
    };
  }),
  MultiLock: exclusive(({ recipes, zk }) => {
    const lock = new recipes.MultiLock(zk, [`${PATH}/x`, `${PATH}/y`]);
    return { acquire: (wait) => lock.acquire(wait), tryAcquire: (wait) => lock.tryAcquire(wait) };
  }),
  Semaphore: exclusive(({ recipes, zk }) => {
    const semaphore = new recipes.Semaphore(zk, PATH, { maxLeases: 1 });
    return { acquire: (wait) => semaphore.acquire(wait), tryAcquire: (wait) => semaphore.tryAcquire(wait) };
  }),
  WorkerIds: exclusive(({ recipes, zk }) => {
    const ids = new recipes.WorkerIds(zk, PATH, { count: 1 });
    return { claim: async (wait) => (await ids.claim(wait)).hold };
  }),
  Lease: {
    create({ recipes, zk, id, reports }) {
      const lease = new recipes.Lease(zk, PATH, { holder: id, durationMs: 600_000 });
      return { calls: { obtain: (wait) => lease.obtain(wait) }, verify: () => expect(reports).toEqual([]) };
    },
    verify(calls) {
      const holders = callsOf(calls, "obtain", "resolved").flatMap(({ value, process }) =>
        value ? process : [],
      );
      expect(new Set(holders).size).toBeLessThanOrEqual(1);
    },
  },
  DoubleBarrier: {
    create({ recipes, zk }) {
      const barrier = new recipes.DoubleBarrier(zk, PATH, { members: 2 });
      return {
        calls: { enter: (wait) => barrier.enter(wait), leave: (wait) => barrier.leave(wait) },
        release: () => barrier.leave().catch((error) => expect(error.name).toBe("MisuseError")),
      };
    },
  },
};
