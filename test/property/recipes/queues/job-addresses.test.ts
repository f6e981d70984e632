import { expect, it } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { runScript } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import { type Process, scenario } from "../../../support/recipes/scenario.ts";

const P = "/jobs";
const KEY = { key: "order 17" };
const LATER = { ...KEY, delayMs: 3_600_000 };
const CANCELLED = { name: "JobError", code: "JOB_CANCELLED", message: expect.stringContaining("replaces") };
const open = ({ recipes, zk }: Process) => new recipes.WorkerQueue<unknown>(zk, P);
const valuesOf = async (a: Process) => (await open(a).jobs()).jobs.map(({ value }) => value);
const recordsOf = async ({ zk }: Process) => (await zk.children(`${P}/keys`)).children;

async function cancelled(a: Process): Promise<string> {
  const id = await open(a).put("9:00", LATER);
  await open(a).cancel(id);
  return id;
}

async function bury(a: Process): Promise<void> {
  const worker = open(a).work(() => Promise.reject(new Error("failed")), { attemptsMax: 1 });
  worker.on(() => {});
  await open(a).drained();
  await worker.stop();
}

scenario("a put whose reply is lost resolves, and does not revive its cancelled job", async (a, b) => {
  a.route.onRequest = (frame) => {
    if (!frame.includes("9:00")) return undefined;
    a.route.offlineUntilMs = a.nowMs + 2000;
    return "loseReply";
  };
  const put = open(a).put("9:00", LATER);
  await b.sleep(1000);
  const { id } = (await open(b).find(KEY))!;
  await open(b).cancel(id);
  expect([await put, await valuesOf(b)]).toEqual([id, []]);
});

scenario("a redelivery after a cancel rejects, and adds nothing", async (a) => {
  const id = await cancelled(a);
  await expect(open(a).put("9:00", LATER)).rejects.toMatchObject({ ...CANCELLED, id });
  expect([await open(a).find(KEY), await valuesOf(a)]).toEqual([{ id, state: "cancelled" }, []]);
});

scenario("a cancelled job is put for later, although it was redelivered in between", async (a) => {
  const replaces = await cancelled(a);
  await expect(open(a).put("9:00", LATER)).rejects.toMatchObject(CANCELLED);
  const id = await open(a).put("10:00", { ...LATER, replaces });
  expect([await open(a).put("9:00", LATER), await valuesOf(a)]).toEqual([id, ["10:00"]]);
});

scenario("a rescheduling that is repeated after another cancel revives nothing", async (a) => {
  const replaces = await cancelled(a);
  await open(a).cancel(await open(a).put("10:00", { ...LATER, replaces }));
  await expect(open(a).put("10:00", { ...LATER, replaces })).rejects.toMatchObject(CANCELLED);
  expect(await valuesOf(a)).toEqual([]);
});

scenario("reschedulings that race replace a waiting job once", async (a, b) => {
  const replaces = await open(a).put("9:00", LATER);
  const ids = await Promise.all([a, b, a, b].map((each) => open(each).put("10:00", { ...LATER, replaces })));
  expect([new Set(ids).size, await valuesOf(a)]).toEqual([1, ["10:00"]]);
});

for (const [change, job, options] of [
  ["data", "11:00", LATER],
  ["priority", "10:00", { ...LATER, priority: 1 }],
  ["later time", "10:00", { ...KEY, delayMs: 3_900_000 }],
  ["time that is later by less than the job's age", "10:00", { ...KEY, delayMs: 3_570_000 }],
  ["earlier time", "10:00", KEY],
] as const)
  scenario(`a rescheduling with an outdated id and its own ${change} rejects`, async (a) => {
    const replaces = await open(a).put("9:00", LATER);
    const id = await open(a).put("10:00", { ...LATER, replaces });
    await a.sleep(60_000);
    await expect(open(a).put(job, { ...options, replaces })).rejects.toMatchObject({
      code: "JOB_REPLACED",
      id,
    });
    // A repetition has either the same delay or the same due time.
    for (const delayMs of [3_600_000, 3_540_000])
      expect(await open(a).put("10:00", { ...KEY, delayMs, replaces })).toBe(id);
    expect(await valuesOf(a)).toEqual(["10:00"]);
  });

scenario("a rescheduling is repeated without a delay once its time has come", async (a) => {
  const replaces = await open(a).put("9:00", LATER);
  const id = await open(a).put("10:00", { ...KEY, delayMs: 30_000, replaces });
  await a.sleep(60_000);
  expect(await open(a).put("10:00", { ...KEY, replaces })).toBe(id);
});

scenario(
  "a rescheduling with the same delay is a repetition, although it waits for a connection",
  async (a) => {
    const replaces = await open(a).put("9:00", LATER);
    const id = await open(a).put("10:00", { ...LATER, replaces });
    await a.sleep(60_000);
    a.route.onRequest = () => {
      a.route.onRequest = undefined;
      a.route.offlineUntilMs = a.nowMs + 15_000;
      return "loseReply";
    };
    expect(await open(a).put("10:00", { ...LATER, replaces })).toBe(id);
  },
);

scenario("a rescheduling whose reply is lost resolves, although its job was replaced", async (a, b) => {
  const replaces = await open(a).put("9:00", LATER);
  a.route.onRequest = (frame) => {
    if (!frame.includes("10:00")) return undefined;
    a.route.offlineUntilMs = a.nowMs + 2000;
    return "loseReply";
  };
  const put = open(a).put("10:00", { ...LATER, replaces });
  await b.sleep(1000);
  const id = await open(b).put("11:00", { ...LATER, replaces: (await open(b).find(KEY))!.id });
  expect([await put, await valuesOf(b)]).toEqual([id, ["11:00"]]);
});

scenario("a job that is running, dead or another key's is not replaced", async (a, b) => {
  const replaces = await open(a).put(1, KEY);
  for (const options of [{ key: "other", replaces }, { replaces }])
    await expect(open(a).put(2, options)).rejects.toMatchObject({ name: "MisuseError" });
  const fail = () => b.sleep(1000).then(() => Promise.reject(new Error("failed")));
  open(b)
    .work(fail, { attemptsMax: 1 })
    .on(() => {});
  for (const code of ["JOB_RUNNING", "JOB_DEAD"]) {
    await a.sleep(700);
    await expect(open(a).put(2, { ...KEY, replaces })).rejects.toMatchObject({ code, id: replaces });
  }
});

for (const release of ["today's", "0.11.0's"])
  scenario(`a key leads to the job that ${release} retry has added`, async (a) => {
    const first = await open(a).put(1, KEY);
    await bury(a);
    expect(await open(a).find(KEY)).toMatchObject({ id: first, state: "dead", value: 1, error: "failed" });
    await open(a).retry(first);
    if (release === "0.11.0's") await a.zk.delete(`${P}/keys/${first}.outcome`);
    const retried = (await open(a).find(KEY))!;
    expect(retried).toMatchObject({ state: "waiting", value: 1 });
    if (release === "today's") {
      await open(a).cancel(retried.id);
      await expect(open(a).put(1, KEY)).rejects.toMatchObject({ ...CANCELLED, id: retried.id });
    }
    await open(a).put(2, { ...KEY, replaces: retried.id });
    expect(await valuesOf(a)).toEqual([2]);
  });

scenario("find and jobs tell each state", async (a, b) => {
  const queue = open(b);
  for (const key of ["finished", "retrying", "running", "waiting"]) await queue.put(key, { key });
  const dueAtMs = expect.any(Number);
  await queue.put("delayed", { key: "delayed", delayMs: 60_000 });
  const handler = (job: unknown) =>
    job === "retrying" ? Promise.reject(new Error()) : job === "running" && a.sleep(9000);
  open(a)
    .work(handler, { backoff: { initialMs: 50_000 } })
    .on(() => {});
  await b.sleep(1000);
  const worker = String(a.zk.session!.id);
  const jobs = [
    { state: "retrying", value: "retrying", attempts: 1, dueAtMs, worker: undefined },
    { state: "running", value: "running", attempts: 1, dueAtMs, worker },
    { state: "waiting", value: "waiting", attempts: 0, dueAtMs, worker: undefined },
    { state: "delayed", value: "delayed", attempts: 0, dueAtMs, worker: undefined },
  ];
  for (const job of [...jobs, { state: "finished" }]) {
    const found = await queue.find({ key: job.state });
    expect([found, await queue.find(found!.id)]).toMatchObject([job, job]);
  }
  expect(await queue.find({ key: "unknown" })).toBeUndefined();
  const first = await queue.jobs({ limit: 3 });
  expect([first, await queue.jobs({ after: first.next })]).toMatchObject([
    { jobs: jobs.slice(0, 3) },
    { jobs: jobs.slice(3), next: undefined },
  ]);
  for (const [state, places] of [
    ["waiting", [0, 2]],
    ["running", [1]],
    ["delayed", [3]],
  ] as const)
    expect((await queue.jobs({ state })).jobs).toMatchObject(places.map((at) => jobs[at]));
});

scenario("a new key takes two round trips, and finding its job lists nothing", async (a) => {
  await open(a).put(0, { key: "first" });
  const startMs = a.nowMs;
  await open(a).put(1, KEY);
  expect(Math.round((a.nowMs - startMs) / 2)).toBe(2);
  a.zk.children = a.zk.childrenPages = () => expect.unreachable();
  expect(await open(a).find(KEY)).toMatchObject({ value: 1 });
});

for (const limit of ["countHardLimit", "byteHardLimit"])
  it(`a cancellation is recorded although the quota's ${limit} is exceeded`, async () => {
    const server = new TappedServer(1, { enforcesQuota: true });
    const a = server.connect("a");
    const script = async () => {
      const id = await open(a).put(1, KEY);
      await a.zk.createAll(`/zookeeper/quota${P}/zookeeper_limits`, {
        data: `count=-1,bytes=-1=;${limit}=1`,
      });
      await a.zk.create(`/zookeeper/quota${P}/zookeeper_stats`, { data: "count=0,bytes=0" });
      await expect(open(a).put(2)).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
      expect(await open(a).cancel(id)).toMatchObject({ isCancelled: true });
      await expect(open(a).put(1, KEY)).rejects.toMatchObject(CANCELLED);
      expect(await open(a).find(KEY)).toEqual({ id, state: "cancelled" });
    };
    await runScript(server.clock, 60_000, script());
  });

scenario("a cancellation is known for as long as its key, and then leaves nothing", async (a, b) => {
  await open(a).cancel(await open(a).put(1, { ...KEY, keepKeyMs: 100_000 }));
  await open(a).cancel(await open(a).put("no key"));
  open(b).work(() => {});
  await a.sleep(150_000);
  expect([await open(a).find(KEY), (await recordsOf(a)).length]).toMatchObject([{ state: "cancelled" }, 2]);
  await a.sleep(100_000);
  expect(await recordsOf(a)).toEqual([]);
});

for (const step of ["before", "after"])
  scenario(`a sweep leaves a record that is replaced ${step} it has read it`, async (a, b) => {
    const replaces = await cancelled(b);
    const getMany = a.zk.getMany.bind(a.zk);
    let id: string | undefined;
    const replace = async () => (id ??= await open(b).put("10:00", { ...LATER, replaces }));
    a.zk.getMany = async (...all) => {
      if (step === "before") await replace();
      return getMany(...all).finally(replace);
    };
    open(a).work(() => {});
    await b.sleep(70_000);
    const name = (await recordsOf(b)).find((each) => each.endsWith(".key"));
    expect((await b.zk.getJson(`${P}/keys/${name}`)).value).toMatchObject({ id, finished: 0 });
  });

scenario("a stopping worker leaves the turn to the others if it cannot finish a sweep", async (a, b) => {
  await open(b).put(1, KEY);
  for (let from = 0; from < 8000; from += 1000)
    await b.zk.multi(Array.from({ length: 1000 }, (_, at) => op.create(`${P}/keys/${from + at}.key`)));
  const worker = open(a).work(() => {});
  await open(b).drained();
  await worker.stop();
  expect(await b.zk.exists(`${P}/keys`)).toMatchObject({ version: 0 });
});
