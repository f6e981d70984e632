// The queues, and BullMQ as their peer. Each worker has a concurrency of 16, and a job does nothing.

import { createRequire } from "node:module";
import { join } from "node:path";
import { forEachIndex } from "../../../test/support/for-each-index.ts";
import { countdown, inSeries, range, type Scenario } from "../scenario.ts";

const CONCURRENCY = 16;

function jobs(workers: number, delayMs?: number): Scenario {
  return async ({ library: { WorkerQueue }, open, openNear, size }) => {
    const queue = new WorkerQueue(await openNear(), "/jobs");
    await forEachIndex(size, 64, (at) => queue.put({ at }, delayMs === undefined ? {} : { delayMs }));
    const [clients, handled] = [await Promise.all(range(workers).map(open)), countdown(size)];
    return () => {
      for (const zk of clients) new WorkerQueue(zk, "/jobs").work(handled.tick, { concurrency: CONCURRENCY });
      return handled.done;
    };
  };
}

function bullMq({ packages }: { readonly packages?: string | undefined }) {
  const { Queue, Worker } = createRequire(join(packages!, "package.json"))("bullmq");
  const at = (address: string) => ({
    connection: { host: "127.0.0.1", port: Number(address.split(":")[1]) },
  });
  return {
    queue: (address: string) => new Queue("jobs", at(address)),
    worker: (address: string, handle: () => void) =>
      new Worker("jobs", async () => handle(), { ...at(address), concurrency: CONCURRENCY, autorun: false }),
  };
}

function bullJobs(workers: number, delay?: number): Scenario {
  return async (context) => {
    const { near, far, size } = context;
    const [{ queue, worker }, handled] = [bullMq(context), countdown(size)];
    await queue(near).addBulk(
      range(size).map((at) => ({ name: "job", data: { at }, opts: { delay, removeOnComplete: true } })),
    );
    const all = range(workers).map(() => worker(far, handled.tick));
    await Promise.all(all.map((each) => each.waitUntilReady()));
    return () => Promise.race([handled.done, ...all.map((each) => each.run())]);
  };
}

export const QUEUE_SCENARIOS = {
  jobs: jobs(1),
  delayedJobs: jobs(1, 1),
  sharedJobs: jobs(4),
  sharedDelayedJobs: jobs(4, 1),
  bullJobs: bullJobs(1),
  bullDelayedJobs: bullJobs(1, 1),
  bullSharedJobs: bullJobs(4),
  bullSharedDelayedJobs: bullJobs(4, 1),
  async keyedPuts({ library, open, size }) {
    const queue = new library.WorkerQueue(await open(), "/jobs");
    return () => forEachIndex(size, CONCURRENCY, (at) => queue.put({ at }, { key: `key-${at}` }));
  },
  async bullKeyedPuts(context) {
    const queue = bullMq(context).queue(context.far);
    await queue.waitUntilReady();
    return () =>
      forEachIndex(context.size, CONCURRENCY, (at) => queue.add("job", { at }, { jobId: `key-${at}` }));
  },
  async queue({ library, open, openNear, size }) {
    const producer = new library.Queue(await openNear(), "/items");
    await forEachIndex(size, 64, (at) => producer.put(String(at)));
    const queue = new library.Queue(await open(), "/items");
    return () => inSeries(size, () => queue.take());
  },
} satisfies Record<string, Scenario>;
