import { expect, it } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { runScript, treeOf } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import { type Process, resultOf } from "../../../support/recipes/scenario.ts";

const P = "/jobs";
const MINUTE = 60_000;
const KEY = { key: "order 17" };

/** A test of two processes that may take a day of virtual time. */
function keyed(name: string, script: (a: Process, b: Process) => Promise<unknown>): void {
  it(name, async () => {
    const server = new TappedServer();
    const [a, b] = [server.connect("a"), server.connect("b")];
    await runScript(server.clock, 24 * 60 * MINUTE, script(a, b));
    expect([...a.reports, ...b.reports]).toEqual([]);
  });
}

const open = ({ recipes, zk }: Process) => new recipes.WorkerQueue<unknown>(zk, P);
const recordsOf = async ({ zk }: Process) => (await zk.children(`${P}/keys`)).children;

/** Loses the reply to the nth multi from now on. */
function loseMulti(a: Process, nth: number, offlineMs: number): void {
  a.route.onRequest = (frame) => {
    if (frame.readInt32BE(4) !== OpCode.multi || --nth !== 0) return undefined;
    a.route.offlineUntilMs = a.nowMs + offlineMs;
    return "loseReply";
  };
}

keyed("puts that race add one job, with the first one's data and id", async (a, b) => {
  const ids = await Promise.all([a, b, a, b].map((each, at) => open(each).put(at, KEY)));
  const ran: unknown[] = [];
  open(b).work((value, { id }) => ran.push([id, value]));
  await open(a).drained();
  expect([new Set(ids).size, ran]).toEqual([1, [[ids[0], 0]]]);
});

keyed("keys are any text, are not stored, and keep the order of their puts", async (a) => {
  const keys = ["a/b", "\u0000", "\ud800", "\ud801", "é", "e\u0301", "..", "secret".padEnd(1000, "鍵")];
  const queue = open(a);
  const ids = await Promise.all(keys.map((key, at) => queue.put(at, { key })));
  expect(await Promise.all(keys.map((key) => queue.put("again", { key })))).toEqual(ids);
  expect([new Set(ids).size, ids.toSorted()]).toEqual([keys.length, ids]);
  expect(JSON.stringify(await treeOf(a.zk, P))).not.toContain("secret");
  for (const key of ["", "x".repeat(1001)])
    await expect(queue.put(1, { key })).rejects.toThrow("1,000 characters");
});

keyed("a lost reply gives the job's id, although a worker has finished it meanwhile", async (a, b) => {
  const ran: string[] = [];
  open(b).work((_, { id }) => ran.push(id));
  await a.sleep(100);
  loseMulti(a, 2, 40_000);
  const unkeyed = a.sleep(5).then(() => open(b).put(0));
  const id = await open(a).put(1, KEY);
  await open(a).drained();
  expect(ran.toSorted()).toEqual([id, await unkeyed].toSorted());
});

keyed("a put rejects instead of adding its job again after an outage that outlasts the key", async (a, b) => {
  let runs = 0;
  open(b).work(() => runs++);
  await a.sleep(100);
  loseMulti(a, 2, 15 * MINUTE);
  expect(await resultOf(open(a).put(1, KEY))).toBe("DeadlineError unknown");
  await open(b).drained();
  expect(runs).toBe(1);
});

keyed("a key lasts ten minutes beyond its job, and a worker then removes its record", async (a, b) => {
  const id = await open(a).put(1, KEY);
  open(b).work(() => b.sleep(20 * MINUTE));
  await open(a).drained();
  await a.sleep(10 * MINUTE - 1000);
  expect([await open(a).put(2, KEY), await open(a).size()]).toEqual([id, 0]);
  await a.sleep(3 * MINUTE);
  expect(await recordsOf(a)).toEqual([]);
  expect(await open(a).put(2, KEY)).not.toBe(id);
});

keyed("a key lasts while its job is delayed, in a backoff, dead, and retried twice", async (a, b) => {
  const options = { ...KEY, keepKeyMs: 1000 };
  const id = await open(a).put(1, { ...options, delayMs: 10 * MINUTE });
  let runs = 0;
  const fail = () => Promise.reject(new Error(`attempt ${++runs}`));
  open(b)
    .work(fail, { attemptsMax: 2, backoff: { initialMs: 10 * MINUTE } })
    .on(() => {});
  const staysKnown = async (runsSoFar: number): Promise<void> => {
    await a.sleep(9 * MINUTE);
    expect([await open(a).put(2, options), runs]).toEqual([id, runsSoFar]);
  };
  for (const runsSoFar of [0, 1, 2]) await staysKnown(runsSoFar);
  for (const runsSoFar of [3, 4, 5, 6]) {
    const [letter] = await open(a).deadLetters();
    if (runsSoFar % 2 === 1) expect(await open(a).retry(letter!.id)).toBe(true);
    await staysKnown(runsSoFar);
  }
  await open(a).discard((await open(a).deadLetters())[0]!.id);
  await a.sleep(9 * MINUTE);
  expect(await recordsOf(a)).toEqual([]);
});

keyed("a job that is restored keeps its key, although it was found to be gone", async (a, b) => {
  await open(a).pause();
  open(b).work(() => {});
  const id = await open(a).put(1, KEY);
  await a.zk.delete(`${P}/entries/${id}`);
  await a.sleep(5 * MINUTE);
  await a.zk.create(`${P}/entries/${id}`, { data: "1" });
  await a.sleep(30 * MINUTE);
  expect([await open(a).put(1, KEY), await open(a).size()]).toEqual([id, 1]);
});

keyed("producers remove the records if the consumers know no keys", async (a, b) => {
  const consumer = new b.recipes.LockingQueue(b.zk, P);
  const counts: number[] = [];
  for (let minute = 0; minute < 60; minute++) {
    await open(a).put(minute, { key: `${minute}` });
    await (await consumer.take()).consume();
    counts.push((await recordsOf(a)).length);
    await a.sleep(MINUTE);
  }
  expect(Math.max(...counts)).toBeLessThanOrEqual(15);
  expect(Math.min(...counts.slice(10))).toBeGreaterThanOrEqual(10);
});

keyed("a program that runs every hour can use the same keys each time", async (a) => {
  const ran: unknown[] = [];
  for (const hour of [0, 1, 2]) {
    const queue = open(a);
    await Promise.all(["x", "y"].map((key) => queue.put(`${key}${hour}`, { key })));
    const worker = queue.work((value) => ran.push(value));
    await queue.drained();
    await worker.stop();
    await a.sleep(9 * MINUTE);
    await queue.put("too early", { key: "x" });
    await a.sleep(51 * MINUTE);
  }
  expect(ran.toSorted()).toEqual(["x0", "x1", "x2", "y0", "y1", "y2"]);
});

keyed("a key expires although it is the only one that is put, and no worker runs", async (a) => {
  const queue = open(a);
  await queue.cancel(await queue.put(1, KEY));
  const startMs = a.nowMs;
  while ((await resultOf(queue.put(1, KEY))) === "JobError not-applied" && a.nowMs - startMs < 60 * MINUTE)
    await a.sleep(MINUTE);
  expect(a.nowMs - startMs).toBeGreaterThanOrEqual(10 * MINUTE);
  expect(a.nowMs - startMs).toBeLessThan(15 * MINUTE);
});

keyed("a sweep that has stalled does not remove the record of a newer job", async (a, b) => {
  const options = { ...KEY, keepKeyMs: 1000 };
  await open(b).pause();
  await open(b).cancel(await open(b).put(1, options));
  const multi = a.zk.multi.bind(a.zk);
  let sweeps = 0;
  a.zk.multi = async (operations, call) => {
    if (++sweeps === 2) await a.sleep(10 * MINUTE);
    return multi(operations, call);
  };
  open(a).work(() => {});
  await b.sleep(2.5 * MINUTE);
  open(b).work(() => {});
  await b.sleep(3 * MINUTE);
  const id = await open(b).put(2, options);
  await b.sleep(20 * MINUTE);
  expect([sweeps, await open(b).put(3, options), await open(b).size()]).toEqual([2, id, 1]);
});

keyed("a consumer of a long queue finds keyed jobs in their order without listing it again", async (a, b) => {
  const queue = open(a);
  const waiting = await Promise.all(Array.from({ length: 2000 }, (_, n) => queue.put(n)));
  waiting.push(await queue.put(0, { priority: 1 }), await queue.put(0, { priority: 1 }));
  const consumer = new b.recipes.LockingQueue(b.zk, P);
  let listings = 0;
  b.route.onRequest = (frame) => {
    if (frame.readInt32BE(4) === OpCode.getChildren2 && frame.includes(`${P}/entries`)) listings++;
    return undefined;
  };
  const takeFirst = async (): Promise<void> => {
    const item = await consumer.take();
    expect(item.path).toBe(`${P}/entries/${waiting.sort().shift()}`);
    await item.consume();
  };
  await takeFirst();
  for (let round = 0; round < 50; round++) {
    const urgent = queue.put(0, { key: `urgent ${round}`, priority: 1 });
    // The consumer reads the queue between some reservations and their jobs.
    const later = Promise.all(
      [1, 2, 3].map((ms) => a.sleep(2 * ms).then(() => queue.put(0, { key: `${round} ${ms}` }))),
    );
    waiting.push(await urgent);
    await takeFirst();
    waiting.push(...(await later));
  }
  expect(listings).toBe(1);
  waiting.push(await queue.put(0, { key: "a new priority", priority: 0 }));
  await takeFirst();
});
