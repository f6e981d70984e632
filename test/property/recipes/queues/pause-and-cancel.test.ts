import { expect, it } from "vitest";
import { z } from "zod";
import { parseAcl } from "../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { runScript } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import {
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
  within,
} from "../../../support/recipes/scenario.ts";

const P = "/jobs";
const PADDING = " ".repeat(31);
const open = ({ recipes, zk }: Process) => new recipes.WorkerQueue<unknown>(zk, P);

scenario(
  "a pause lets running jobs finish, and holds back waiting, delayed and retried ones",
  async (a, b) => {
    const queue = open(b);
    for (const job of ["slow", "failing"]) await queue.put(job);
    await queue.put("delayed", { delayMs: 2000 });
    const events: string[] = [];
    const handler = async (job: unknown, { attempt }: { attempt: number }): Promise<void> => {
      events.push(`${job} ${attempt}`);
      if (job === "failing" && attempt === 1) throw new Error("failed");
      await a.sleep(3000);
    };
    open(a)
      .work(handler, { concurrency: 4 })
      .on(({ type }) => events.push(type));
    await a.sleep(500);
    await queue.pause();
    await queue.put("new");
    await a.sleep(10_000);
    await offline(a, 40_000);
    await a.sleep(50_000);
    const requests = a.route.requests;
    await a.sleep(60_000);
    expect([events.splice(0), a.route.requests]).toEqual([
      ["slow 1", "failing 1", "failed", "completed"],
      requests,
    ]);
    await queue.resume();
    await queue.drained();
    expect(events.slice(0, 3).toSorted()).toEqual(["delayed 1", "failing 2", "new 1"]);
  },
);

for (const delayMs of [0, 1])
  scenario(
    `a worker that has not heard of a pause cannot start a locked job (delay ${delayMs})`,
    async (a, b) => {
      await open(b).put(1, { delayMs });
      await b.zk.create(`${P}/taken`, { data: PADDING });
      const attempts: number[] = [];
      faultAt(a, [OpCode.multi], "stall", 1000);
      open(a).work((_, { attempt }) => attempts.push(attempt));
      await b.sleep(500);
      await open(b).pause();
      await b.sleep(5000);
      expect([attempts, await a.zk.ephemerals()]).toEqual([[], []]);
      await open(b).resume();
      await open(b).drained();
      expect(attempts).toEqual([1]);
    },
  );

scenario("a queue can be paused before it exists, and keeps its first pause", async (a, b) => {
  await open(b).resume();
  expect(await b.zk.exists(P)).toBeNull();
  await open(b).pause({ identifier: "Ann" });
  await open(a).pause({ identifier: "Bob" });
  expect((await b.zk.getText(`${P}/taken`)).value).toContain('"pausedBy":"Ann"');
  await open(b).put(1);
  const worker = open(a).work(() => {});
  expect(await within(a, 5000, open(b).drained())).toBe("pending");
  await worker.stop();
  expect(a.timers.size).toBe(0);
});

scenario("a pause does not count as the idle time after which a rejected job is given up", async (a, b) => {
  await open(b).put("text");
  new a.recipes.WorkerQueue(a.zk, P, { schema: z.number(), onError() {} }).work(() => {});
  await b.sleep(1000);
  await open(b).pause();
  await b.sleep(350_000);
  await open(b).resume();
  await b.sleep(10_000);
  expect(await open(b).deadLetters()).toEqual([]);
});

it("a byte quota that lets jobs start refuses neither a pause nor its end", async () => {
  const server = new TappedServer(1, { enforcesQuota: true });
  const a = server.connect("a");
  const limits = `/zookeeper/quota${P}/zookeeper_limits`;
  const limitOf = (bytes: number) => `count=-1,bytes=-1=;byteHardLimit=${bytes}`;
  const script = async () => {
    await open(a).put(1);
    await a.zk.create(`${P}/taken`);
    await a.zk.createAll(limits, { data: limitOf(1) });
    await a.zk.create(`/zookeeper/quota${P}/zookeeper_stats`, { data: "count=0,bytes=0" });
    await expect(open(a).pause()).rejects.toMatchObject({
      code: "QUOTAEXCEEDED",
      message: expect.stringContaining("31 bytes"),
    });
    // Room for one lock appears during the call.
    await Promise.all([open(a).pause(), a.sleep(500).then(() => a.zk.set(limits, limitOf(33)))]);
    // Release 0.11.0 obeys this data, and an export keeps it.
    expect((await a.zk.getJson(`${P}/taken`)).value).toEqual({ pausedBy: "?", pausedAtMs: 0 });
    await a.zk.set(limits, limitOf(1000));
    open(a).work(() => {});
    expect(await within(a, 5000, open(a).drained())).toBe("pending");
    await open(a).resume();
    await open(a).drained();
    await open(a).pause();
    await open(a).put("more than the limit");
    await a.zk.set(limits, limitOf(1));
    await open(a).resume();
    await a.zk.set(limits, limitOf(1000));
    await open(a).drained();
  };
  await runScript(server.clock, 60_000, script());
});

for (const comparesCzxids of [true, false]) {
  const prepare = ({ zk }: Process): void => {
    if (!comparesCzxids) zk[MULTI_IF_UNCHANGED] = async () => undefined;
  };
  const suffix = comparesCzxids ? "" : ", also on a server that compares no czxids";

  it(`a pause needs no free byte once a job has started with room for one${suffix}`, async () => {
    const server = new TappedServer(1, { enforcesQuota: true });
    const [a, b] = [server.connect("a"), server.connect("b")];
    const limits = `/zookeeper/quota${P}/zookeeper_limits`;
    const limitOf = (bytes: number) => `count=-1,bytes=-1=;byteHardLimit=${bytes}`;
    const script = async () => {
      prepare(a);
      for (let job = 0; job < 9; job++) await open(b).put(job);
      // The room for one lock must not be used for anything else, or no job could start.
      await b.zk.createAll(limits, { data: limitOf(9 + 32) });
      await b.zk.create(`/zookeeper/quota${P}/zookeeper_stats`, { data: "count=0,bytes=0" });
      let started = 0;
      open(a).work(() => ++started && a.sleep(1000));
      await b.sleep(2500);
      expect([started, a.reports]).toEqual([3, []]);
      await b.zk.set(limits, limitOf(1000));
      await b.sleep(2000);
      await b.zk.set(limits, limitOf(1));
      for (const _ of [1, 2]) {
        await open(b).pause();
        expect((await b.zk.getJson(`${P}/taken`)).value).toEqual({ pausedBy: "?", pausedAtMs: 0 });
        await open(b).resume();
      }
      await b.zk.set(limits, limitOf(1000));
      await open(b).pause({ identifier: "Ann" });
      await open(b).resume();
      await b.zk.set(limits, limitOf(1));
      await open(b).pause();
    };
    await runScript(server.clock, 60_000, script());
  });

  for (const isRestored of [false, true])
    scenario(
      `a stalled write of the padding ends no pause${isRestored ? " of a restored queue" : ""}${suffix}`,
      async (a, b) => {
        prepare(a);
        const id = await open(b).put(1);
        await b.zk.create(`${P}/taken`);
        a.route.onRequest = (frame) => {
          if (frame.includes(PADDING)) a.route.stalledUntilMs = a.nowMs + 2000;
          return undefined;
        };
        open(a).work(() => {});
        await b.sleep(500);
        expect(a.route.stalledUntilMs).toBeGreaterThan(0);
        if (isRestored) {
          await b.zk.deleteAll(P);
          await b.zk.createAll(`${P}/entries/${id}`, { data: "1" });
          await b.zk.create(`${P}/taken`, { data: '{"pausedBy":"Ann","pausedAtMs":1}' });
          await b.zk.create(`${P}/taken/${id}`);
        } else await open(b).pause({ identifier: "Ann" });
        await b.sleep(10_000);
        expect((await b.zk.getText(`${P}/taken`)).value).toContain("Ann");
      },
    );
}

scenario("the first worker creates a queue with the padding", async (a, b) => {
  open(a).work(() => {});
  await b.sleep(100);
  expect(await b.zk.getText(`${P}/taken`)).toMatchObject({ value: PADDING, stat: { version: 0 } });
});

for (const acl of ["cdrwa", "cdra"])
  scenario(`a worker with the permissions ${acl} tries once to write the padding`, async (a, b) => {
    for (let job = 0; job < 20; job++) await open(b).put(job);
    await b.zk.create(`${P}/taken`, { acl: parseAcl(`world:anyone:${acl}`) });
    let writes = 0;
    a.route.onRequest = (frame) => void (writes += Number(frame.includes(PADDING)));
    open(a).work(() => a.sleep(500), { concurrency: 2 });
    await open(b).drained();
    const { value } = await b.zk.getText(`${P}/taken`);
    expect([writes, value, a.reports]).toEqual([1, acl.includes("w") ? PADDING : "", []]);
  });

it("a pause needs no free znode, unless no worker has ever run", async () => {
  const server = new TappedServer(1, { enforcesQuota: true });
  const a = server.connect("a");
  const limits = `/zookeeper/quota${P}/zookeeper_limits`;
  const limitOf = (count: number) => `count=-1,bytes=-1=;countHardLimit=${count}`;
  const script = async () => {
    await open(a).put(1);
    await a.zk.createAll(limits, { data: limitOf(3) });
    await a.zk.create(`/zookeeper/quota${P}/zookeeper_stats`, { data: "count=0,bytes=0" });
    await expect(open(a).pause()).rejects.toMatchObject({
      code: "QUOTAEXCEEDED",
      message: expect.stringContaining("one znode above its usage"),
    });
    await a.zk.set(limits, limitOf(4));
    await open(a).pause();
    await open(a).resume();
    await open(a).pause({ identifier: "Ann" });
    expect((await a.zk.getText(`${P}/taken`)).value).toContain("Ann");
  };
  await runScript(server.clock, 60_000, script());
});

scenario("null data, as other clients store it, is no pause", async (a) => {
  await open(a).put(1);
  await a.zk.create(`${P}/taken`);
  await a.zk.set(`${P}/taken`, null);
  open(a).work(() => {});
  expect(await within(a, 5000, open(a).drained())).toBe("ok");
});

scenario("cancel tells in which state it has found a job", async (a, b) => {
  const queue = open(b);
  const ids = new Map<string, string>();
  for (const job of ["finished", "dead", "retrying", "running", "waiting"])
    ids.set(job, await queue.put(job));
  ids.set("delayed", await queue.put("delayed", { delayMs: 2000 }));
  const started: unknown[] = [];
  const handler = async (job: unknown): Promise<void> => {
    started.push(job);
    if (job === "dead") throw new a.recipes.UnrecoverableError("failed");
    if (job === "retrying") throw new Error("failed");
    if (job === "running") await a.sleep(5000);
  };
  open(a)
    .work(handler, { backoff: { initialMs: 50_000 } })
    .on(() => {});
  await b.sleep(1000);
  expect(await Promise.all([...ids.values()].map((id) => queue.cancel(id)))).toEqual([
    { isCancelled: false, state: "finished" },
    { isCancelled: false, state: "dead" },
    { isCancelled: true, state: "retrying" },
    { isCancelled: false, state: "running" },
    { isCancelled: true, state: "waiting" },
    { isCancelled: true, state: "waiting" },
  ]);
  await queue.drained();
  expect([started, await a.zk.ephemerals(), a.reports]).toEqual([[...ids.keys()].slice(0, 4), [], []]);
  await expect(queue.cancel("../entries")).rejects.toThrow("the id of a job");
});

for (const consumer of ["worker", "consumer without attempts"])
  scenario(`a job is either cancelled or started by a ${consumer}`, async (a, b) => {
    const started = new Set<string>();
    const items = new a.recipes.LockingQueue(a.zk, P);
    const consume = async (): Promise<void> => {
      for (;;) {
        const item = await items.take();
        started.add(item.path.slice(`${P}/entries/`.length));
        await a.sleep(50);
        await item.consume();
      }
    };
    if (consumer === "worker") open(a).work((_, { id }) => started.add(id) && a.sleep(50));
    else consume().catch(() => {});
    const outcomes = new Set<boolean>();
    for (let ms = 0; ms < 20; ms++) {
      await b.sleep(2000);
      a.route.stalledUntilMs = a.nowMs + ms;
      const id = await open(b).put(ms);
      await b.sleep(4);
      const { isCancelled } = await open(b).cancel(id);
      await b.sleep(1000);
      expect(started.has(id)).toBe(!isCancelled);
      outcomes.add(isCancelled);
    }
    expect(outcomes.size).toBe(2);
  });

scenario("a cancel spares a job that a consumer without attempts locks at the last moment", async (a, b) => {
  const id = await open(a).put(1);
  await a.zk.create(`${P}/taken`);
  faultAt(a, [OpCode.multi], "stall", 1000);
  const cancelled = open(a).cancel(id);
  await b.sleep(500);
  const item = await new b.recipes.LockingQueue(b.zk, P).take();
  expect([await cancelled, await item.consume()]).toEqual([{ isCancelled: false, state: "running" }, true]);
});

scenario("a cancel spares a running job whose ACL has been set", async (a, b) => {
  const id = await open(b).put(1);
  await b.zk.setAcl(`${P}/entries/${id}`, parseAcl("world:anyone:cdrwa"));
  open(a).work(() => a.sleep(5000));
  await b.sleep(1000);
  expect(await open(b).cancel(id)).toEqual({ isCancelled: false, state: "running" });
});

scenario("a cancel spares a failed job that a consumer without attempts has taken", async (a, b) => {
  const id = await open(b).put(1);
  const worker = open(a).work(() => Promise.reject(new Error("failed")), { backoff: { initialMs: 50_000 } });
  worker.on(() => {});
  await b.sleep(1000);
  await worker.stop();
  const item = await new a.recipes.LockingQueue(a.zk, P).take();
  expect([await open(b).cancel(id), await item.consume()]).toEqual([
    { isCancelled: false, state: "running" },
    true,
  ]);
});

scenario("a job can be cancelled as soon as it has failed, and in another worker's backoff", async (a, b) => {
  const ids = [await open(b).put(1), await open(b).put(2)];
  const fail = () => Promise.reject(new Error("failed"));
  const slow = { backoff: { initialMs: 50_000 } };
  const results: unknown[] = [];
  const worker = open(a).work(fail, slow);
  worker.on(async ({ id }) => id === ids[0] && results.push(await open(a).cancel(id)));
  await b.sleep(1000);
  await worker.stop();
  open(b).work(fail, slow);
  await b.sleep(1000);
  results.push(await open(a).cancel(ids[1]!));
  expect(results).toEqual(ids.map(() => ({ isCancelled: true, state: "retrying" })));
});

scenario("a cancel whose reply is lost does not claim that the job has run", async (a) => {
  const id = await open(a).put(1);
  await a.zk.create(`${P}/taken`);
  faultAt(a, [OpCode.multi], "loseReply", 100);
  expect(await resultOf(open(a).cancel(id))).toBe("ConnectionError unknown");
});

for (const concurrency of [1, 2, 4])
  scenario(
    `a worker with ${concurrency} slots that may not remove its jobs keeps them, takes few more, and stops`,
    async (a, b) => {
      for (let job = 0; job < 20; job++) await open(b).put(job);
      await b.zk.setAcl(`${P}/entries`, parseAcl("world:anyone:crwa"));
      const started: unknown[] = [];
      const worker = open(a).work((job) => started.push(job), { concurrency });
      await b.sleep(60_000);
      expect([started.length <= 2 * concurrency, a.reports.length]).toEqual([true, started.length]);
      expect(await within(a, 3000, worker.stop())).toBe("ok");
      open(b).work((job) => started.push(job));
      await b.zk.setAcl(`${P}/entries`, parseAcl("world:anyone:cdrwa"));
      await open(b).drained();
      expect([started.length, new Set(started).size]).toEqual([20, 20]);
    },
  );
