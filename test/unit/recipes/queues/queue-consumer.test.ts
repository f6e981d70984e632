import { expect, test, vi } from "vitest";
import { JobIndex } from "../../../../src/recipes/queues/job-index.ts";
import { lockingPaths } from "../../../../src/recipes/queues/lock-item.ts";
import { LockingQueue } from "../../../../src/recipes/queues/locking-queue.ts";
import { QueueConsumer } from "../../../../src/recipes/queues/queue-consumer.ts";
import { kazooQueue } from "../../../../src/recipes/queues/queue-layout.ts";
import { WorkerQueue } from "../../../../src/recipes/queues/worker-queue.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Wakeup } from "../../../../src/recipes/shared/wakeup.ts";
import { sequenceOf } from "../../../../src/recipes/shared/znode-path.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

async function start(count: number) {
  const { zk } = await instantServer();
  const fill = async () => {
    const queue = new LockingQueue(zk, "/q");
    await Promise.all(Array.from({ length: count }, () => queue.put("")));
  };
  await fill();
  const consumer = new QueueConsumer(zk, lockingPaths("/q"), kazooQueue, { cachesSkipped: true });
  return { zk, fill, consumer, deadline: new Deadline("take") };
}

const accept = async (name: string) => ({ item: sequenceOf(name)! });

test.each([
  [[0, 1, 2], "denied"],
  [[1], [0, 2]],
])("if the claims %j of a batch fail, the result is %j", async (failing, result) => {
  const { consumer, deadline } = await start(3);
  const claim = (name: string) =>
    failing.includes(sequenceOf(name)!) ? Promise.reject("denied") : accept(name);
  expect(await valueOrError(consumer.claimBatch({ claim, size: () => 3 }, deadline))).toEqual(result);
});

test("a batch ends before the first item that is not due", async () => {
  const { consumer, deadline } = await start(4);
  const isDue = async (name: string) => sequenceOf(name) !== 2;
  expect(await consumer.claimBatch({ claim: accept, isDue, size: () => 4 }, deadline)).toEqual([0, 1]);
});

test("deferred searches of a long queue poll at first, and then watch its items and locks", async () => {
  const { zk, consumer, deadline } = await start(20);
  const batch = { claim: accept, isDue: async () => false, size: () => 1 };
  const notified = vi.fn();
  const wakeup = new Wakeup(notified);
  await consumer.claimBatch(batch, deadline);
  for (const count of [1, 2, 3, 4, 4]) {
    await consumer.claimBatch(batch, deadline, wakeup);
    expect(notified).toHaveBeenCalledTimes(count);
  }
  for (const path of ["/q/taken/a", "/q/entries/a"]) await zk.create(path);
  await advance();
  expect(notified).toHaveBeenCalledTimes(6);
});

test.each(["five minutes", "a new queue"])(
  "skipped items of a long queue are tried again after %s",
  async (event) => {
    const { zk, fill, consumer, deadline } = await start(20);
    await consumer.claim(async () => "skipped", deadline);
    await advance(299_999);
    expect(await consumer.claim(accept, deadline)).toBeUndefined();
    await (event === "five minutes" ? advance(1) : zk.deleteAll("/q").then(fill));
    expect(await consumer.claim(accept, deadline)).toBe(0);
  },
);

test("a worker's search is repeated after a failed claim", async () => {
  const { zk, deadline } = await start(1);
  const index = new JobIndex(zk, "/q", () => {});
  const claim = vi.fn(accept).mockRejectedValueOnce("denied");
  const next = () => valueOrError(index.claim(() => ({ claim, size: () => 1 }), deadline));
  expect([await next(), await next()]).toEqual(["denied", [0]]);
});

test("old jobs of a lower priority do not let a new job overtake a due one", async () => {
  const { zk, deadline } = await start(3);
  const [queue, index] = [new WorkerQueue(zk, "/q"), new JobIndex(zk, "/q", () => {})];
  const next = () =>
    index.claim((path) => ({ claim: async () => ({ item: path }), size: () => 1 }), deadline);
  await queue.put("delayed", { delayMs: 1 });
  await advance(2);
  expect(await next()).toEqual(["/q"]);
  await queue.put("delayed", { delayMs: 1, priority: 1 });
  await advance(2);
  await queue.put("new", { priority: 1 });
  expect(await next()).toEqual(["/q/delayed"]);
});

test("an item that was repaired and claimed no longer counts as skipped", async () => {
  const { zk, deadline } = await start(20);
  const consumer = new QueueConsumer(zk, lockingPaths("/q"), kazooQueue);
  await consumer.claim(async () => "skipped", deadline);
  const next = () => consumer.claim(async (_name, wasSkipped) => ({ item: wasSkipped }), deadline);
  expect([await next(), await next()]).toEqual([true, false]);
});
