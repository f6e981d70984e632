import { expect } from "vitest";
import type { Hold, WaitOptions } from "../../../../../src/recipes/index.ts";
import { type Actor, abortOf } from "../../actor.ts";
import type { RandomRun, Workload, Workloads } from "../random-run.ts";

const PATH = "/recipe";

/** Checks that the holders of one path do not overlap, and that their tokens rise. */
class Holders {
  readonly #granted: { readonly hold: Hold; readonly isShared: boolean }[] = [];
  readonly #violations: string[] = [];

  grant(hold: Hold, isShared = false, capacity = 1): void {
    if (!hold.isHeld) return;
    const others = this.#granted.filter(
      (other) => other.hold.path !== hold.path && !(isShared && other.isShared),
    );
    if (others.filter((other) => other.hold.isHeld).length >= capacity)
      this.#violations.push(`${hold.path} overlaps`);
    if (capacity === 1 && others.some((other) => other.hold.fencingToken >= hold.fencingToken))
      this.#violations.push(`${hold.path} has an old token`);
    this.#granted.push({ hold, isShared });
  }

  check(): void {
    expect(this.#violations).toEqual([]);
    expect(this.#granted.length).toBeGreaterThan(2);
  }
}

/** A call that joins its queue twice in one session has lost its position. */
async function keepingPosition<T>({ zk }: Actor, queue: string, call: () => Promise<T>): Promise<T> {
  const { create } = zk;
  const sessions: string[] = [];
  zk.create = async (path, options) => {
    const created = await create.call(zk, path, options);
    if (path.startsWith(`${queue}/_c_`)) sessions.push(created.stat.ephemeralOwner.key);
    return created;
  };
  const result = await call().finally(() => (zk.create = create));
  expect(sessions, "the sessions in which a waiter joined").toEqual([...new Set(sessions)]);
  return result;
}

const contending =
  (
    acquire: (actor: Actor, wait: WaitOptions, run: RandomRun) => Promise<Hold | undefined>,
    queue = PATH,
    capacity = 1,
  ): Workload =>
  async (run) => {
    const holders = new Holders();
    await run.repeat(async (actor) => {
      await using hold = await keepingPosition(actor, queue, () => acquire(actor, run.limits(actor), run));
      if (hold !== undefined) holders.grant(hold, hold.path.includes("READ"), capacity);
      await run.work(actor);
    });
    holders.check();
  };

const semaphore = (maxLeases: number): Workload =>
  contending(
    ({ recipes, zk }, wait, run) =>
      new recipes.Semaphore(zk, PATH, { maxLeases })[run.draw("acquire", "acquire", "tryAcquire")](wait),
    `${PATH}/locks`,
    maxLeases,
  );

export const WORKLOADS: Workloads = {
  Lock: contending(({ recipes, zk }, wait, run) =>
    new recipes.Lock(zk, PATH)[run.draw("acquire", "acquire", "tryAcquire")](wait),
  ),
  ReadWriteLock: contending(({ recipes, zk }, wait, run) =>
    new recipes.ReadWriteLock(zk, PATH)[run.draw("acquireRead", "acquireRead", "acquireWrite")](wait),
  ),
  "Semaphore of one": semaphore(1),
  "Semaphore of two": semaphore(2),

  async "a reentrant Lock"(run) {
    const holders = new Holders();
    await run.repeat((actor) => {
      const lock = new actor.recipes.Lock(actor.zk, PATH);
      const work = async (hold: Hold): Promise<void> => {
        holders.grant(hold);
        await run.work(actor);
        if (run.draw(true, false)) await lock.run(work, { owner: actor });
        holders.grant(hold);
      };
      return lock.run(work, { ...run.limits(actor), owner: actor });
    });
    holders.check();
  },

  async "elections of both kinds"(run) {
    const holders = new Holders();
    await run.repeat(async (actor) => {
      const { recipes, zk } = actor;
      if (run.draw(true, false)) {
        await using selector = new recipes.LeaderSelector(zk, PATH);
        const lead = async (hold: Hold): Promise<void> => {
          holders.grant(hold);
          await abortOf(hold.signal).then(() => run.work(actor));
        };
        const running = keepingPosition(actor, PATH, () => selector.run(lead));
        await Promise.all([running, actor.sleep(run.rng.below(3000)).then(() => selector.close())]);
        return;
      }
      await using latch = new recipes.LeaderLatch(zk, PATH).start();
      latch.on(({ hold }) => holders.grant(hold));
      do {
        await using _ = await latch.lead(run.limits(actor));
        await run.work(actor);
      } while (run.draw(true, false));
    });
    holders.check();
  },

  async WorkerIds(run) {
    const last = new Map<number, Hold>();
    await run.repeat(async (actor) => {
      const { id, hold } = await new actor.recipes.WorkerIds(actor.zk, PATH).claim(run.limits(actor));
      await using _ = hold;
      if (!hold.isHeld) return;
      expect(last.get(id)?.isHeld).not.toBe(true);
      last.set(id, hold);
      await run.work(actor);
      expect(hold.signal.reason?.reason).not.toBe("deleted");
    });
    expect(last.size).toBeGreaterThan(1);
  },

  async "SetPartitioner with twins"(run) {
    const items = [..."abcdef"];
    const members = run.actors.map(({ recipes, zk }, at) =>
      new recipes.SetPartitioner(zk, PATH, { items, identifier: `m${at % 3}`, settleMs: 100 }).start(),
    );
    const owned = () => members.flatMap(({ current }) => current?.items ?? []).sort();
    await run.repeat(async () => expect(owned()).toEqual([...new Set(owned())]));
    await run.healed;
    expect(owned()).toEqual(items);
    await Promise.all(members.map((member) => member.close()));
  },
};
