// A worker that is far from its server has to claim jobs together, or round trips would limit its rate.
import { expect, it } from "vitest";
import { z } from "zod";
import type { Job, WorkOptions } from "../../../../src/recipes/index.ts";
import { runScript } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import { CREATE, offline, type Process, scenario, UPDATE } from "../../../support/recipes/scenario.ts";

const P = "/jobs";
const ROUND_TRIP_MS = 30;
const SLOTS = 32;

interface Load {
  readonly workers: number;
  /** Jobs take 500 ms on average, and differ from that by up to this. */
  readonly spreadMs: number;
  readonly hasSchema: boolean;
}

async function run({ workers, spreadMs, hasSchema }: Load) {
  const server = new TappedServer(ROUND_TRIP_MS / 2);
  const producer = server.connect("producer");
  const actors = Array.from({ length: workers }, (_, at) => server.connect(`w${at}`));
  const jobs = Array.from({ length: 500 * workers }, (_, at) => at);
  const started = actors.map((): number[] => []);
  const script = async () => {
    const queue = new producer.recipes.WorkerQueue<number>(producer.zk, P);
    await Promise.all(jobs.map((job) => queue.put(job)));
    const startMs = producer.nowMs;
    let runningMax = 0;
    for (const [at, { recipes, zk, rng, sleep }] of actors.entries()) {
      let running = 0;
      const handler = async (job: number): Promise<void> => {
        started[at]!.push(job);
        runningMax = Math.max(runningMax, ++running);
        await sleep(500 - spreadMs + rng.below(2 * spreadMs + 1));
        running--;
      };
      const schema = hasSchema ? z.number() : undefined;
      new recipes.WorkerQueue<number>(zk, P, { schema }).work(handler, { concurrency: SLOTS });
    }
    await queue.drained();
    return { runningMax, rate: (1000 * jobs.length) / (producer.nowMs - startMs) };
  };
  const { runningMax, rate } = await runScript(server.clock, 400_000, script());
  const sorted = (all: number[]) => all.toSorted((one, other) => one - other);
  expect([sorted(started.flat()), runningMax]).toEqual([jobs, SLOTS]);
  expect(actors.flatMap(({ reports }) => reports)).toEqual([]);
  if (workers === 1) expect(started[0]).toEqual(jobs);
  const requests = actors.reduce((sum, { route }) => sum + route.requests, 0) / jobs.length;
  return { rate, requests };
}

it.each([
  { workers: 1, spreadMs: 0, hasSchema: false, rateMin: 50 },
  { workers: 1, spreadMs: 250, hasSchema: true, rateMin: 45 },
  { workers: 4, spreadMs: 250, hasSchema: true, rateMin: 120 },
])(
  "$workers workers handle $rateMin jobs a second (spread $spreadMs ms, schema $hasSchema)",
  async (load) => {
    const { rate, requests } = await run(load);
    expect(rate).toBeGreaterThanOrEqual(load.rateMin);
    expect(requests).toBeLessThanOrEqual(10);
  },
);

// The removal of a batch, the claims of the next and the reads of the one after that share a round trip.
it.each([
  { workers: 1, delayMs: 0, roundTripsMax: 70 },
  { workers: 1, delayMs: 1, roundTripsMax: 70 },
  { workers: 4, delayMs: 0, roundTripsMax: 80 },
  { workers: 4, delayMs: 1, roundTripsMax: 80 },
])(
  "$workers workers with 16 slots start 800 short jobs in $roundTripsMax round trips (delay $delayMs)",
  async ({ workers, delayMs, roundTripsMax }) => {
    const server = new TappedServer(10);
    const producer = server.connect("producer");
    const actors = Array.from({ length: workers }, (_, at) => server.connect(`w${at}`));
    const jobs = Array.from({ length: 800 }, (_, job) => job);
    const started: number[] = [];
    let creates = 0;
    for (const { route } of actors)
      route.onRequest = (frame) => void (creates += Number(CREATE.includes(frame.readInt32BE(4))));
    const script = async () => {
      const queue = new producer.recipes.WorkerQueue<number>(producer.zk, P);
      await Promise.all(jobs.map((job) => queue.put(job, { delayMs })));
      const startMs = producer.nowMs;
      await new Promise<void>((resolve) => {
        const handler = (job: number) => started.push(job) === jobs.length && resolve();
        for (const { recipes, zk } of actors)
          new recipes.WorkerQueue<number>(zk, P).work(handler, { concurrency: 16 });
      });
      // Only the parent of the locks is created outside a claim.
      if (delayMs === 0) expect(creates).toBeLessThanOrEqual(2 * workers);
      return (producer.nowMs - startMs) / 20;
    };
    expect(await runScript(server.clock, 400_000, script())).toBeLessThanOrEqual(roundTripsMax);
    expect(workers === 1 ? started : started.toSorted((one, other) => one - other)).toEqual(jobs);
  },
);

interface Shape {
  readonly workers: number;
  /** The time of a job, from a random number below 4 and the number of its worker. */
  readonly msOf: (random: number, worker: number) => number;
  readonly failsEvery?: number;
}

const SHAPES: Record<string, Shape> = {
  "one worker": { workers: 1, msOf: () => 0 },
  "four workers": { workers: 4, msOf: () => 0 },
  "jobs of mixed length": { workers: 4, msOf: (random) => [0, 5, 50, 300][random]! },
  "workers of unequal speed": { workers: 4, msOf: (_, worker) => [500, 100, 20, 0][worker]! },
  "a fifth of the jobs failing": { workers: 4, msOf: () => 0, failsEvery: 5 },
};

// The round trips are those that pass for each job of a slot, and the copies count a job's data in both directions.
it.each([
  { shape: "one worker", roundTripsMax: 1.4, copiesMax: 2.7 },
  { shape: "four workers", roundTripsMax: 4.8, copiesMax: 4.5 },
  { shape: "jobs of mixed length", roundTripsMax: 13.3, copiesMax: 6.5 },
  { shape: "workers of unequal speed", roundTripsMax: 7, copiesMax: 5 },
  { shape: "a fifth of the jobs failing", roundTripsMax: 7.9, copiesMax: 8.5 },
])("$shape: a job takes at most $roundTripsMax round trips, and keeps its turn", async (limits) => {
  const { workers, msOf, failsEvery } = SHAPES[limits.shape]!;
  const [count, concurrency, padding] = [1500, 16, "x".repeat(2000)];
  const server = new TappedServer(10);
  const producer = server.connect("producer");
  const actors = Array.from({ length: workers }, (_, at) => server.connect(`w${at}`));
  const jobs = Array.from({ length: count }, (_, job) => job);
  const started: number[] = [];
  let [bytes, succeeded] = [0, 0];
  for (const { route } of actors) route.onRequest = (frame) => void (bytes += frame.length);
  const script = async () => {
    const queue = new producer.recipes.WorkerQueue(producer.zk, P);
    await Promise.all(jobs.map((job) => queue.put({ job, padding })));
    const startMs = producer.nowMs;
    await new Promise<void>((resolve) => {
      for (const [at, { recipes, zk, rng, sleep }] of actors.entries()) {
        const handler = async ({ job }: { job: number }, { attempt }: Job): Promise<void> => {
          if (attempt === 1) started.push(job);
          const ms = msOf(rng.below(4), at);
          if (ms > 0) await sleep(ms);
          if (attempt === 1 && failsEvery !== undefined && job % failsEvery === 0) throw new Error("failed");
          if (++succeeded === count) resolve();
        };
        new recipes.WorkerQueue<{ job: number }>(zk, P)
          .work(handler, { concurrency, backoff: { initialMs: 100 } })
          .on(() => {});
      }
    });
    return (producer.nowMs - startMs) / 20 / (count / concurrency / workers);
  };
  expect(await runScript(server.clock, 400_000, script())).toBeLessThanOrEqual(limits.roundTripsMax);
  for (const { route } of actors) bytes += route.replyBytes;
  expect(bytes / count / padding.length).toBeLessThanOrEqual(limits.copiesMax);
  expect(started).toEqual(jobs);
});

it("a keyed put takes two round trips", async () => {
  const server = new TappedServer(10);
  const producer = server.connect("producer");
  const script = async () => {
    const queue = new producer.recipes.WorkerQueue(producer.zk, P);
    await queue.put(0, { key: "the first creates the queue" });
    const startMs = producer.nowMs;
    await Promise.all(Array.from({ length: 16 }, (_, job) => queue.put(job, { key: `key ${job}` })));
    return (producer.nowMs - startMs) / 20;
  };
  expect(await runScript(server.clock, 400_000, script())).toBeCloseTo(2, 1);
});

/** Adds jobs of 500 ms to a queue whose workers are idle. */
async function feed(workers: number, concurrency: number, jobs: number, intervalMs: number) {
  const server = new TappedServer(ROUND_TRIP_MS / 2);
  const producer = server.connect("producer");
  const actors = Array.from({ length: workers }, (_, at) => server.connect(`w${at}`));
  const counts = actors.map(() => 0);
  const script = async () => {
    for (const part of ["entries", "taken"]) await producer.zk.ensurePath(`${P}/${part}`);
    for (const [at, { recipes, zk, sleep }] of actors.entries())
      new recipes.WorkerQueue(zk, P).work(() => ++counts[at]! && sleep(500), { concurrency });
    await producer.sleep(5000);
    const queue = new producer.recipes.WorkerQueue<number>(producer.zk, P);
    const startMs = producer.nowMs;
    await Promise.all(
      Array.from({ length: jobs }, (_, job) => producer.sleep(job * intervalMs).then(() => queue.put(job))),
    );
    await queue.drained();
    return { counts, rate: (1000 * jobs) / (producer.nowMs - startMs) };
  };
  return runScript(server.clock, 400_000, script());
}

it("a burst spreads over idle workers, although one has slots for all of it", async () => {
  expect(Math.max(...(await feed(4, 16, 16, 0)).counts)).toBeLessThanOrEqual(12);
});

it.each([
  { intervalMs: 0, rateMin: 48 },
  { intervalMs: 25, rateMin: 37 },
])("an idle worker reaches $rateMin jobs a second if they arrive every $intervalMs ms", async (load) => {
  expect((await feed(1, SLOTS, 500, load.intervalMs)).rate).toBeGreaterThanOrEqual(load.rateMin);
});

/** Puts the jobs 0 to 19, and starts a worker that can lock half of them together. */
async function backlog(a: Process, b: Process) {
  const queue = new b.recipes.WorkerQueue<number>(b.zk, P);
  const ids = await Promise.all(Array.from({ length: 20 }, (_, job) => queue.put(job)));
  const started: number[] = [];
  const work = (options: WorkOptions<number> = {}) =>
    new a.recipes.WorkerQueue<number>(a.zk, P).work(
      async (job) => {
        started.push(job);
        await a.sleep(500);
      },
      { concurrency: 10, ...options },
    );
  const locks = async () => (await b.zk.children(`${P}/taken`)).children;
  return { queue, ids, started, work, locks };
}

scenario("a batch ends before a delayed job that precedes its later entries", async (a, b) => {
  const { queue, started, work } = await backlog(a, b);
  await queue.put(-2, { priority: 1 });
  await queue.put(-1, { priority: 2, delayMs: 1 });
  await a.sleep(10);
  work();
  await queue.drained();
  expect(started).toEqual(Array.from({ length: 22 }, (_, at) => at - 2));
});

scenario("a worker that stops during its claims leaves no lock", async (a, b) => {
  const { work, locks } = await backlog(a, b);
  await b.zk.create(`${P}/taken`);
  for (let ms = 0; ms < 8; ms++) {
    const worker = work();
    await a.sleep(ms);
    await worker.stop();
    await a.sleep(100);
    expect(await locks()).toEqual([]);
  }
});

scenario("a job that cannot be claimed does not hold back the earlier jobs of its batch", async (a, b) => {
  const { ids, started, work } = await backlog(a, b);
  const get = a.zk.get.bind(a.zk);
  a.zk.get = (path, options) =>
    path.endsWith(ids[3]!) ? Promise.reject(new Error("cannot be read")) : get(path, options);
  const worker = work();
  await a.sleep(10_000);
  await worker.stop();
  expect(started).toEqual([0, 1, 2]);
});

for (const fault of ["loseRequest", "loseReply"] as const)
  scenario(`a batch runs each job once and in order after the fault ${fault}`, async (a, b) => {
    const { queue, started, work, locks } = await backlog(a, b);
    await b.zk.create(`${P}/taken`);
    let claims = 0;
    a.route.onRequest = (frame) =>
      UPDATE.includes(frame.readInt32BE(4)) && ++claims === 5 ? fault : undefined;
    work();
    await queue.drained();
    expect([started, await locks()]).toEqual([Array.from({ length: 20 }, (_, job) => job), []]);
  });

scenario('with "grace", jobs and locked items outlast a short connection loss', async (a, b) => {
  await backlog(a, b);
  const items = new a.recipes.LockingQueue(a.zk, "/items", { onSuspended: "grace" });
  await items.put("item");
  const item = await items.take();
  const name = await a.recipes.uniqueName(a.zk, "/names", "", { onSuspended: "grace" });
  const signals = [item.signal, name.signal];
  new a.recipes.WorkerQueue<number>(a.zk, P).work((_, { signal }) => signals.push(signal) && a.sleep(5000), {
    onSuspended: "grace",
  });
  await a.sleep(100);
  await offline(a, 100);
  await a.sleep(2000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, false, false]);
});
