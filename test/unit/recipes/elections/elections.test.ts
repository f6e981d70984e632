import { once } from "node:events";
import { describe, expect, test, vi } from "vitest";
import { LeaderLatch } from "../../../../src/recipes/elections/leader-latch.ts";
import { LeaderSelector } from "../../../../src/recipes/elections/leader-selector.ts";
import type { HoldOptions } from "../../../../src/recipes/holds/hold.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, delayNext, deny, observedServer } from "../../../support/recipes/instant-steps.ts";

async function start(options: HoldOptions = {}) {
  const world = await observedServer();
  const latch = new LeaderLatch(world.zk, "/e", { id: "", ...world.reports, ...options }).start();
  const hold = await latch.lead();
  const rival = new LeaderLatch(world.other, "/e", { id: "rival" }).start();
  await advance();
  return { ...world, latch, hold, rival };
}

describe("a latch that has resigned", () => {
  test("competes again once it has a listener", async () => {
    const { latch, hold } = await start();
    await hold.release();
    await advance();
    expect(await latch.participants()).toEqual(["rival"]);
    latch.on(() => {});
    await advance();
    expect(await latch.participants()).toEqual(["rival", ""]);
  });

  test.each([
    [[100], false],
    [[100, 9000], true],
  ])("with calls that wait for %j ms leads after 100 ms: %s", async (limits, leads) => {
    const { latch, hold, rival, link } = await start();
    await hold.release();
    for (const deadlineMs of limits) void valueOrError(latch.lead({ deadlineMs }));
    await advance(100);
    await rival.close();
    await advance();
    expect(latch.isLeader).toBe(leads);
    link.cut();
    await link.heal();
    expect(await latch.participants()).toEqual(leads ? [""] : []);
  });

  test("stops listing the candidates", async () => {
    const { zk, hold, rival } = await start();
    await hold.release();
    await advance();
    const children = vi.spyOn(zk, "children");
    await rival.close();
    await advance();
    expect(children).not.toHaveBeenCalled();
  });
});

test("a listener can resign at once", async () => {
  const { latch, rival } = await start();
  const types: string[] = [];
  rival.on(({ type, hold }) => void (types.push(type) === 1 && hold.release()));
  await latch.close();
  await advance();
  expect(types).toEqual(["lead", "loss", "lead"]);
});

test("a lost term that is released late does not affect the next one", async () => {
  const { latch, hold, link } = await start({ onSuspended: "stop" });
  link.cut();
  await link.heal();
  await hold.release();
  await advance();
  expect(latch.fencingToken).toBe(hold.fencingToken);
});

test("a term that is released during the reconnect is not resumed", async () => {
  const { zk, latch, hold, link } = await start({ onSuspended: "stop" });
  const listener = vi.fn();
  link.cut();
  await advance();
  latch.on(listener);
  const proceed = delayNext(zk, "delete");
  void hold.release();
  await link.heal();
  await proceed();
  expect([listener.mock.calls, await latch.participants()]).toEqual([[], ["rival", ""]]);
});

test("only the leader's close waits for the end of an outage", async () => {
  const { zk, latch, link, rival } = await start();
  const follower = new LeaderLatch(zk, "/e").start();
  await advance();
  link.cut();
  await advance();
  expect([await hasSettled(latch.close()), await hasSettled(follower.close())]).toEqual([false, true]);
  await link.heal();
  expect(await rival.participants()).toEqual(["rival"]);
});

test("a candidate that may not read its predecessor blocks nobody, and returns later", async () => {
  const { zk, rival, reports } = await start();
  const permit = deny(zk, "get", /latch-0+1$/);
  new LeaderLatch(zk, "/e", { id: "third", ...reports }).start();
  await advance();
  expect(await rival.participants()).toEqual(["", "rival"]);
  permit();
  await advance(100);
  expect(await rival.participants()).toEqual(["", "rival", "third"]);
});

test("a twin at the end of a long queue is reported, and so is a mixture, each once", async () => {
  const { zk, other, reports } = await start();
  for (const data of "abcdefghijk") await other.create("/e/lock-", { data, mode: "ephemeral-sequential" });
  const onWarning = vi.fn();
  new LeaderLatch(zk, "/e", { id: "k", onWarning }).start();
  await advance();
  expect([reports.onWarning.mock.calls.length, onWarning.mock.calls.length]).toEqual([1, 2]);
});

describe("a selector", () => {
  test.each([
    [1, 1],
    [3, 3],
  ])("with terms: %d leads %i times", async (terms, expected) => {
    const { zk, paths, reports } = await observedServer();
    const selector = new LeaderSelector(zk, "/e", reports);
    let calls = 0;
    await selector.run(() => void (++calls > expected && selector.close()), { terms });
    expect([calls, await paths("/e"), reports.onWarning.mock.calls]).toEqual([expected, [], []]);
  });

  test("leaves and rejects if its callback fails", async () => {
    const { zk, paths } = await observedServer();
    await expect(
      new LeaderSelector(zk, "/e").run(() => Promise.reject(new Error("broken")), { terms: 2 }),
    ).rejects.toThrow("broken");
    expect(await paths("/e")).toEqual([]);
  });

  test("stops a callback that has released its hold, and ignores its error", async () => {
    const { zk } = await observedServer();
    const selector = new LeaderSelector(zk, "/e");
    const run = selector.run(async (hold, signal) => {
      await hold.release();
      await once(signal, "abort");
      throw signal.reason;
    });
    await advance();
    await atOnce(Promise.all([selector.close(), run]));
  });
});

test("a leader that leaves because of a denial has not resigned", async () => {
  const { zk, latch, rival, link } = await start();
  await rival.close();
  await advance();
  link.cut();
  vi.spyOn(zk, "children").mockRejectedValueOnce(keeperError("NOAUTH"));
  await link.heal();
  await advance(100);
  expect(latch.isLeader).toBe(true);
});
