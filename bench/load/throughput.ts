import { churn, sumOfVersions } from "./bench-tree.ts";
import { Interval, wait } from "./interval.ts";
import type { LoadResult, ThroughputJob } from "./jobs.ts";
import { LatencyHistogram } from "./latency-histogram.ts";
import { LoadConnection, type LoadCounters, PACER_MS, type RequestSchedule } from "./load-connection.ts";
import { planTemplates } from "./plans.ts";

/** Resolves when `count` calls of `one` have been made; rejects with the first `fail`. */
class Gathering {
  readonly done: Promise<void>;
  #left: number;
  #resolve: () => void = () => {};
  #reject: (error: Error) => void = () => {};

  constructor(count: number) {
    this.#left = count;
    this.done = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.done.catch(() => {}); // It is awaited later, unless another one fails first.
  }

  one(): void {
    if (--this.#left === 0) this.#resolve();
  }

  fail(error: Error): void {
    this.#reject(error);
  }
}

/** Runs a plan on all connections, measures the steady state, and then verifies that the server did the work. */
export async function runThroughput(
  job: ThroughputJob,
  measured = (): Promise<void> => wait(job.measureMs),
): Promise<LoadResult> {
  const before = job.isUnverified ? undefined : await stateOf(job);
  const counters: LoadCounters = { replies: 0, sets: 0, histogram: undefined };
  const histogram = new LatencyHistogram();
  const opened = new Gathering(job.connections);
  const drained = new Gathering(job.connections);
  const failed = new Gathering(1);
  const listener = {
    opened: () => opened.one(),
    drained: () => drained.one(),
    failed: (error: Error) => failed.fail(error),
  };
  const connections: LoadConnection[] = [];
  for (let i = 0; i < job.connections; i++) {
    const templates = planTemplates(job.plan, i);
    const unit = job.plan === "createDelete" ? 2 : 1;
    const port = job.ports[i % job.ports.length]!;
    connections.push(
      new LoadConnection(port, templates, job.depth, counters, listener, unit, paceOf(job, i)),
    );
  }
  const orFailure = <T>(promise: Promise<T>): Promise<T> =>
    Promise.race([promise, failed.done as Promise<never>]);
  let pacer: NodeJS.Timeout | undefined;
  try {
    await orFailure(opened.done);
    for (const connection of connections) connection.start();
    if (job.rate !== undefined) {
      pacer = setInterval(() => {
        for (const connection of connections) connection.sendDue();
      }, PACER_MS);
    }
    await orFailure(wait(job.warmupMs));
    const interval = new Interval(job.serverPids);
    counters.histogram = histogram;
    await orFailure(measured());
    // Paced requests that are still in flight count too, or a stall at the very end would be missed.
    for (const connection of connections) connection.stop();
    if (job.rate !== undefined) await orFailure(drained.done);
    const result = interval.end(histogram.count, histogram);
    await orFailure(drained.done);
    if (before !== undefined) await verify(job, counters, before);
    return result;
  } finally {
    clearInterval(pacer);
    for (const connection of connections) connection.leave();
  }
}

/** Stagger the connections, so that the offered load is even. */
function paceOf({ rate, connections }: ThroughputJob, index: number): RequestSchedule | undefined {
  if (rate === undefined) return undefined;
  return { everyMs: (1000 * connections) / rate, offsetMs: (1000 * index) / rate };
}

/** Resolves when the measurement has begun, with the function that ends it. */
export function beginThroughput(job: ThroughputJob): Promise<() => Promise<LoadResult>> {
  return new Promise((resolve, reject) => {
    const ended = new Gathering(1);
    const result = runThroughput(job, () => {
      resolve(() => {
        ended.one();
        return result;
      });
      return ended.done;
    });
    result.catch(reject);
  });
}

async function stateOf(job: ThroughputJob): Promise<{ sets: number; changes: number }> {
  const { changes } = await churn(job.ports[0]!);
  return { sets: await sumOfVersions(job.ports[0]!), changes };
}

/** The znodes must reflect exactly the acknowledged writes. */
async function verify(
  job: ThroughputJob,
  counters: LoadCounters,
  before: { sets: number; changes: number },
): Promise<void> {
  const sets = (await sumOfVersions(job.ports[0]!)) - before.sets;
  if (sets !== counters.sets) {
    throw new Error(`${counters.sets} setData were answered, but the versions grew by ${sets}`);
  }
  if (job.plan !== "createDelete") return;
  const { changes, left } = await churn(job.ports[0]!);
  if (changes - before.changes !== counters.replies) {
    throw new Error(
      `${counters.replies} creates and deletes were answered, but cversion grew by ${changes - before.changes}`,
    );
  }
  if (left > job.connections)
    throw new Error(`${left} znodes are left where at most ${job.connections} may be`);
}
