import { expect } from "vitest";
import type { WaitOptions } from "../../../../../src/recipes/index.ts";
import type { Actor } from "../../actor.ts";
import { type CallCase, type CallCases, PATH, prepared } from "../call-case.ts";

const ITEMS = 3;
const queue = ({ recipes, zk }: Actor) => new recipes.Queue(zk, PATH);
const priority = ({ recipes, zk }: Actor) =>
  new recipes.PriorityQueue(zk, PATH, { codec: recipes.textCodec });
const locking = ({ recipes, zk }: Actor) => new recipes.LockingQueue(zk, PATH);
const jobs = ({ recipes, zk }: Actor) => new recipes.WorkerQueue(zk, PATH);

type Open<Q> = (actor: Actor) => Q & { size(wait?: WaitOptions): Promise<number> };
type Call<Q> = (queue: Q, wait?: WaitOptions) => Promise<unknown>;

const calling = <Q>(open: Open<Q>, call: Call<Q>): CallCase => ({
  prepare: (actor) => ({ call: (wait) => call(open(actor), wait) }),
});
const putting = <Q>(open: Open<Q>, put: Call<Q>): CallCase => ({
  ...calling(open, put),
  effects: (observer) => open(observer).size(),
});
const filled = <Q>(open: Open<Q>, put: Call<Q>) => ({
  setUp: (observer: Actor) => Promise.all(Array.from({ length: ITEMS }, () => put(open(observer)))),
  effects: async (observer: Actor) => ITEMS - (await open(observer).size()),
});
/** After a lost request, the default of `onLoss` lets two consumers deliver one item. */
const taking = <Q>(open: Open<Q>, put: Call<Q>, take: Call<Q>): CallCase => ({
  ...calling(open, take),
  ...filled(open, put),
  undoesEffect: true,
  sharesEffect: true,
  mayStarve: true,
  // The new items have the names of the old ones.
  async rival(rival) {
    await rival.zk.deleteAll(PATH);
    await filled(open, put).setUp(rival);
  },
});
const lockedItems = filled(locking, (items) => items.put("x"));

async function addDeadLetter(observer: Actor): Promise<void> {
  await jobs(observer).put(1);
  const worker = jobs(observer).work(() => Promise.reject(new Error("failed")), { attemptsMax: 1 });
  await jobs(observer).drained();
  await worker.stop();
}
const removingDeadLetter = (method: "retry" | "discard"): CallCase => ({
  ...calling(jobs, (items, wait) => items[method](FIRST_ID, wait)),
  setUp: addDeadLetter,
  effects: async (observer) =>
    method === "retry" ? jobs(observer).size() : 1 - (await jobs(observer).deadLetters()).length,
  sharesEffect: true,
});

const FIRST_ID = "entry-100-0000000000";
const KEY = { key: "a key" };

const puttingOnce = (delayMs: number): CallCase => ({
  // It reserves an id in whichever `entries` it finds.
  writesToAnyZnode: true,
  prepare: (actor) =>
    prepared({
      call: (wait) => jobs(actor).put(1, { ...wait, ...KEY, delayMs }),
      verify: async (id, observer) =>
        expect([await jobs(observer).put(2, KEY), await jobs(observer).size()]).toEqual([id, 1]),
    }),
  effects: (observer) => jobs(observer).size(),
  sharesEffect: true,
});
const replacing = (isCancelled: boolean): CallCase => ({
  ...calling(jobs, (items, wait) => items.put(2, { ...wait, ...KEY, replaces: FIRST_ID, delayMs: 900_000 })),
  writesToAnyZnode: true,
  async setUp(observer) {
    await jobs(observer).put(1, KEY);
    if (isCancelled) await jobs(observer).cancel(FIRST_ID);
  },
  async effects(observer) {
    const values = (await jobs(observer).jobs()).jobs.map(({ value }) => value);
    expect(values.length).toBeLessThanOrEqual(1);
    return values.filter((value) => value === 2).length;
  },
  sharesEffect: true,
});
async function isPaused({ zk }: Actor): Promise<boolean> {
  const path = `${PATH}/taken`;
  return (await zk.exists(path)) !== null && (await zk.getText(path)).value.trim() !== "";
}

export const CASES: CallCases = {
  "Queue.put": putting(queue, (items, wait) => items.put("x", wait)),
  "Queue.take": taking(
    queue,
    (items) => items.put("x"),
    (items, wait) => items.take(wait),
  ),
  "Queue.take: empty": {
    ...calling(queue, (items, wait) => items.take(wait)),
    setUp: async (observer) => () => Promise.all([queue(observer).put("x"), queue(observer).put("y")]),
    mayStarve: true,
  },
  "Queue.poll": taking(
    queue,
    (items) => items.put("x"),
    (items, wait) => items.poll(wait),
  ),
  "Queue.size": calling(queue, (items, wait) => items.size(wait)),
  "PriorityQueue.put": putting(priority, (items, wait) => items.put("x", 1, wait)),
  "PriorityQueue.take": taking(
    priority,
    (items) => items.put("x", 1),
    (items, wait) => items.take(wait),
  ),
  "PriorityQueue.poll": taking(
    priority,
    (items) => items.put("x", 1),
    (items, wait) => items.poll(wait),
  ),
  "PriorityQueue.size": calling(priority, (items, wait) => items.size(wait)),
  "LockingQueue.put": putting(locking, (items, wait) => items.put("x", wait)),
  "LockingQueue.take": {
    setUp: lockedItems.setUp,
    prepare: (actor) =>
      prepared({ call: (wait) => locking(actor).take(wait), end: (item) => item.release() }),
    mayStarve: true,
  },
  "LockingQueue.size": calling(locking, (items, wait) => items.size(wait)),
  "LockingQueue.drained": {
    ...calling(locking, (items, wait) => items.drained(wait)),
    async setUp(observer) {
      const path = await locking(observer).put("x");
      return () => observer.zk.delete(path);
    },
  },
  "TakenItem.consume": {
    ...lockedItems,
    async prepare(actor) {
      const item = await locking(actor).take();
      return { call: (wait) => item.consume(wait), close: () => item.release(), isRunning: true };
    },
  },
  "TakenItem.release": {
    setUp: lockedItems.setUp,
    isRelease: true,
    async prepare(actor) {
      const item = await locking(actor).take();
      return {
        call: () => item.release(),
        verify: async () => expect(await item.consume()).toBe(false),
        isRunning: true,
      };
    },
    rival: (rival) => locking(rival).take({ deadlineMs: 1000 }),
  },
  "WorkerQueue.put": putting(jobs, (items, wait) => items.put(1, wait)),
  "WorkerQueue.put: delayed": putting(jobs, (items, wait) => items.put(1, { ...wait, delayMs: 100 })),
  "WorkerQueue.put: with a key": puttingOnce(0),
  "WorkerQueue.put: delayed, with a key": puttingOnce(100),
  "WorkerQueue.put: with a sweep": {
    ...calling(jobs, (items, wait) => items.put(1, { ...wait, ...KEY })),
    async setUp(observer) {
      await jobs(observer).cancel(await jobs(observer).put(1, { key: "an old key" }));
      await observer.sleep(120_000);
    },
    effects: (observer) => jobs(observer).size(),
    sharesEffect: true,
  },
  "WorkerQueue.put: with an expired key": {
    ...calling(jobs, (items, wait) => items.put(1, { ...wait, ...KEY })),
    async setUp(observer) {
      await jobs(observer).put(1, { ...KEY, keepKeyMs: 1000 });
      const worker = jobs(observer).work(() => {});
      await jobs(observer).drained();
      await worker.stop();
      await observer.sleep(120_000);
    },
  },
  "WorkerQueue.cancel": {
    ...calling(jobs, async (items, wait) => (await items.cancel(FIRST_ID, wait)).isCancelled),
    async setUp(observer) {
      await jobs(observer).put(1);
      await observer.zk.create(`${PATH}/taken`);
    },
    effects: async (observer) => 1 - (await jobs(observer).size()),
  },
  "WorkerQueue.cancel: with a key": {
    ...calling(jobs, async (items, wait) => (await items.cancel(FIRST_ID, wait)).isCancelled),
    setUp: (observer) => jobs(observer).put(1, KEY),
    async effects(observer) {
      const state = (await jobs(observer).find(KEY))?.state;
      expect(state).not.toBe("finished");
      return Number(state === "cancelled");
    },
  },
  "WorkerQueue.put: replacing a waiting job": replacing(false),
  "WorkerQueue.put: replacing a cancelled job": replacing(true),
  "WorkerQueue.find": {
    ...calling(jobs, (items, wait) => items.find(KEY, wait)),
    setUp: (observer) => jobs(observer).put(1, KEY),
  },
  "WorkerQueue.find: a dead letter": {
    ...calling(jobs, (items, wait) => items.find(FIRST_ID, wait)),
    setUp: addDeadLetter,
  },
  "WorkerQueue.jobs": {
    ...calling(jobs, (items, wait) => items.jobs(wait)),
    setUp: (observer) => Promise.all([jobs(observer).put(1), jobs(observer).put(2, { delayMs: 900_000 })]),
  },
  "WorkerQueue.pause": {
    ...calling(jobs, (items, wait) => items.pause(wait)),
    effects: async (observer) => Number(await isPaused(observer)),
    sharesEffect: true,
  },
  "WorkerQueue.resume": {
    ...calling(jobs, (items, wait) => items.resume(wait)),
    setUp: (observer) => jobs(observer).pause(),
    effects: async (observer) => Number(!(await isPaused(observer))),
    sharesEffect: true,
  },
  "WorkerQueue.size": calling(jobs, (items, wait) => items.size(wait)),
  "WorkerQueue.drained": calling(jobs, (items, wait) => items.drained(wait)),
  "WorkerQueue.work": {
    setUp: (observer) => jobs(observer).put(1),
    prepare: (actor) => ({
      call(wait) {
        const worker = jobs(actor).work(() => {}, { backoff: { initialMs: 10 } });
        return jobs(actor)
          .drained(wait)
          .finally(() => void worker.stop());
      },
    }),
  },
  "QueueWorker.stop": {
    setUp: (observer) => Promise.all([jobs(observer).put(1), jobs(observer).put(2, { delayMs: 900_000 })]),
    prepare(actor) {
      const worker = jobs(actor).work(() => actor.sleep(100), { concurrency: 2 });
      return { call: (wait) => worker.stop(wait), isRunning: true };
    },
  },
  "QueueWorker.stop: with a key": {
    setUp: (observer) => jobs(observer).put(1, KEY),
    async prepare(actor) {
      const worker = jobs(actor).work(() => {});
      await jobs(actor).drained();
      return { call: (wait) => worker.stop(wait), isRunning: true };
    },
  },
  "WorkerQueue.deadLetters": {
    ...calling(jobs, (items, wait) => items.deadLetters(wait)),
    setUp: addDeadLetter,
  },
  "WorkerQueue.retry": removingDeadLetter("retry"),
  "WorkerQueue.retry: in a queue with keys": {
    ...removingDeadLetter("retry"),
    async setUp(observer) {
      await addDeadLetter(observer);
      await observer.zk.create(`${PATH}/keys`);
    },
  },
  "WorkerQueue.discard": removingDeadLetter("discard"),
};
