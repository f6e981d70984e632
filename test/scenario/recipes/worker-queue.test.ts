import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { z } from "zod";
import { type Client, parseAcl } from "../../../src/client/index.ts";
import { LockingQueue, type QueueWorker, type WorkerEvent, WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { eventually } from "../../support/servers/recipe-world.ts";

const FAST = { backoff: { initialMs: 1, maxMs: 1 } };
let server: TestServer;
let root: Client;
let zk: Client;
let count = 0;

beforeAll(async () => {
  server = await startTestServer();
  root = await server.connect();
});
beforeEach(() => void (zk = root.namespace(`/test-${count++}`)));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});
afterAll(() => server.close());

function eventsOf<T>(worker: QueueWorker<T>): WorkerEvent[] {
  const events: WorkerEvent[] = [];
  worker.on((event) => events.push(event));
  return events;
}

async function roundTrips(): Promise<void> {
  for (let trip = 0; trip < 30; trip++) await zk.exists("/");
}

type Outcome = "interrupted" | "failed" | "unrecorded";

/** Makes one attempt at the only job of a queue. An early release leaves a failure `unrecorded`. */
async function attemptOnce(queue: WorkerQueue<number>, id: string, outcome: Outcome): Promise<void> {
  if (outcome === "unrecorded") return void (await zk.set(`${queue.path}/entries/${id}`, "1"));
  await server.advanceClock(1);
  await new Promise((resolve) => {
    const worker: QueueWorker<number> = queue.work(async () => {
      resolve(worker.stop());
      if (outcome === "failed") throw new Error("failed");
      await zk.delete(`${queue.path}/taken/${id}`);
    }, FAST);
    eventsOf(worker);
  });
}

it.each<[Outcome[], number, number]>([
  [["interrupted", "interrupted"], 5, 1],
  [["failed", "interrupted", "interrupted"], 5, 1],
  [["failed", "interrupted"], 2, 1],
  [["failed", "interrupted"], 5, 3],
  [["failed", "failed"], 5, 3],
  [["unrecorded", "unrecorded"], 5, 3],
  [["unrecorded", "unrecorded", "failed"], 5, 3],
  [["unrecorded", "failed", "unrecorded", "unrecorded"], 5, 3],
])(
  "after the attempts %j of at most %i, %i jobs run at a time",
  async (outcomes, attemptsMax, runningMax) => {
    const queue = new WorkerQueue<number>(zk, "/q");
    const id = await queue.put(1);
    for (const outcome of outcomes) await attemptOnce(queue, id, outcome);
    await queue.put(0, { priority: 0 });
    await queue.put(2);
    await server.advanceClock(1);
    const seen: number[] = [];
    let running = 0;
    const handler = async (): Promise<void> => {
      seen.push(++running);
      await roundTrips();
      running--;
    };
    await using _worker = queue.work(handler, { concurrency: 3, attemptsMax, ...FAST });
    await queue.drained();
    expect(Math.max(...seen)).toBe(runningMax);
  },
);

it.each([0, 1])(
  "an older schema leaves the jobs of a newer one untouched, with a delay of %i ms",
  async (delayMs) => {
    const onError = vi.fn();
    const newer = new WorkerQueue(zk, "/q");
    for (let n = 0; n < 20; n++) await newer.put("new", { delayMs });
    await newer.put(1, { delayMs });
    await using older = new WorkerQueue(zk, "/q", { schema: z.number(), onError }).work(() => {});
    await new Promise((resolve) => older.on(resolve));
    const attempts: number[] = [];
    await using _ = newer.work((_, { attempt }) => attempts.push(attempt));
    await newer.drained();
    expect([attempts, onError.mock.calls.length, await newer.deadLetters()]).toEqual([
      Array(20).fill(1),
      20,
      [],
    ]);
  },
);

it.each([0, 1])(
  "a job that no worker accepts becomes a dead letter in an idle queue (delay %i ms)",
  async (delayMs) => {
    const timers = vi.spyOn(globalThis, "setTimeout");
    const endIdleTime = async (): Promise<void> => {
      await roundTrips();
      timers.mock.calls.findLast(([, ms]) => ms === 300_000)![0]();
      await roundTrips();
    };
    const onError = vi.fn();
    const queue = new WorkerQueue(zk, "/q", { schema: z.number(), onError });
    await queue.put(1);
    const running = await new LockingQueue(zk, "/q").take();
    for (let n = 0; n < 20; n++) await new WorkerQueue(zk, "/q").put("text", { delayMs });
    await using _ = queue.work(() => {});
    await eventually(async () => onError.mock.calls.length === 20);
    await endIdleTime();
    expect(await queue.deadLetters()).toEqual([]);
    timers.mockClear();
    await running.consume();
    await eventually(async () => timers.mock.calls.some(([, ms]) => ms === 300_000));
    await eventually(async () => (await endIdleTime().then(() => queue.size())) === 0);
    expect(await queue.deadLetters()).toHaveLength(20);
  },
);

it("an extra attempt postpones the retries of another queue, but not its new jobs", async () => {
  const [exports, mails] = [new WorkerQueue(zk, "/exports"), new WorkerQueue(zk, "/mails")];
  for (const queue of [exports, mails]) await zk.set(`${queue.path}/entries/${await queue.put(0)}`, "0");
  await mails.put(1);
  await server.advanceClock(1);
  let finish: ((value?: unknown) => void) | undefined;
  await using _exporter = exports.work(() => new Promise((resolve) => (finish = resolve)), {
    attemptsMax: 1,
    ...FAST,
  });
  await eventually(() => finish !== undefined);
  const sent: unknown[] = [];
  await using _sender = mails.work((job) => sent.push(job), FAST);
  await eventually(() => sent.length > 0).finally(finish);
  await mails.drained();
  expect(sent).toEqual([1, 0]);
});

it.each([0, 3, 40])("an urgent job overtakes due delayed jobs, with %i other entries", async (entries) => {
  const queue = new WorkerQueue(zk, "/q");
  for (let n = 0; n < entries; n++) await queue.put("last", { priority: 200 });
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 1000);
  for (let n = 0; n < 12; n++) await queue.put("delayed", { delayMs: 1 });
  clock.mockRestore();
  const started: unknown[] = [];
  await using _ = queue.work((job) => started.push(job) === 9 && queue.put("urgent", { priority: 0 }));
  await queue.drained();
  expect([started.indexOf("urgent"), started.lastIndexOf("delayed")]).toEqual([9, 12]);
});

it("only a handler that succeeds completes its job, whatever it returns, throws or rejects with", async () => {
  const results = [new Error("failed"), undefined, null, false, "", Object.create(null)];
  const jobs = ["return", "throw", "reject"].flatMap((how) => results.map((_, at) => ({ how, at })));
  const queue = new WorkerQueue<(typeof jobs)[number]>(zk, "/q");
  for (const job of jobs) await queue.put(job);
  await using worker = queue.work(
    ({ how, at }) => {
      if (how === "throw") throw results[at];
      return how === "reject" ? Promise.reject(results[at]) : results[at];
    },
    { attemptsMax: 1 },
  );
  eventsOf(worker);
  await queue.drained();
  const dead = (await queue.deadLetters()).map(({ value }) => value);
  expect(new Set(dead)).toEqual(new Set(jobs.filter(({ how }) => how !== "return")));
});

it("a dead letter keeps the causes of its error, even if they form a cycle", async () => {
  const queue = new WorkerQueue(zk, "/q");
  await queue.put(1);
  const refused = new Error("ECONNREFUSED");
  refused.cause = new Error("fetch failed", { cause: new AggregateError([refused, { status: 503 }]) });
  await using worker = queue.work(() => Promise.reject(refused.cause), { attemptsMax: 1 });
  await new Promise((resolve) => worker.on(resolve));
  expect(await queue.deadLetters()).toMatchObject([{ error: 'fetch failed: ECONNREFUSED: {"status":503}' }]);
});

it("a dead letter masks the passwords of URLs and connection strings", async () => {
  const queue = new WorkerQueue(zk, "/q");
  await queue.put(1);
  const text = (secret: string) => `postgres://app:${secret}@db:5432/x Pwd=${secret};a=1 http://db:80/a@b`;
  await using worker = queue.work(
    () => Promise.reject(new Error("failed", { cause: new Error(text("p@ss")) })),
    { attemptsMax: 1 },
  );
  await new Promise((resolve) => worker.on(resolve));
  expect(await queue.deadLetters()).toMatchObject([{ error: `failed: ${text("***")}` }]);
});

it("each job can have its own time limit", async () => {
  const queue = new WorkerQueue<{ limitMs?: number }>(zk, "/q");
  for (const job of [{ limitMs: 1 }, {}, { limitMs: -1 }]) await queue.put(job);
  const worker = queue.work(({ limitMs }) => (limitMs ? new Promise(() => {}) : roundTrips()), {
    timeoutMs: ({ limitMs }) => limitMs,
    attemptsMax: 1,
  });
  const events = eventsOf(worker);
  await queue.drained();
  await worker.stop();
  expect(events).toMatchObject([
    { error: { name: "DeadlineError" } },
    { type: "completed" },
    { error: { name: "MisuseError" } },
  ]);
});

it("an invalid job becomes a dead letter on request, and an unreadable one delays no other", async () => {
  const onError = vi.fn();
  await zk.createAll("/q/entries");
  await zk.create("/q/entries/entry-100-", {
    mode: "persistent-sequential",
    acl: parseAcl("world:anyone:a"),
  });
  await new WorkerQueue(zk, "/q").put("text");
  await using worker = new WorkerQueue(zk, "/q", { schema: z.number(), onError }).work(() => {}, {
    onInvalid: "dead",
  });
  expect(await new Promise((resolve) => worker.on(resolve))).toMatchObject({ type: "dead", attempt: 0 });
  expect(onError.mock.calls).toMatchObject([[{ code: "NOAUTH" }]]);
});

it.each([0, 1])(
  "a job that hangs fails at its time limit, and is retried by its id (delay %i ms)",
  async (delayMs) => {
    const queue = new WorkerQueue(zk, "/q");
    const id = await queue.put(1, { delayMs });
    const signals: AbortSignal[] = [];
    const worker = queue.work((_, { signal }) => new Promise(() => signals.push(signal)), {
      timeoutMs: 1,
      attemptsMax: 2,
      ...FAST,
    });
    const events = eventsOf(worker);
    await queue.drained();
    await worker.stop();
    expect(signals.map(({ reason }) => reason.name)).toEqual(["DeadlineError", "DeadlineError"]);
    expect(events).toMatchObject([
      { type: "failed", id },
      { type: "dead", id },
    ]);
    expect([await queue.retry(id), await queue.retry(id), await queue.size()]).toEqual([true, false, 1]);
  },
);

it("a delayed job starts when it is due, and is hidden from consumers that know no delays", async () => {
  vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout"] });
  const queue = new WorkerQueue(zk, "/q");
  const handled: unknown[] = [];
  await using _ = queue.work((job) => handled.push(job));
  await roundTrips();
  await queue.put("later", { delayMs: 200, priority: 1 });
  await queue.put("sooner", { delayMs: 100 });
  expect([await queue.size(), await new LockingQueue(zk, "/q").size()]).toEqual([2, 0]);
  for (const [ms, expected] of [
    [99, []],
    [1, ["sooner"]],
    [100, ["sooner", "later"]],
  ] as const) {
    vi.advanceTimersByTime(ms);
    await roundTrips();
    expect(handled).toEqual(expected);
  }
});

it("an explicit first delay is not cut to the default of the longest", async () => {
  const timers = vi.spyOn(globalThis, "setTimeout");
  const queue = new WorkerQueue(zk, "/q");
  await queue.put(1);
  await using _ = queue.work(() => Promise.reject(new Error("failed")), { backoff: { initialMs: 600_000 } });
  await roundTrips();
  expect(timers.mock.calls.map(([, ms]) => ms)).toContain(600_000);
});

it("a handler that succeeds after its lock was lost is reported", async () => {
  const queue = new WorkerQueue(zk, "/q");
  await queue.put(1);
  const worker = queue.work((_, { id, attempt }) => attempt === 1 && zk.delete(`/q/taken/${id}`), FAST);
  const events = eventsOf(worker);
  await queue.drained();
  await worker.stop();
  expect(events).toMatchObject([{ type: "failed", error: { name: "LostError" } }, { type: "completed" }]);
});

it("stop returns while the server is down", async () => {
  await using own = await startTestServer();
  const client = await own.connect({ sessionTimeoutMs: 60_000 });
  const queue = new WorkerQueue(client, "/q");
  await queue.put(1);
  const worker = queue.work(async () => {
    own.pause();
    await own.dropConnections();
  });
  await client.when("suspended");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const stopped = vi.fn();
  void worker.stop().then(stopped);
  await eventually(async () => (await vi.advanceTimersByTimeAsync(500)) && stopped.mock.calls.length > 0);
  expect(client.state).toBe("suspended");
});
