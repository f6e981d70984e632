import { setTimeout as sleep } from "node:timers/promises";
import { type Hold, Lock, PartitionWorker, ScheduledJob, WorkerQueue } from "../../../src/recipes/index.ts";
import { expectSoon, type FeatureCheck, repeat, type Site } from "./feature-check.ts";

const PARTITIONS = ["a", "b", "c", "d"];
const DUE_EVERY_MS = 2000;
const DELAY_MS = 3000;

/** Two machines share a queue with delayed jobs, a scheduled job, partitions and a lock. */
export async function checkRecipes({ apps, signal }: Site): Promise<FeatureCheck> {
  const findings = new Set<string>();
  const onError = (): void => undefined;
  /** The due times of the jobs that were stored and have not run. */
  const waiting = new Set<string>();
  const finished = new Set<string>();
  const started = new Set<number>();
  const held = new Set<string>();
  const tokens = new Map<string, number>();
  let lockRuns = 0;

  const holding = async (name: string, hold: Hold, ms: number) => {
    if (held.has(name)) findings.add(`${name} has two holders`);
    if (hold.fencingToken <= (tokens.get(name) ?? -1)) findings.add(`the fencing token of ${name} went back`);
    tokens.set(name, hold.fencingToken);
    held.add(name);
    await sleep(ms, undefined, { signal: hold.signal, ref: false }).catch(onError);
    held.delete(name);
  };

  const queue = new WorkerQueue(apps[0], "/queue");
  repeat(signal, 500, async () => {
    const dueMs = String(Date.now() + DELAY_MS);
    await queue.put(dueMs, { delayMs: DELAY_MS });
    if (!finished.has(dueMs)) waiting.add(dueMs);
  });
  for (const [at, client] of apps.entries()) {
    const identifier = `machine-${at}`;
    new WorkerQueue<string>(client, "/queue", { onError }).work((dueMs) => {
      if (Date.now() < Number(dueMs)) findings.add("a delayed job ran early");
      finished.add(dueMs);
      waiting.delete(dueMs);
    });
    const lock = new Lock(client, "/lock");
    repeat(signal, 0, () => lock.run((hold) => holding("the lock", hold, 300)).then(() => lockRuns++));
    const job = new ScheduledJob(client, "/scheduled", { onError, identifier });
    repeat(signal, 100, async () => {
      const dueMs = Math.ceil(Date.now() / DUE_EVERY_MS) * DUE_EVERY_MS;
      await sleep(dueMs - Date.now());
      await job.run(dueMs, () => {
        if (started.has(dueMs)) findings.add("a scheduled job started twice");
        started.add(dueMs);
      });
    });
    await new PartitionWorker(client, "/partitions", {
      identifier,
      partitions: PARTITIONS,
      onError,
      handler: (partition, hold) => holding(`partition ${partition}`, hold, 3_600_000),
    }).start();
  }
  return {
    async after() {
      const [jobs, runs, starts] = [[...waiting], lockRuns, started.size];
      const stalled = await Promise.all([
        expectSoon("a job was lost", () => !jobs.some((job) => waiting.has(job))),
        expectSoon("nobody gets the lock", () => lockRuns > runs),
        expectSoon("the scheduled job does not run", () => started.size > starts),
        expectSoon("a partition has no owner", () =>
          PARTITIONS.every((name) => held.has(`partition ${name}`)),
        ),
      ]);
      const all = [...findings, ...stalled.flat()];
      findings.clear();
      return all;
    },
  };
}
