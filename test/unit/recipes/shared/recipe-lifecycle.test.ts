import { getEventListeners } from "node:events";
import { describe, expect, test, vi } from "vitest";
import { AbortedError, ClosedError, ConnectionError } from "../../../../src/client/errors.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { resumeAfterDenial } from "../../../../src/recipes/shared/denials.ts";
import { followPath } from "../../../../src/recipes/shared/followed-path.ts";
import { Lifecycle } from "../../../../src/recipes/shared/lifecycle.ts";
import { Wakeup } from "../../../../src/recipes/shared/wakeup.ts";
import { readStat } from "../../../../src/recipes/shared/znode-calls.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { advance, EXPIRY_MS, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

const until = (signal?: AbortSignal) => new Deadline("the test", { signal });

async function start() {
  const world = await instantServer();
  const [onError, onWarning] = [vi.fn(), vi.fn()];
  return {
    ...world,
    onError,
    onWarning,
    lifecycle: new Lifecycle(world.zk, "the recipe", { onError, onWarning }),
  };
}

test("a recipe starts once, unless its start is undone, and stays closed", async () => {
  const { lifecycle } = await start();
  const work = vi.fn(async () => {});
  lifecycle.start(work);
  expect(() => lifecycle.start(work)).toThrow("started already");
  lifecycle.reset();
  await expect(lifecycle.waitForWork(() => 1, until())).rejects.toThrow("failed to start");
  await lifecycle.close();
  lifecycle.reset();
  lifecycle.start(work);
  expect([lifecycle.state, work.mock.calls.length]).toEqual(["closed", 1]);
});

test.each([
  [true, undefined, "running"],
  [false, expect.objectContaining({ outcome: "unknown" }), "new"],
])(
  "an aborted start awaits a write that cannot be undone (connected: %s)",
  async (isConnected, result, state) => {
    const { zk, link, lifecycle } = await start();
    let isReady = false;
    if (!isConnected) link.cut();
    const work = async () => {
      await zk.create("/a");
      isReady = true;
      lifecycle.notify();
    };
    expect([
      await valueOrError(
        lifecycle.open(
          work,
          () => isReady,
          until(AbortSignal.abort()),
          () => true,
        ),
      ),
      lifecycle.state,
    ]).toEqual([result, state]);
  },
);

test.each(["close", "fail"] as const)("%s keeps the unknown outcome of a pending call", async (method) => {
  const { zk, lifecycle } = await start();
  const call = valueOrError(
    lifecycle.call(until(), ({ options }) =>
      zk.when("closed", options).catch(() => Promise.reject(new AbortedError("aborted", "unknown"))),
    ),
  );
  await lifecycle[method](new ClosedError("closed"));
  expect(await call).toMatchObject({ name: "ClosedError", outcome: "unknown" });
});

test("finished calls leave no listener on the caller's signal", async () => {
  const { lifecycle } = await start();
  const { signal } = new AbortController();
  await lifecycle.call(until(signal), async () => {});
  await until(signal).until(Promise.resolve());
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("a deadline beyond the range of timers does not pass at once", async () => {
  await start();
  const paused = valueOrError(new Deadline("the test", { deadlineMs: 2 ** 32 }).pause(10));
  await advance(10);
  expect(await paused).toBeUndefined();
});

test.each([
  ["NOTREADONLY", 500],
  ["THROTTLEDOP", 500],
  ["APIERROR", 50],
  ["QUOTAEXCEEDED", 50],
  ["NOAUTH", 50],
  ["an oversized reply", 60_000],
] as const)("background work outlasts %s with a pause of %i ms", async (code, pauseMs) => {
  const { lifecycle } = await start();
  const oversized = Object.defineProperty(new ConnectionError("lost", "too large"), "retryable", {
    value: false,
  });
  const step = vi.fn().mockRejectedValueOnce(code === "an oversized reply" ? oversized : keeperError(code));
  void valueOrError(lifecycle.retry(() => lifecycle.retryOversized(step, until()), until()));
  await advance(pauseMs - 1);
  expect(step).toHaveBeenCalledTimes(1);
  await advance(1);
  expect(step).toHaveBeenCalledTimes(2);
});

test("an enclosing loop does not repeat work that an ACL denies", async () => {
  const { zk } = await start();
  const deadline = Object.assign(until(), { hasWaited: true });
  const work = vi.fn(() => Promise.reject(keeperError("NOAUTH")));
  const probes = vi.spyOn(zk, "exists");
  await valueOrError(resumeAfterDenial(zk, deadline, () => resumeAfterDenial(zk, deadline, work)));
  expect([work.mock.calls.length, probes.mock.calls.length]).toEqual([2, 2]);
});

describe("a followed path", () => {
  async function following() {
    const world = await start();
    const watch = vi.spyOn(world.zk, "watch");
    const follow = async (isRecursive: boolean) => {
      const [stop, events] = [new AbortController(), [] as string[]];
      await followPath(
        world.zk,
        world.lifecycle,
        { path: "/a", isRecursive, listener: ({ type, path }) => events.push(`${type} ${path}`) },
        until(stop.signal),
      );
      return { stop, events, mode: watch.mock.lastCall![1]?.mode };
    };
    return { ...world, watch, follow };
  }

  test("stays recursive for as long as any recipe needs that", async () => {
    const { zk, follow } = await following();
    const [first, second] = [await follow(true), await follow(true)];
    first.stop.abort();
    const plain = await follow(false);
    await zk.createAll("/a/b");
    await advance();
    expect(plain).toMatchObject({ mode: "persistent-recursive", events: ["created /a"] });
    for (const { stop } of [second, plain]) stop.abort();
    expect((await follow(false)).mode).toBe("persistent");
  });

  test("reports a gap after each removal of its watch, and ends with its view", async () => {
    const { zk, watch, follow, lifecycle, onWarning, onError } = await following();
    const { events } = await follow(false);
    for (let count = 0; count < 2; count++) await zk.removeWatches("/a").then(() => advance());
    (await watch.mock.results.at(-1)!.value).onEnded("viewClosed");
    await advance();
    expect([events, lifecycle.state, onWarning.mock.calls.length, onError.mock.calls]).toEqual([
      ["gap /a", "gap /a"],
      "closed",
      1,
      [],
    ]);
  });
});

describe("a wakeup", () => {
  test("notifies of a removed watch, and then adds it again", async () => {
    const { zk } = await start();
    const wakeup = new Wakeup();
    const follow = () => wakeup.follow(zk, ["/a", "/b"], until());
    expect([await follow(), await follow(), await wakeup.waitAtMost(0, until())]).toEqual([
      true,
      false,
      false,
    ]);
    await zk.removeWatches("/b");
    await advance();
    expect([await wakeup.waitAtMost(0, until()), await follow()]).toEqual([true, true]);
  });

  test("trusts no read of an expired session", async () => {
    const { zk, link } = await start();
    const wakeup = new Wakeup();
    wakeup.notifyOnEnd(zk);
    await readStat(zk, "/a", until(), wakeup);
    link.cut();
    expect(wakeup.isUnchanged("/a")).toBe(true);
    await advance(EXPIRY_MS);
    await link.heal();
    expect(wakeup.isUnchanged("/a")).toBe(false);
  });
});
