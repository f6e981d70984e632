import { describe, expect, test, vi } from "vitest";
import { MisuseError } from "../../../../src/base/misuse-error.ts";
import { ConnectionError, SessionExpiredError } from "../../../../src/client/errors.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { PriorityQueue, Queue } from "../../../../src/recipes/queues/queue.ts";
import { curatorQueue } from "../../../../src/recipes/queues/queue-layout.ts";
import { jsonCodec } from "../../../../src/recipes/shared/codecs.ts";
import { textOf, utf8 } from "../../../../src/recipes/shared/znode-path.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { statWith } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

const ACL = [{ perms: 19, id: { scheme: "world", id: "anyone" } }];
const FIRST = "/q/qn-0000000000";

async function start(...items: unknown[]) {
  const world = await instantServer();
  const onError = vi.fn();
  const queue = new Queue(world.zk, "/q", { codec: jsonCodec(), onError });
  for (const item of items) await queue.put(item);
  vi.spyOn(process, "emitWarning").mockReturnValue();
  /** Aborts a take during an outage that began after its delete was applied. */
  const abortTake = async (onLoss: "deliver" | "drop" = "deliver") => {
    const stop = new AbortController();
    world.link.loseReplyOf("delete");
    const taken = valueOrError(queue.take({ signal: stop.signal, onLoss }));
    await advance();
    stop.abort();
    expect(await taken).toMatchObject({ name: "AbortError", outcome: "unknown" });
  };
  return { ...world, queue, onError, abortTake };
}

test("falsy items are delivered", async () => {
  const { queue } = await start(null, 0, false, "");
  for (const item of [null, 0, false, "", undefined]) expect(await queue.poll()).toBe(item);
});

test("an invalid item is reported once for each of its values", async () => {
  const { queue, other, onError } = await start(1);
  for (const count of [1, 2]) {
    await other.set(FIRST, "{");
    expect([await queue.poll(), await queue.poll(), onError.mock.calls.length]).toEqual([
      undefined,
      undefined,
      count,
    ]);
  }
});

test("Curator's layout orders signed priorities", async () => {
  const { zk } = await start();
  const queue = new PriorityQueue(zk, "/p", { layout: "curator", codec: jsonCodec() });
  const priorities = [-(2 ** 31), -1, 0, 1, 171, 2 ** 31 - 1];
  for (const priority of priorities.toReversed()) await queue.put(priority, priority);
  for (const priority of priorities) expect(await queue.poll()).toBe(priority);
});

test("every truncation of Curator's item format is explained", () => {
  const data = curatorQueue.encode(utf8("abc"));
  for (let length = 0; length < data.length; length++)
    expect(() => curatorQueue.decode(data.slice(0, length))).toThrow("not in the format");
});

describe("a put", () => {
  test("copies its buffer", async () => {
    const { zk } = await start();
    const [queue, data] = [new Queue(zk, "/q"), utf8("a")];
    const put = queue.put(data);
    data.fill(0);
    await put;
    expect(textOf(await queue.take())).toBe("a");
  });

  test("keeps its place while the client is full, whichever call notices that first", async () => {
    const { zk, queue } = await start(0);
    const full = Object.defineProperty(new MisuseError("full"), "settingProblem", {
      value: { code: "TOO_MANY_CALLS" },
    });
    const slow = new HeldCalls();
    vi.spyOn(zk, "create")
      .mockImplementationOnce(() =>
        slow.call().then(() => ({ path: "/q/slow", stat: statWith(), zxid: ZXID_ZERO })),
      )
      .mockRejectedValueOnce(full);
    const puts = [queue.put(1), queue.put(2)];
    await advance();
    puts.push(queue.put(3));
    await slow.reject(0, full);
    await advance(500);
    expect((await Promise.all(puts)).map((path) => path.at(-1))).toEqual(["1", "2", "3"]);
  });

  test.each([
    ["not-applied", 2],
    ["unknown", 1],
  ] as const)("that an expiry leaves %s results in %i items", async (outcome, size) => {
    const { zk, queue } = await start(0);
    vi.spyOn(zk, "create").mockRejectedValueOnce(new SessionExpiredError("expired", outcome));
    await valueOrError(queue.put(1));
    expect(await queue.size()).toBe(size);
  });
});

describe("a take that gives up after its delete", () => {
  test.each([
    ["size", 2],
    ["poll", "a"],
  ] as const)("puts the item back before the next %s", async (method, expected) => {
    const { queue, link, abortTake } = await start("a", "b");
    await abortTake();
    const result = queue[method]();
    await link.heal();
    expect(await result).toBe(expected);
  });

  test("restores the ACL", async () => {
    const { other, link, abortTake } = await start("a");
    await other.setAcl(FIRST, ACL);
    await abortTake();
    await link.heal();
    expect((await other.getAcl(FIRST)).acl).toEqual(ACL);
  });

  test("risks no duplicate with onLoss: drop", async () => {
    const { queue, link, abortTake } = await start("a", "b");
    await abortTake("drop");
    await link.heal();
    expect(await queue.poll()).toBe("b");
  });

  test("keeps an item whose ACL is masked", async () => {
    const { queue, other, link, abortTake } = await start("a");
    await other.setAcl(FIRST, [
      { ...ACL[0]!, perms: 1 },
      { perms: 31, id: { scheme: "digest", id: "ada:hash" } },
    ]);
    await abortTake();
    await link.heal();
    expect([await other.exists(FIRST), await queue.poll()]).toEqual([null, "a"]);
  });

  test("gives the item to a waiting take if the queue was created again", async () => {
    const { zk, queue, other, link, abortTake } = await start("a");
    const [aborted, waiting] = [abortTake(), queue.take()];
    await aborted;
    await other.delete("/q");
    await other.create("/q");
    const create = vi.spyOn(zk, "create");
    await link.heal();
    expect([await hasSettled(waiting), create.mock.calls]).toEqual([true, []]);
    expect(await waiting).toBe("a");
  });

  test.each([
    ["deliver", 2],
    ["drop", 1],
  ] as const)("with onLoss: %s sends %i creates if the first has no reply", async (onLoss, count) => {
    const { zk, queue } = await start("a");
    const [stop, reply] = [new AbortController(), new HeldCalls()];
    beforeCall(zk, "delete", "", reply.call);
    const taken = valueOrError(queue.take({ signal: stop.signal, onLoss }));
    await advance();
    const state = vi.spyOn(zk, "state", "get").mockReturnValue("connecting");
    stop.abort();
    expect(await taken).toMatchObject({ outcome: "unknown" });
    state.mockRestore();
    const create = vi
      .spyOn(zk, "create")
      .mockRejectedValueOnce(new ConnectionError("lost", "broke", { outcome: "unknown" }));
    await reply.resolve(0);
    expect(create).toHaveBeenCalledTimes(count);
  });
});
