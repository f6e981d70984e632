// Counts requests on virtual time, so the results do not depend on the machine.
import { expect, it } from "vitest";
import { abortOf, runScript } from "../../support/recipes/actor.ts";
import { TappedServer } from "../../support/recipes/contract/tapped-server.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

function fleetOf(size: number) {
  const server = new TappedServer();
  const actors = Array.from({ length: size }, (_, at) => server.connect(`w${at}`));
  /** Resolves with the requests of each actor that has sent any, during `action` and the second that follows it. */
  const requestsOf = async (action: () => Promise<unknown>): Promise<number[]> => {
    for (const { route } of actors) route.requests = 0;
    await runScript(
      server.clock,
      600_000,
      action().then(() => actors[0]!.sleep(1000)),
    );
    return actors.map(({ route }) => route.requests).filter((count) => count > 0);
  };
  return { actors, first: actors[0]!, requestsOf };
}

const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

it.each<[number, number]>([
  [10, 100],
  [100, 200],
  [100, 10_000],
  ...inFullTier<[number, number]>([1000, 2000]),
])(
  "among %i workers with %i partitions, a join and a stop cost in proportion to one share",
  async (size, partitionCount) => {
    const { actors, first, requestsOf } = fleetOf(size);
    const partitions = Array.from({ length: partitionCount }, (_, n) => `p${n}`);
    const share = partitionCount / size;
    const stoppedAtMs = new Map<string, number>();
    const pausesMs: number[] = [];
    let lastStartAtMs = 0;
    const workers = actors.map(
      ({ zk, id }) =>
        new first.recipes.PartitionWorker(zk, "/recipe", {
          partitions,
          identifier: id,
          // The renewals of idle holders are no cost of a change.
          onSuspended: "stop",
          async handler(partition, { signal }) {
            pausesMs.push(first.nowMs - stoppedAtMs.get(partition)!);
            lastStartAtMs = first.nowMs;
            await abortOf(signal);
            stoppedAtMs.set(partition, first.nowMs);
          },
        }),
    );
    const startAll = async (): Promise<void> => {
      const starting = workers.slice(0, -1);
      await Promise.all(starting.map((worker) => worker.start()));
      while (starting.some(({ owned }) => owned.length < share)) await first.sleep(1000);
    };
    const start = await requestsOf(startAll);
    expect(sum(start)).toBeLessThan(40 * size + 4 * partitionCount);
    for (const change of [() => workers.at(-1)!.start(), () => workers[5]!.close()]) {
      pausesMs.length = 0;
      const changedAtMs = first.nowMs;
      const requests = await requestsOf(change);
      expect(lastStartAtMs - changedAtMs).toBeLessThan(1000);
      expect(pausesMs).toHaveLength(share);
      expect(Math.max(...pausesMs)).toBeLessThan(1000);
      expect(sum(requests)).toBeLessThan(50 + 14 * share);
      expect(requests.length).toBeLessThanOrEqual(share + 5);
    }
    // The planner's successor reads each assignment once.
    const { owned } = workers[0]!;
    pausesMs.length = 0;
    expect(sum(await requestsOf(() => workers[0]!.close()))).toBeLessThan(50 + 14 * owned.length + size);
    expect(pausesMs).toHaveLength(owned.length);
    expect(Math.max(...pausesMs)).toBeLessThan(1000);
  },
  120_000,
);

it.each([10, 100, ...inFullTier(1000)])(
  "a due time costs each of %i machines at most six requests",
  async (size) => {
    const { actors, first, requestsOf } = fleetOf(size);
    const jobs = actors.map(({ zk }) => new first.recipes.ScheduledJob(zk, "/recipe"));
    let runs = 0;
    const fire = (due: number) => () => Promise.all(jobs.map((job) => job.run(due, () => runs++)));
    await requestsOf(fire(1));
    expect(sum(await requestsOf(fire(2)))).toBeLessThanOrEqual(6 * size);
    expect(runs).toBe(2);
  },
);
