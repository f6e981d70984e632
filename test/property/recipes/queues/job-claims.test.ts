// A worker reads jobs before it locks them, so a claim must notice everything that has changed since.
import { describe, expect } from "vitest";
import { z } from "zod";
import { type Client, parseAcl } from "../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import type { Job } from "../../../../src/recipes/index.ts";
import { faultAt, offline, type Process, scenario, UPDATE } from "../../../support/recipes/scenario.ts";

const P = "/jobs";
/** With this in `taken`, a worker's first multi is a claim. */
const PADDING = " ".repeat(31);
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
    const { promise, resolve } = Promise.withResolvers<void>();
    const worker = open(a).work((job) => started.push(job) === 150 && resolve());
    await promise;
    expect(started).toEqual(numbers(150));
    expect((a.nowMs - startMs) / 2 / 150).toBeLessThan(1.2);
    expect(Number(a.zk.lastZxid) - Number(zxid)).toBeLessThan(2.1 * 150);
    await open(b).drained();
    await worker.stop();
    await b.sleep(100);
    expect(await a.zk.ephemerals()).toEqual([]);
  });

  scenario("every attempt is counted in the txn that locks its job", async (a, b) => {
    prepare(a.zk);
    const interrupt = async (times: number) => {
      const id = await open(b).put(`interrupted ${times}`);
      for (let left = times; left > 0; left--) await b.zk.set(`${P}/entries/${id}`, `"interrupted ${times}"`);
    };
    await interrupt(1);
    await fill(b, ["first", "failing"]);
    await interrupt(2);
    await open(b).put("behind");
    await open(b).put("delayed", { delayMs: 500 });
    await b.sleep(100);
    const [started, apart] = [[] as string[], [] as unknown[]];
    const handler = async (job: unknown, { id, attempt, fencingToken }: Job): Promise<void> => {
      started.push(`${job} ${attempt}`);
      const stat = await a.zk.exists(`${P}${job === "delayed" ? "/delayed" : ""}/entries/${id}`);
      if (stat?.mzxid !== fencingToken) apart.push(job);
      if (job === "failing" && attempt === 1) throw new Error("failed");
    };
    open(a)
      .work(handler, { concurrency: 8, attemptsMax: 2, backoff: { initialMs: 50, maxMs: 50 } })
      .on(() => {});
    await open(b).drained();
    expect([started, apart]).toEqual([
      ["interrupted 1 2", "first 1", "failing 1", "interrupted 2 3", "behind 1", "failing 2", "delayed 1"],
      [],
    ]);
  });

  scenario("a job that may not be written is reported, and holds up no other", async (a, b) => {
    prepare(a.zk);
    const [id] = await fill(b, numbers(3));
    await b.zk.setAcl(`${P}/entries/${id}`, parseAcl("world:anyone:ra"));
    const started: unknown[] = [];
    open(a).work((job) => started.push(job));
    await b.sleep(500);
    expect([started, a.reports.length]).toEqual([[1, 2], 1]);
    await b.zk.setAcl(`${P}/entries/${id}`, parseAcl("world:anyone:cdrwa"));
    await open(b).drained();
    expect(started).toEqual([1, 2, 0]);
  });

  scenario("a job that must run alone, but may not be written, holds up no other", async (a, b) => {
    prepare(a.zk);
    const [id] = await fill(b, numbers(3));
    await b.zk.set(`${P}/entries/${id}`, "0");
    await b.zk.setAcl(`${P}/entries/${id}`, parseAcl("world:anyone:ra"));
    const started: unknown[] = [];
    open(a).work((job) => started.push(job), { attemptsMax: 1, backoff: { initialMs: 1 } });
    await b.sleep(500);
    expect([started, a.reports.length]).toEqual([[1, 2], 1]);
    await b.zk.setAcl(`${P}/entries/${id}`, parseAcl("world:anyone:cdrwa"));
    await open(b).drained();
    expect(started).toEqual([1, 2, 0]);
  });

  scenario("a worker runs the delayed jobs of a queue that was created again", async (a, b) => {
    prepare(a.zk);
    const started: unknown[] = [];
    open(a).work((job) => started.push(job));
    await open(b).put("old", { delayMs: 100 });
    await open(b).drained();
    await b.zk.deleteAll(`${P}/delayed`);
    const requests = a.route.requests;
    await open(b).put("new", { delayMs: 100 });
    await b.sleep(2000);
    expect(a.route.requests - requests).toBeLessThan(30);
    expect(started).toEqual(["old", "new"]);
  });

  scenario("a claim whose reply is lost costs no attempt if the queue is paused meanwhile", async (a, b) => {
    prepare(a.zk);
    await open(b).put(1);
    await b.zk.create(`${P}/taken`, { data: PADDING });
    faultAt(a, UPDATE, "loseReply", 1000);
    const attempts: number[] = [];
    open(a).work((_, { attempt }) => attempts.push(attempt));
    await b.sleep(500);
    await open(b).pause();
    await b.sleep(5000);
    await open(b).resume();
    await open(b).drained();
    expect(attempts).toEqual([1]);
  });

  scenario("an idle worker does not count as busy, and gives up a job that it rejects", async (a, b) => {
    prepare(a.zk);
    await fill(b, [1, "text"]);
    new a.recipes.WorkerQueue(a.zk, P, { schema: z.number(), onError() {} }).work(() => {}).on(() => {});
    await open(b).drained();
    expect(await open(b).deadLetters()).toMatchObject([{ value: "text", attempts: 0 }]);
  });

  scenario("a worker continues in a new session", async (a, b) => {
    prepare(a.zk);
    const started: unknown[] = [];
    open(a).work((job) => started.push(job));
    await fill(b, [1]);
    await open(b).drained();
    await offline(a, 40_000);
    await fill(b, [2]);
    await open(b).drained();
    expect([started, a.reports]).toEqual([[1, 2], []]);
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
  await b.zk.create(`${P}/taken`, { data: PADDING });
  faultAt(a, UPDATE, "loseReply", 200);
  const attempts: number[] = [];
  open(a).work((_, { attempt }) => attempts.push(attempt));
  await open(b).drained();
  expect(attempts).toEqual([1]);
});

scenario("a worker that stops during a claim runs the attempt that it has counted", async (a, b) => {
  await open(b).put(1);
  await b.zk.create(`${P}/taken`, { data: PADDING });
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

scenario("an attempt does not consume a new job with its name", async (a, b) => {
  const path = `${P}/entries/${await open(b).put("old")}`;
  const started: unknown[] = [];
  const handler = async (job: unknown): Promise<void> => {
    if (started.push(job) > 1) return;
    await b.zk.delete(path);
    await b.zk.create(path, { data: '"new"' });
  };
  open(a)
    .work(handler)
    .on(() => {});
  await b.sleep(5000);
  expect(started).toEqual(["old", "new"]);
});
