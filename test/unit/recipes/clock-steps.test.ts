// The wall clock is a year ahead or in 2000 for a while. After its correction, each recipe must work as usual.
import { describe, expect, test, vi } from "vitest";
import { SET_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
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
    "a %s has no second holder before the end that was promised",
    async (kind) => {
      const { zk, other } = await instantServer();
      const obtain = async (client: typeof zk, holder: string) => {
        const options = { holder, durationMs: 10_000 };
        return kind === "Lease"
          ? new Lease(client, "/lease", options).obtain()
          : (await new MultiLease(client, "/lease", { ...options, count: 1 }).obtain())?.endMs;
      };
      step(offsetMs);
      const endMs = (await obtain(zk, "a"))!;
      step(-offsetMs);
      for (let round = 0; round < 3; round++) {
        expect((await obtain(other, "b")) === undefined).toBe(Date.now() < endMs);
        await advance(11_000);
      }
    },
  );
});

test("a renewal corrects the end of a lease that was obtained by a clock that was ahead", async () => {
  const { zk, other } = await instantServer();
  const mine = new Lease(zk, "/lease", { holder: "a", durationMs: 10_000 });
  step(YEAR_MS);
  await mine.obtain();
  step(-YEAR_MS);
  expect(await mine.obtain()).toBe(START_MS + 10_000);
  await advance(10_000);
  expect(await new Lease(other, "/lease", { holder: "b", durationMs: 1000 }).obtain()).toBeDefined();
});

test("with correct clocks, a superseded due time writes nothing", async () => {
  const { zk } = await instantServer();
  const job = new ScheduledJob(zk, "/job");
  await job.run(Date.now(), () => {});
  const set = vi.spyOn(zk, SET_IF_UNCHANGED);
  expect(await job.run(Date.now() - 1, () => {})).toEqual({ hasRun: false, reason: "superseded" });
  expect(set).not.toHaveBeenCalled();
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
