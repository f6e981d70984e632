import { describe, expect, test, vi } from "vitest";
import { ClosedError } from "../../../../src/client/errors.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { hasRunEarly } from "../../../../src/recipes/scheduling/claims.ts";
import { CronCoordinator } from "../../../../src/recipes/scheduling/cron-coordinator.ts";
import { handicapOf, waitOf } from "../../../../src/recipes/scheduling/failing-machines.ts";
import { MissedRunError } from "../../../../src/recipes/scheduling/missed-run-error.ts";
import type { StartedRun } from "../../../../src/recipes/scheduling/scheduled-job.ts";
import { BEGIN, DROPPED, ScheduledJob } from "../../../../src/recipes/scheduling/scheduled-job.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { textOf } from "../../../../src/recipes/shared/znode-path.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance, instantServer, START_MS } from "../../../support/recipes/instant-server.ts";

const MINUTE = 60_000;
const RECORD = "/j/last-run";
const lastRun = (outcome: string) => ({
  id: "last",
  claims: [[START_MS - MINUTE, START_MS - MINUTE]],
  run: { dueMs: START_MS - MINUTE, identifier: "b", outcome },
});
const claimsAhead = (count: number) =>
  Array.from({ length: count }, (_, at) => START_MS + (at + 1) * MINUTE).map((ms) => [ms, ms] as const);

/** The job as the machine "a" sees it. `missed` has the reports, with times relative to the start. */
async function start(stored?: object) {
  const world = await instantServer();
  if (stored) await world.other.createAll(RECORD, { data: JSON.stringify(stored) });
  const missed: string[] = [];
  const onError = (error: unknown) =>
    missed.push(
      error instanceof MissedRunError
        ? `${error.reason} ${error.dueMs - START_MS} ${error.outcome}`
        : String(error),
    );
  const job = new ScheduledJob(world.zk, "/j", { identifier: "a", onError });
  const begin = async (afterMs: number, isProvisional = false) =>
    (await job[BEGIN](START_MS + afterMs, new Deadline("run"), isProvisional)) as StartedRun;
  const record = async () => JSON.parse(textOf((await world.other.get(RECORD)).data));
  return { ...world, job, missed, begin, record };
}

describe("a machine whose last run has failed", () => {
  test.each([
    [["a"], 0, true, 1500],
    [["a", "b"], 0, false, 750],
    [["b", "a"], 0, false, 1750],
    [["a"], 8500, true, 10_000],
    [["a"], 8501, false, 1500],
  ])("among %j, %i ms ahead (standby: %s), waits for %i ms", async (failing, aheadMs, hasStandby, waitMs) => {
    const { begin } = await start({ ...lastRun("failed"), failing, hasStandby });
    const run = begin(aheadMs);
    await advance(waitMs - 1);
    expect(await hasSettled(run)).toBe(false);
    await advance(1);
    expect(await hasSettled(run)).toBe(true);
    expect((await run).hold.isHeld).toBe(true);
  });

  test.each([
    [1, -500, MINUTE, 2000],
    [1, 0, 1000, 250],
    [0.5, 100, 1000, 225],
  ])(
    "with the handicap %d, %i ms ahead and %i ms left, waits for %i ms",
    (handicap, aheadMs, limitMs, ms) => {
      expect(waitOf(handicap, aheadMs, limitMs)).toEqual({ ms, isTooFarAhead: false });
    },
  );

  test("trusts its own result more than the record", () => {
    expect(
      [["a"], ["b"]].map((failing) => [true, false, undefined].map((own) => handicapOf(failing, "a", own))),
    ).toEqual([
      [1, 0, 0.75],
      [1, 0, 0],
    ]);
  });

  test("leaves one due time to a standby if it is far ahead, and waits only once", async () => {
    const { begin } = await start({ ...lastRun("failed"), failing: ["a"], hasStandby: true });
    expect(await begin(MINUTE)).toBe("early");
    const waiting = begin(2 * MINUTE);
    expect([await hasSettled(waiting), await hasSettled(begin(3 * MINUTE)), await waiting]).toEqual([
      false,
      true,
      "superseded",
    ]);
  });

  test.each([
    [["a"], false, undefined],
    [["a"], true, true],
    [["a", "b"], false, true],
  ])("among %j (has succeeded here: %s) is a standby: %s", async (failing, hasSucceeded, expected) => {
    const { job, other, begin, record } = await start(lastRun("failed"));
    if (hasSucceeded) await job.run(START_MS, () => {});
    await other.set(RECORD, JSON.stringify({ ...lastRun("failed"), failing }));
    expect([await begin(-MINUTE), (await record()).hasStandby]).toEqual(["claimed", expected]);
  });
});

describe("a fast clock", () => {
  test.each([
    [32, 33, 0, false],
    [31, 33, 0, true],
    [32, 31.5, 0, true],
    [32, 33, MINUTE, true],
  ])("with %i claims ahead runs minute %d after %i ms: %s", async (count, minute, idleMs, hasRun) => {
    const { job } = await start({ ...lastRun("succeeded"), claims: claimsAhead(count) });
    await advance(idleMs);
    expect(await job.run(START_MS + minute * MINUTE, () => {})).toEqual(
      hasRun ? { hasRun } : { hasRun, reason: "early" },
    );
  });

  test("is reported when it has claimed a due time, and when a gap has to be closed", async () => {
    const { begin, missed } = await start({ claims: claimsAhead(64) });
    for (const minute of [1, 2, 0]) await begin(minute * MINUTE);
    await advance();
    expect(missed).toEqual([`clock ${2 * MINUTE} unknown`, `clock ${63 * MINUTE} unknown`]);
    expect(hasRunEarly(2 * MINUTE, 0, 2 * MINUTE)).toBe(false);
  });
});

test("the next run reports a lost run and the undone claims, except its own", async () => {
  const { job, begin, missed, record } = await start({ ...lastRun("running"), machine: "b" });
  expect(await job.lastRun()).toMatchObject({ outcome: "lost" });
  for (const afterMs of [1, 2, 2, 3]) (await begin(afterMs, true)).undo();
  await begin(3);
  expect([(await record()).failing, missed]).toEqual([
    ["b"],
    [`lost ${-MINUTE} unknown`, "abandoned 1 not-applied", "abandoned 2 not-applied"],
  ]);
});

test("neither its own release nor a repeated end of its predecessor ends a run", async () => {
  const { job, begin } = await start();
  const first = await begin(0);
  await first.end("succeeded");
  const second = await begin(1);
  await second.hold.release();
  await first.end("failed");
  expect(await job.lastRun()).toMatchObject({ outcome: "running" });
  await second.end("succeeded");
  expect(await job.lastRun()).toMatchObject({ dueMs: START_MS + 1, outcome: "succeeded" });
});

test("a run that starts between the reads of lastRun is not lost", async () => {
  const { zk, other, begin } = await start();
  const first = await begin(0);
  const get = zk.get.bind(zk);
  vi.spyOn(other, "get")
    .mockImplementation(get)
    .mockImplementationOnce((path) => get(path).finally(() => first.end("succeeded").then(() => begin(1))));
  expect(await new ScheduledJob(other, "/j").lastRun()).toMatchObject({
    dueMs: START_MS + 1,
    outcome: "running",
  });
});

test.each([
  ["failed", ["a"]],
  ["stopped", undefined],
  ["abandoned", undefined],
])("after a run is %s, the failing machines are %j", async (ending, failing) => {
  const { begin, record } = await start();
  const run = await begin(0);
  if (ending === "stopped") run.hold.lose("closed");
  await (ending === "abandoned" ? run.abandon() : run.end("failed", new Error("failed")));
  expect((await record()).failing).toEqual(failing);
});

test.each(["{", ""])("a run releases its lock if the record has become %j", async (data) => {
  const { job, other } = await start();
  await job.run(START_MS, () => other.set(RECORD, data));
  expect([await other.exists("/j/running"), textOf((await other.get(RECORD)).data)]).toEqual([null, data]);
});

test("a claim that its scheduler has dropped is left to other machines", async () => {
  const { zk, other, job } = await start();
  const stop = new AbortController();
  beforeCall(zk, MULTI_IF_UNCHANGED, "", () => stop.abort(DROPPED));
  expect(await job.run(START_MS, () => 1, { signal: stop.signal })).toEqual({
    hasRun: false,
    reason: "unavailable",
  });
  expect(await new ScheduledJob(other, "/j").run(START_MS, () => 2)).toEqual({ hasRun: true, value: 2 });
});

test("a cron task that is executed by hand claims its time, until the coordinator is closed", async () => {
  const { zk } = await start();
  const coordinator = new CronCoordinator(zk, "/cron");
  const context = { date: new Date(), task: { id: "1", name: "a/b:" } };
  const task = coordinator.task(() => "done");
  expect([await task(context), await task(context)]).toEqual(["done", undefined]);
  expect((await zk.children("/cron")).children).toEqual(["a%2Fb%3A"]);
  await coordinator.close();
  expect(() => coordinator.job("new")).toThrow(ClosedError);
});
