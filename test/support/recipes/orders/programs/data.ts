import { expect } from "vitest";
import type { QueueWorker, TakenItem } from "../../../../../src/recipes/index.ts";
import { treeOf } from "../../actor.ts";
import { type Call, callsOf, PATH, type Programs } from "../program.ts";

const textsOf = (calls: readonly Call[]) => calls.map(({ text }) => text);
const valuesOf = (calls: readonly Call[]) => calls.flatMap(({ value }) => value ?? []);

/** `found` must have each item that was put, and none whose `put` had no effect. */
function expectItems(calls: readonly Call[], found: readonly unknown[]): void {
  for (const item of textsOf(callsOf(calls, "put", "resolved"))) expect(found).toContain(item);
  for (const item of textsOf(callsOf(calls, "put", "rejected"))) expect(found).not.toContain(item);
}

export const PROGRAMS: Programs = {
  Counter: {
    create({ recipes, zk }) {
      const counter = new recipes.Counter(zk, `${PATH}/count`);
      return { calls: { add: (wait) => counter.add(1, wait), get: (wait) => counter.get(wait) } };
    },
    async verify(calls, { recipes, zk }) {
      const count = await new recipes.Counter(zk, `${PATH}/count`).get();
      expect(count).toBeGreaterThanOrEqual(callsOf(calls, "add", "resolved").length);
      expect(count).toBeLessThanOrEqual(callsOf(calls, "add", "resolved", "unknown").length);
    },
  },
  UniqueIds: {
    create({ recipes, zk }) {
      const ids = new recipes.UniqueIds(zk, `${PATH}/ids`, { blockSize: 2 });
      return { calls: { next: (wait) => ids.next(wait) } };
    },
    verify: (calls) => expect(valuesOf(calls)).toEqual([...new Set(valuesOf(calls))]),
  },
  // With a second consumer, a lost reply may cause a duplicate.
  "Queue with one consumer": {
    create({ recipes, zk, id }) {
      const queue = new recipes.Queue(zk, PATH, { codec: recipes.textCodec });
      return {
        calls: {
          put: (wait, text) => queue.put(text, wait),
          ...(id === "a" && { take: (wait) => queue.take(wait), poll: (wait) => queue.poll(wait) }),
        },
      };
    },
    async verify(calls, { zk }) {
      const found = [
        ...valuesOf(callsOf(calls, "take poll", "resolved")),
        ...Object.values(await treeOf(zk, PATH)),
      ];
      expectItems(calls, found);
      expect(found).toEqual([...new Set(found)]);
    },
  },
  LockingQueue: {
    create({ recipes, zk }) {
      const queue = new recipes.LockingQueue(zk, PATH, { codec: recipes.textCodec });
      const items: TakenItem<string>[] = [];
      return {
        calls: {
          put: (wait, text) => queue.put(text, wait),
          take: async (wait) => items.unshift(await queue.take(wait)),
          async consume(wait) {
            const [item] = items;
            const mayBeGone = await item?.consume(wait).catch(({ outcome }) => outcome === "unknown");
            return mayBeGone ? item!.value : undefined;
          },
          release: () => items[0]?.release(),
        },
        release: () => Promise.all(items.map((item) => item.release())),
      };
    },
    verify: async (calls, { zk }) =>
      expectItems(calls, [
        ...valuesOf(callsOf(calls, "consume", "resolved")),
        ...Object.values(await treeOf(zk, PATH)),
      ]),
  },
  WorkerQueue: {
    create({ recipes, zk, sleep }) {
      const queue = new recipes.WorkerQueue(zk, PATH, { codec: recipes.textCodec });
      const workers: QueueWorker<string>[] = [];
      return {
        calls: {
          put: (wait, text) => queue.put(text, wait),
          work() {
            const handled: string[] = [];
            workers.unshift(queue.work((job) => sleep(5).then(() => handled.push(job))));
            return handled;
          },
          stop: (wait) => workers[0]?.stop(wait),
          drained: (wait) => queue.drained(wait),
        },
        release: () => Promise.all(workers.map((worker) => worker.stop())),
      };
    },
    verify: async (calls, { zk }) =>
      expectItems(calls, [
        ...valuesOf(callsOf(calls, "work", "resolved")),
        ...Object.values(await treeOf(zk, PATH)),
      ]),
  },
  TwoPhaseCommit: {
    rejections: ["NONODE", "NODEEXISTS"],
    create({ recipes, zk, id }) {
      const transaction = new recipes.TwoPhaseCommit(zk, `${PATH}/1`);
      return {
        calls: {
          begin: (wait) => transaction.begin(["a", "b"], "", wait),
          vote: (wait) => transaction.vote(id, "commit", wait),
          decide: (wait) => transaction.decide(wait),
          outcome: (wait) => transaction.outcome(wait),
        },
      };
    },
    verify: (calls) => expect(new Set(valuesOf(calls)).size).toBeLessThanOrEqual(1),
  },
};
