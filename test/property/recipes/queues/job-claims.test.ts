// A worker reads jobs before it locks them, so a claim must notice everything that has changed since.
import { describe, expect } from "vitest";
import type { Client } from "../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { faultAt, type Process, scenario, UPDATE } from "../../../support/recipes/scenario.ts";

const P = "/jobs";
const open = ({ recipes, zk }: Process) => new recipes.WorkerQueue<unknown>(zk, P);
const numbers = (length: number, from = 0) => Array.from({ length }, (_, at) => from + at);
const fill = (b: Process, jobs: readonly unknown[]) => Promise.all(jobs.map((job) => open(b).put(job)));

describe.each([
  ["compares czxids", () => {}],
  ["compares no czxids", (zk: Client) => void (zk[MULTI_IF_UNCHANGED] = async () => undefined)],
])("with a server that %s", (_, prepare) => {
  scenario("a backlog takes about one round trip and two txns for each job", async (a, b) => {
    prepare(a.zk);
    await fill(b, numbers(200));
    const started: unknown[] = [];
    const [startMs, zxid] = [a.nowMs, b.zk.lastZxid];
    await new Promise<void>((done) => open(a).work((job) => started.push(job) === 150 && done()));
    expect(started).toEqual(numbers(150));
    expect((a.nowMs - startMs) / 2 / 150).toBeLessThan(1.2);
    expect(Number(a.zk.lastZxid) - Number(zxid)).toBeLessThan(2.1 * 150);
    await open(b).drained();
    await b.sleep(100);
    expect(await a.zk.ephemerals()).toEqual([]);
  });

  scenario("a stalled claim does not write to the jobs of a queue that was created again", async (a, b) => {
    prepare(a.zk);
    await fill(b, numbers(40));
    const started: unknown[] = [];
    await new Promise<void>((stalled) =>
      open(a).work((job) => {
        if (started.push(job) !== 10) return;
        faultAt(a, UPDATE, "stall", 5000);
        stalled();
      }),
    );
    await b.sleep(100);
    await b.zk.deleteAll(P);
    await b.zk.ensurePath(`${P}/taken`);
    await fill(b, numbers(40, 100));
    await open(b).drained();
    expect(started).toEqual([...numbers(10), ...numbers(40, 100)]);
  });
});

for (const producer of ["its own client", "another client"])
  scenario(`an urgent job that a handler puts through ${producer} is the next one`, async (a, b) => {
    await fill(b, numbers(60));
    const started: unknown[] = [];
    open(a).work(async (job) => {
      started.push(job);
      if (job === 20) await open(producer === "its own client" ? a : b).put("urgent", { priority: 1 });
    });
    await open(b).drained();
    expect(started.slice(20, 23)).toEqual([20, "urgent", 21]);
  });

for (const change of ["deleted", "edited", "paused"] as const)
  scenario(
    `a job that is ${change} between its read and its claim does not run as it was read`,
    async (a, b) => {
      const id = await open(b).put("old");
      await b.zk.create(`${P}/taken`);
      faultAt(a, UPDATE, "stall", 1000);
      const started: unknown[] = [];
      open(a).work((job) => started.push(job));
      await b.sleep(500);
      if (change === "paused") await open(b).pause();
      else if (change === "deleted") await b.zk.delete(`${P}/entries/${id}`);
      else await b.zk.set(`${P}/entries/${id}`, '"new"');
      await b.sleep(5000);
      expect([started, await a.zk.ephemerals()]).toEqual([change === "edited" ? ["new"] : [], []]);
    },
  );

scenario("workers that compete also lock each job in the txn that counts its attempt", async (a, b) => {
  await fill(b, numbers(200));
  const [workers, apart] = [new Set<Process>(), [] as unknown[]];
  for (const worker of [a, b])
    open(worker).work(
      async (job, { id, fencingToken }) => {
        workers.add(worker);
        if ((await worker.zk.exists(`${P}/entries/${id}`))?.mzxid !== fencingToken) apart.push(job);
      },
      { concurrency: 4 },
    );
  await open(b).drained();
  expect([workers.size, apart]).toEqual([2, []]);
});

scenario("a claim whose reply is lost costs no attempt", async (a, b) => {
  await open(b).put(1);
  faultAt(a, UPDATE, "loseReply", 200);
  const attempts: number[] = [];
  open(a).work((_, { attempt }) => attempts.push(attempt));
  await open(b).drained();
  expect(attempts).toEqual([1]);
});

scenario("a worker that stops during a claim runs the attempt that it has counted", async (a, b) => {
  await open(b).put(1);
  faultAt(a, UPDATE, "stall", 200);
  const attempts: number[] = [];
  const worker = open(a).work((_, { attempt }) => attempts.push(attempt));
  await b.sleep(100);
  await worker.stop();
  expect([attempts, await open(b).size()]).toEqual([[1], 0]);
});

scenario("the fencing token is the zxid that has created the lock", async (a, b) => {
  const id = await open(b).put(1);
  const token = await new Promise((resolve) =>
    open(a).work((_, { fencingToken }) => {
      resolve(fencingToken);
      return a.sleep(1000);
    }),
  );
  expect((await b.zk.exists(`${P}/taken/${id}`))?.czxid).toEqual(token);
});
