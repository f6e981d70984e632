import { expect, test, vi } from "vitest";
import { SessionExpiredError } from "../../../../src/client/errors.ts";
import { recordFailure } from "../../../../src/recipes/queues/interruptions.ts";
import { LockingQueue } from "../../../../src/recipes/queues/locking-queue.ts";
import { jsonCodec } from "../../../../src/recipes/shared/codecs.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance, EXPIRY_MS, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

async function start(options = {}) {
  const world = await instantServer();
  const queue = new LockingQueue(world.zk, "/q", { codec: jsonCodec(), onError() {}, ...options });
  const [first, second] = [await queue.put("a"), await queue.put("b")];
  await world.other.create("/q/taken");
  const lockCount = async () => (await world.other.children("/q/taken")).children.length;
  return { ...world, queue, first, second, lockCount };
}

test.each([
  ['"new"', "new"],
  ["{", "b"],
  [undefined, "b"],
])("if an item becomes %s just before its lock, the take gets %s", async (data, value) => {
  const { zk, other, queue, first, lockCount } = await start();
  beforeCall(zk, "create", "", () => (data === undefined ? other.delete(first) : other.set(first, data)));
  expect([(await queue.take()).value, await lockCount()]).toEqual([value, 1]);
});

test("a take outlasts its session", async () => {
  const { zk, queue } = await start();
  vi.spyOn(zk, "get").mockRejectedValueOnce(new SessionExpiredError("expired"));
  expect((await queue.take()).signal.aborted).toBe(false);
});

test.each([
  ["stop", true],
  [undefined, false],
  ["keep", false],
])("with onSuspended: %s, an outage aborts the signal: %s", async (onSuspended, isAborted) => {
  const { queue, link } = await start({ onSuspended });
  const item = await queue.take();
  link.cut();
  await advance();
  expect(item.signal.aborted).toBe(isAborted);
});

test.each([
  [0, true],
  [EXPIRY_MS, expect.objectContaining({ outcome: "unknown" })],
])(
  "a consume without a reply succeeds only within its session (outage: %i ms)",
  async (outageMs, expected) => {
    const { queue, link } = await start();
    const item = await queue.take();
    link.loseReplyOf("multi");
    const consumed = valueOrError(item.consume());
    await advance(outageMs);
    await link.heal();
    expect([await consumed, await queue.size()]).toEqual([expected, 1]);
  },
);

test("a repeated consume finds out that the first was applied", async () => {
  const { queue, link } = await start({ onSuspended: "keep" });
  const item = await queue.take();
  expect(item.signal.aborted).toBe(false);
  await advance(2000);
  link.loseReplyOf("multi");
  const consumed = valueOrError(item.consume({ deadlineMs: 100 }));
  await advance(100);
  await link.heal();
  expect([await consumed, await item.consume()]).toMatchObject([{ outcome: "unknown" }, true]);
});

test("a failure does not mark a new item with its job's name", async () => {
  const { zk, other, queue, first } = await start();
  const item = await queue.take();
  await other.delete(first);
  await other.create(first);
  await recordFailure(zk, item);
  expect(await other.exists(first)).toMatchObject({ aversion: 0 });
});

test("a failure after interrupted attempts counts as a failure", async () => {
  const { zk, queue, first } = await start();
  await zk.set(first, "1");
  const item = await queue.take();
  await zk.set(first, "1");
  await recordFailure(zk, item);
  expect(await zk.exists(first)).toMatchObject({ version: 2, aversion: 2 });
});

test("drained waits for an item that it may not read", async () => {
  const { zk, other, queue, first, second } = await start();
  vi.spyOn(zk, "exists").mockRejectedValue(keeperError("NOAUTH"));
  const drained = queue.drained();
  for (const path of [second, first]) {
    expect(await hasSettled(drained)).toBe(false);
    await other.delete(path);
  }
  expect(await hasSettled(drained)).toBe(true);
  await drained;
});
