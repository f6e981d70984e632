// The wall clock is a year ahead or in 2000 for a while. After its correction, each recipe must work as usual.
import { describe, expect, test, vi } from "vitest";
import { Lease, MultiLease } from "../../../src/recipes/locks/lease.ts";
import { WorkerQueue } from "../../../src/recipes/queues/worker-queue.ts";
import { ScheduledJob } from "../../../src/recipes/scheduling/scheduled-job.ts";
import { advance, instantServer, START_MS } from "../../support/recipes/instant-server.ts";
import { WRONG_CLOCKS, YEAR_MS } from "../../support/wrong-clocks.ts";

const MINUTE_MS = 60_000;

/** Steps the clock of the server and of all clients. Timers and the monotonic clock do not move. */
const step = (byMs: number): void => void vi.setSystemTime(Date.now() + byMs);

describe.each(WRONG_CLOCKS)("after the clock was %s", (_name, offsetFrom) => {
  const offsetMs = offsetFrom(START_MS);

  test.each([1, 100])(
    "a scheduled job runs each due time, also after %i runs by that clock",
    async (count) => {
      const { zk } = await instantServer();
      const job = new ScheduledJob(zk, "/job", { onError() {} });
      const runs = async (times: number): Promise<number> => {
        let started = 0;
        for (let at = 0; at < times; at++) {
          step(MINUTE_MS);
          await job.run(Date.now(), () => started++);
        }
        return started;
      };
      expect(await runs(70)).toBe(70);
      step(offsetMs);
      await runs(count);
      step(-offsetMs);
      expect(await runs(100)).toBe(100);
      expect(await job.run(Date.now(), () => {})).toEqual({ hasRun: false, reason: "claimed" });
      expect(await job.run(Date.now() - 1, () => {})).toEqual({ hasRun: false, reason: "superseded" });
    },
  );

  test("a worker runs a delayed job at its time", async () => {
    const { zk, other } = await instantServer();
    const handled: unknown[] = [];
    const queue = new WorkerQueue(other, "/jobs");
    await queue.put("earlier", { delayMs: 20_000 });
    step(offsetMs);
    const worker = new WorkerQueue(zk, "/jobs").work(() => void handled.push(performance.now()));
    await advance(1000);
    step(-offsetMs);
    await advance(18_999);
    // A clock that is ahead has made the job due early.
    expect(handled.length).toBe(offsetMs > 0 ? 1 : 0);
    await advance(1);
    expect(handled.length).toBe(1);
    await queue.put("later", { delayMs: 25_000 });
    await advance(24_999);
    expect(handled.length).toBe(1);
    await advance(1);
    expect(handled.length).toBe(2);
    await worker.stop();
  });

  test.each(["Lease", "MultiLease"])(
    "another holder obtains a %s once its duration has passed",
    async (kind) => {
      const { zk, other } = await instantServer();
      const obtain = (client: typeof zk, holder: string) => {
        const options = { holder, durationMs: 10_000 };
        return kind === "Lease"
          ? new Lease(client, "/lease", options).obtain()
          : new MultiLease(client, "/lease", { ...options, count: 1 }).obtain();
      };
      step(offsetMs);
      expect(await obtain(zk, "a")).toBeDefined();
      step(-offsetMs);
      if (offsetMs > 0) {
        expect(await obtain(other, "b")).toBeUndefined();
        await advance(9999);
        expect(await obtain(other, "b")).toBeUndefined();
        await advance(1001);
      }
      expect(await obtain(other, "b")).toBeDefined();
      expect(await obtain(zk, "a")).toBeUndefined();
    },
  );
});

test("a lease ends after its duration if only its holder's clock was ahead", async () => {
  const { zk, other } = await instantServer();
  const mine = new Lease(zk, "/lease", { holder: "a", durationMs: 20_000 });
  const get = zk.get.bind(zk);
  // The server stamps the lock before this read, and so by the right clock.
  vi.spyOn(zk, "get").mockImplementationOnce((...args) => get(...args).finally(() => step(YEAR_MS)));
  const create = zk.create.bind(zk);
  vi.spyOn(zk, "create").mockImplementation((path, options) => {
    if (path.endsWith("lease_holder")) step(-YEAR_MS);
    return create(path, options);
  });
  expect(await mine.obtain()).toBe(START_MS + YEAR_MS + 20_000);
  expect((await other.exists("/lease/lease_holder"))?.mtime).toBe(START_MS);
  const theirs = new Lease(other, "/lease", { holder: "b", durationMs: 1000 });
  expect(await theirs.obtain()).toBeUndefined();
  await advance(20_000);
  expect(await theirs.obtain()).toBeUndefined();
  await advance(1000);
  expect(await theirs.obtain()).toBeDefined();
});

test("a participant whose clock is in the past cannot take a lease that is renewed", async () => {
  const { zk, other } = await instantServer();
  const onWarning = vi.fn();
  const holder = new Lease(zk, "/lease", { holder: "a", durationMs: 10_000, onWarning });
  const slow = new Lease(other, "/lease", {
    holder: "b",
    durationMs: 1000,
    wallClock: () => Date.now() - YEAR_MS,
  });
  const third = new Lease(other, "/lease", { holder: "c", durationMs: 1000 });
  for (let round = 0; round < 5; round++) {
    expect(await holder.obtain()).toBeDefined();
    for (let second = 0; second < 9; second++) {
      expect([await slow.obtain(), await third.obtain()]).toEqual([undefined, undefined]);
      await advance(1000);
    }
  }
  expect(onWarning).not.toHaveBeenCalled();
});

test("a worker that waits for a distant job sends no request to check its clock", async () => {
  const { zk } = await instantServer();
  const queue = new WorkerQueue(zk, "/jobs");
  await queue.put("distant", { delayMs: YEAR_MS });
  const worker = queue.work(() => {});
  await advance(1000);
  const calls = (["get", "exists", "children", "multi"] as const).map((method) => vi.spyOn(zk, method));
  await advance(MINUTE_MS);
  expect(calls.flatMap(({ mock }) => mock.calls as unknown[])).toEqual([]);
  await worker.stop();
});
