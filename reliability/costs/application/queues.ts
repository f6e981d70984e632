import assert from "node:assert/strict";
import { type Feature, valueFor } from "./feature.ts";

const JOBS_PER_ROUND = 3;
const SCHEDULE_MS = 10_000;

/** The features that pass on jobs and run them on a schedule. */
export const QUEUE_FEATURES: readonly Feature[] = [
  {
    name: "queues",
    uses: ["Queue", "PriorityQueue", "LockingQueue"],
    async start({ recipes: { Queue, PriorityQueue, LockingQueue }, zk }) {
      const plain = new Queue(zk, "/queues/plain");
      const urgent = new PriorityQueue(zk, "/queues/urgent");
      const locking = new LockingQueue(zk, "/queues/locking");
      return async (round) => {
        const value = valueFor(round);
        await Promise.all([plain.put(value), urgent.put(value, round % 3), locking.put(value)]);
        const [, , item] = await Promise.all([plain.take(), urgent.take(), locking.take()]);
        assert(await item.consume());
      };
    },
  },
  {
    name: "jobs",
    uses: ["WorkerQueue"],
    async start({ recipes: { WorkerQueue }, zk, resources }) {
      const queue = new WorkerQueue<{ text: string; failures: number }>(zk, "/queues/jobs");
      const backoff = { initialMs: 100, maxMs: 100 };
      const worker = queue.work(({ failures }, { attempt }) => assert(attempt > failures), { backoff });
      // A worker without a listener warns of each failed attempt.
      resources.use(worker).on(({ type }) => assert(type !== "dead"));
      return async (round) => {
        for (let job = 0; job < JOBS_PER_ROUND; job++) {
          const number = round * JOBS_PER_ROUND + job;
          const options = number % 7 === 0 ? { delayMs: 200 } : {};
          await queue.put({ text: valueFor(number), failures: number % 5 === 0 ? 1 : 0 }, options);
        }
        await queue.drained();
      };
    },
  },
  {
    name: "keyed jobs",
    uses: ["WorkerQueue", "WorkerQueue.cancel", "WorkerQueue.pause"],
    async start({ recipes: { WorkerQueue }, zk, id, resources }) {
      const queue = new WorkerQueue<string>(zk, "/queues/keyed");
      resources.use(queue.work(() => {}));
      return async (round) => {
        // The records of these keys expire before the last phase ends, so any that are left count as znodes.
        const put = () => queue.put(valueFor(round), { key: `${id}-${round}`, keepKeyMs: 60_000 });
        assert.equal(await put(), await put());
        await queue.pause({ identifier: id });
        await queue.cancel(await queue.put("withdrawn"));
        await queue.resume();
        await queue.drained();
      };
    },
  },
  {
    name: "rescheduled jobs",
    uses: ["WorkerQueue", "WorkerQueue.find", "WorkerQueue.jobs"],
    async start({ recipes: { WorkerQueue }, zk, id, resources }) {
      const queue = new WorkerQueue<string>(zk, "/queues/rescheduled");
      resources.use(queue.work(() => {}));
      return async (round) => {
        const keyed = { key: `${id}-${round}`, keepKeyMs: 60_000 };
        const replaces = await queue.put(valueFor(round), { ...keyed, delayMs: 3_600_000 });
        assert.equal((await queue.find({ key: keyed.key }))?.state, "delayed");
        assert((await queue.jobs({ state: "delayed" })).jobs.length > 0);
        await queue.put(valueFor(round), { ...keyed, replaces });
        await queue.drained();
      };
    },
  },
  {
    name: "schedules",
    uses: ["ScheduledJob", "CronCoordinator"],
    async start({ recipes: { ScheduledJob, CronCoordinator }, zk, id: identifier, resources }) {
      const job = resources.use(new ScheduledJob(zk, "/schedules/invoices", { identifier }));
      const cron = resources.use(new CronCoordinator(zk, "/schedules/cron", { identifier }));
      const task = cron.task(() => {});
      return async () => {
        const date = new Date(Date.now() - (Date.now() % SCHEDULE_MS));
        await Promise.all([job.run(date, () => {}), task({ date, task: { id: "1", name: "digest" } })]);
        assert(await job.lastRun());
      };
    },
  },
];
