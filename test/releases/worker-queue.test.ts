import { beforeAll, expect, it } from "vitest";
import type { connect } from "../../src/client/index.ts";
import { WorkerQueue } from "../../src/recipes/index.ts";
import { sweepKeys } from "../../src/recipes/queues/key-sweep.ts";
import { Deadline } from "../../src/recipes/shared/deadline.ts";
import type { Duration } from "../../src/testing/duration.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { QUIET } from "../support/applications.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedModules } from "../support/release/released-code.ts";

/** The last release without keys and pauses. */
const COMMIT = "a4340e95f";
let release: { connect: typeof connect; WorkerQueue: typeof WorkerQueue };

beforeAll(async () => {
  release = await releasedModules(COMMIT, "client/index", "recipes/index");
});

it("today's calls continue with a queue that it has stored", async () => {
  await using server = await startTestServer();
  await using zk = await release.connect(server.connectString);
  const older = new release.WorkerQueue(zk, "/jobs", QUIET);
  const dead = await older.put("dead");
  const failing = older.work(() => Promise.reject(new Error("failed")), { attemptsMax: 1 });
  await older.drained();
  await failing.stop();
  await older.put("waiting");
  await older.put("delayed", { delayMs: 1 });
  const newer = new WorkerQueue(await server.connect(), "/jobs");
  for (const delayMs of [0, 900_000])
    expect(await newer.cancel(await older.put("cancelled", { delayMs }))).toMatchObject({
      isCancelled: true,
    });
  await newer.put("keyed", { key: "a" });
  expect(await newer.retry(dead)).toBe(true);
  const ran: unknown[] = [];
  await using _ = newer.work((value) => ran.push(value));
  await newer.drained();
  expect(ran.toSorted()).toEqual(["dead", "delayed", "keyed", "waiting"]);
});

it("the last release shares a queue's jobs and keys with today's calls", async () => {
  const last: typeof release = await releasedModules("b19d27691", "client/index", "recipes/index");
  await using server = await startTestServer();
  await using zk = await last.connect(server.connectString);
  const [older, newer] = [
    new last.WorkerQueue(zk, "/jobs"),
    new WorkerQueue(await server.connect(), "/jobs"),
  ];
  const replaces = await older.put("replaced", { key: "moved", delayMs: 900_000 });
  const ids = [await newer.put(0, { key: "moved", replaces }), await newer.put("cancelled", { key: "gone" })];
  await newer.cancel(ids[1]!);
  expect([await older.put(1, { key: "moved" }), await older.put(1, { key: "gone" })]).toEqual(ids);
  const jobs = Array.from({ length: 300 }, (_, at) => at);
  await Promise.all(jobs.slice(1).map((job) => newer.put(job)));
  const ran: [number[], number[]] = [[], []];
  // Each worker waits for the other's first job, so that both take part.
  const started = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const workers = [older, newer].map((queue, at) => {
    const handler = (job: unknown) => {
      ran[at]!.push(job as number);
      started[at]!.resolve();
      return started[1 - at]!.promise;
    };
    return queue.work(handler, { concurrency: 4 });
  });
  await newer.drained();
  for (const worker of workers) await worker.stop();
  expect(ran.flat().sort((a, b) => a - b)).toEqual(jobs);
  expect([await newer.find({ key: "moved" }), await newer.find({ key: "gone" })]).toEqual([
    { id: ids[0], state: "finished" },
    { id: ids[1], state: "cancelled" },
  ]);
});

/** Do not edit: the keys are "dépôt 数据", whose job is delayed, "retried" and "finished". */
const KEYS_AND_PAUSE = {
  "entries/entry-100-0000000004": '"retried"',
  "delayed/entries/entry-100-1800000000000-0000000000": '"delayed"',
  taken: '{"pausedBy":"digest:ann","pausedAtMs":1799000000000}',
  "keys/42de1c6959f66b852ff1e92908c359345ad88f8c.key":
    '{"id":"entry-100-1800000000000-0000000000","keepMs":600000,"finished":0}',
  "keys/d77623861872492aa355817eb1a567928d3a0b9b.key":
    '{"id":"entry-100-0000000000","keepMs":600000,"finished":0}',
  "keys/entry-100-0000000000~entry-100-0000000004.retry":
    '{"id":"entry-100-0000000004","keepMs":0,"finished":0}',
  "keys/d2794ec8be5554e670dba9c66fdc537740b04bcc.key":
    '{"id":"entry-100-0000000002","keepMs":600000,"finished":1}',
};

it("stored keys and a stored pause keep their effect, and the finished job's key expires", async () => {
  await using server = await startTestServer();
  const setUp = await server.connect();
  for (const [name, data] of Object.entries(KEYS_AND_PAUSE)) await setUp.createAll(`/jobs/${name}`, { data });
  const { out } = await runMenagerie(["apps", "/jobs", "--json", "--server", server.connectString]);
  expect(JSON.parse(out).applications[0].paused).toEqual({
    pausedBy: "digest:ann",
    pausedAtMs: 1799000000000,
  });
  await setUp.close();
  const idsAfter = async (time: Duration): Promise<string[]> => {
    await server.advanceClock(time);
    await using zk = await server.connect();
    await sweepKeys(zk, "/jobs", (await zk.exists("/jobs/keys"))!.version, new Deadline("sweeping"));
    const queue = new WorkerQueue(zk, "/jobs");
    return await Promise.all(["dépôt 数据", "retried", "finished"].map((key) => queue.put(1, { key })));
  };
  const ids = ["entry-100-1800000000000-0000000000", "entry-100-0000000000", "entry-100-0000000002"];
  expect(await idsAfter("9m")).toEqual(ids);
  expect(await idsAfter("11m")).toEqual([ids[0], ids[1], expect.not.toBeOneOf(ids)]);
});
