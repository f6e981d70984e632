import { once } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "../../../../src/client/index.ts";
import { LeaderLatch } from "../../../../src/recipes/elections/leader-latch.ts";
import { LeaderSelector } from "../../../../src/recipes/elections/leader-selector.ts";
import { Hold } from "../../../../src/recipes/holds/hold.ts";
import { Lock, type LockOptions } from "../../../../src/recipes/locks/lock.ts";
import { MultiLock } from "../../../../src/recipes/locks/multi-lock.ts";
import { ReadWriteLock } from "../../../../src/recipes/locks/read-write-lock.ts";
import { Semaphore } from "../../../../src/recipes/locks/semaphore.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, deny, observedServer } from "../../../support/recipes/instant-steps.ts";

const semaphore = (zk: Client, options: LockOptions) => new Semaphore(zk, "/l", { ...options, maxLeases: 1 });
const SOURCES: Record<string, (zk: Client, options: LockOptions) => Promise<Hold | undefined>> = {
  "Lock.acquire": (zk, options) => new Lock(zk, "/l", options).acquire(),
  "Lock.tryAcquire": (zk, options) => new Lock(zk, "/l", options).tryAcquire(),
  "a renewal": async (zk, options) => {
    await using first = await new Lock(zk, "/l", options).acquire();
    return first.renew();
  },
  "MultiLock.acquire": async (zk, options) =>
    (await new MultiLock(zk, ["/l", "/l"], options).acquire()).holds[0],
  acquireRead: (zk, options) => new ReadWriteLock(zk, "/l", options).acquireRead(),
  acquireWrite: (zk, options) => new ReadWriteLock(zk, "/l", options).acquireWrite(),
  async downgrade(zk, options) {
    const lock = new ReadWriteLock(zk, "/l", options);
    await using write = await lock.acquireWrite();
    return await lock.downgrade(write);
  },
  "Semaphore.acquire": (zk, options) => semaphore(zk, options).acquire(),
  "Semaphore.tryAcquire": (zk, options) => semaphore(zk, options).tryAcquire(),
  LeaderLatch: (zk, { onSuspended }) => new LeaderLatch(zk, "/l", { id: "me", onSuspended }).start().lead(),
  LeaderSelector: (zk, { onSuspended, layout }) =>
    new Promise((resolve) => {
      const selector = new LeaderSelector(zk, "/l", { id: "me", onSuspended, layout });
      void valueOrError(
        selector.run((hold, signal) => {
          resolve(hold);
          return once(signal, "abort");
        }),
      );
    }),
};

describe.each(Object.entries(SOURCES))("a hold from %s", (_, acquire) => {
  test.each([
    ["stop", "curator", [false, false]],
    ["grace", "kazoo", [true, false]],
    [undefined, "curator", [true, false]],
    ["keep", "curator", [true, true]],
  ] as const)("has its data and follows onSuspended: %s (%s)", async (onSuspended, layout, expected) => {
    const { zk, link, text } = await observedServer();
    const hold = (await atOnce(acquire(zk, { onSuspended, layout, data: "me" })))!;
    expect(await text(hold.path)).toBe("me");
    await advance();
    link.cut();
    const states = [];
    for (const ms of [100, 8000]) {
      await advance(ms);
      states.push(hold.isHeld);
    }
    expect(states).toEqual(expected);
  });
});

async function start(options: LockOptions = {}) {
  const world = await observedServer();
  const hold = await new Lock(world.zk, "/l", options).acquire();
  await advance(10);
  return { ...world, hold };
}

test("a hold outlasts a write to its znode, but not a replacement, which its release leaves alone", async () => {
  const { other, hold, text } = await start();
  await other.set(hold.path, "note");
  await advance();
  expect(hold.isHeld).toBe(true);
  await Promise.all([other.delete(hold.path), other.create(hold.path, { data: "new" })]);
  await advance();
  expect(hold.signal.reason).toMatchObject({
    reason: "deleted",
    path: hold.path,
    retryable: true,
    outcome: "unknown",
  });
  expect(() => hold.reenter()).toThrow("somebody deleted");
  await hold.release();
  expect(await text(hold.path)).toBe("new");
});

test.each(["deleted", "suspended"])(
  "a hold that may no longer read its znode is lost as %s",
  async (reason) => {
    const { zk, other, hold } = await start();
    deny(zk, "get", /lock/);
    await (reason === "deleted" ? other.delete(hold.path) : other.set(hold.path, ""));
    await advance();
    expect(hold.signal.reason).toMatchObject({ reason });
  },
);

test("a released hold neither releases its renewal nor is lost later", async () => {
  const { hold, paths, link } = await start({ onSuspended: "stop" });
  const renewed = hold.renew();
  await hold.release();
  await hold.release();
  expect(await paths("/l")).toEqual([hold.path]);
  link.cut();
  await advance();
  expect([hold.signal.aborted, renewed.signal.aborted]).toEqual([false, true]);
});

test.each([
  ["closed", "was closed"],
  ["authFailed", "was closed"],
  ["expired", "has expired"],
] as const)("the signal notices the state %s before its event", async (state, message) => {
  const { zk, hold } = await start();
  vi.spyOn(zk, "session", "get").mockReturnValueOnce(undefined);
  vi.spyOn(zk, "state", "get").mockReturnValueOnce(state);
  expect(() => hold.signal.throwIfAborted()).toThrow(message);
});

describe("grace", () => {
  test("continues for the remaining holds when one gives it up", async () => {
    const { zk, hold, link } = await start({ onSuspended: "grace" });
    const second = await new Lock(zk, "/m", { onSuspended: "grace" }).acquire();
    await hold.release();
    await advance(20_000);
    link.cut();
    await advance();
    expect([hold.isHeld, second.isHeld]).toEqual([false, true]);
  });

  test("tries each hold's path while writes are denied, and then lasts only as long as the connection", async () => {
    const { zk, hold, link } = await start({ onSuspended: "grace" });
    await new Lock(zk, "/m", { onSuspended: "grace" }).acquire();
    const multi = vi.spyOn(zk, "multi").mockRejectedValue(keeperError("NOAUTH"));
    await advance(40_000);
    expect(multi.mock.calls.slice(0, 3).map(([ops]) => ops[0]!.path)).toEqual(["/l", "/m", "/l"]);
    expect(hold.isHeld).toBe(true);
    link.cut();
    await advance();
    expect(hold.isHeld).toBe(false);
  });

  test("gives a later hold its own time for the first write", async () => {
    const { zk, hold } = await start({ onSuspended: "grace" });
    const kept = await new Lock(zk, "/m", { onSuspended: "keep" }).acquire();
    await hold.release();
    await advance(30_000);
    vi.spyOn(zk, "multi").mockReturnValue(new Promise(() => {}));
    const later = new Hold(zk, kept.znode);
    await advance(19_999);
    expect(later.isHeld).toBe(true);
    await advance(1);
    expect(later.isHeld).toBe(false);
  });

  test.each(["lock", "latch"])(
    "resumes a lost %s only after the reply to a write, even a denial",
    async (kind) => {
      const { zk, link } = await observedServer();
      const options = { onSuspended: "grace" } as const;
      const recipe =
        kind === "lock" ? new Lock(zk, "/l", options) : new LeaderLatch(zk, "/l", options).start();
      const acquire = () => (recipe instanceof Lock ? recipe.acquire({ owner: 1 }) : recipe.lead());
      const { path } = await acquire();
      link.cut();
      await advance(8000);
      const writes = new HeldCalls();
      beforeCall(zk, "multi", "", writes.call);
      await link.heal();
      const resumed = acquire();
      expect(await hasSettled(resumed)).toBe(false);
      await writes.reject(0, keeperError("NOAUTH"));
      expect(await atOnce(resumed)).toMatchObject({ path, isHeld: true });
    },
  );
});

test("after a reconnect, grace no longer waits for its first write", async () => {
  const { zk, hold: kept, link } = await start({ onSuspended: "keep" });
  vi.spyOn(zk, "multi").mockReturnValue(new Promise(() => {}));
  await advance(6000);
  const hold = new Hold(zk, kept.znode);
  link.cut();
  await link.heal();
  expect(hold.isHeld).toBe(true);
  await advance(17_000);
  expect(hold.isHeld).toBe(false);
});

test.each([false, true])(
  "a denied renewal keeps a hold with grace only on its own connection (reconnected: %s)",
  async (reconnects) => {
    const { zk, hold, link } = await start({ onSuspended: "grace" });
    await advance(3000);
    vi.spyOn(zk, "multi")
      .mockRejectedValueOnce(keeperError("NOAUTH"))
      .mockReturnValue(new Promise(() => {}));
    await advance(3000);
    if (reconnects) link.cut();
    await link.heal();
    await advance(24_000);
    expect(hold.isHeld).toBe(!reconnects);
  },
);

test.each([
  ["stall", 24_000, /: no write of the last 24000 ms was confirmed/],
  [
    "broken connection",
    7500,
    /: the connection broke or is blocked, and no write of the last 7500 ms was confirmed/,
  ],
])("after a %s, the LostError says that no write was confirmed", async (fault, ms, message) => {
  const { zk, hold, link } = await start();
  if (fault === "stall") vi.spyOn(zk, "multi").mockReturnValue(new Promise(() => {}));
  else link.cut();
  await advance(ms);
  expect(hold.signal.reason).toMatchObject({ reason: "suspended", message: expect.stringMatching(message) });
});

describe("a process that has not run", () => {
  /** Both clocks go on, but no timer fires. */
  function block(ms: number): void {
    const now = performance.now.bind(performance);
    const spy = vi.spyOn(performance, "now").mockImplementation(() => now() + ms);
    onTestFinished(() => spy.mockRestore());
    vi.setSystemTime(Date.now() + ms);
  }

  test.each([
    ["grace", 25_000],
    ["grace", 60_000],
    ["stop", 60_000],
  ] as const)("is named by the LostError, with %s after %i ms", async (onSuspended, ms) => {
    const { hold } = await start({ onSuspended });
    block(ms);
    expect(hold.signal.aborted).toBe(true);
    expect(hold.signal.reason.message).toMatch(/: this process was paused or blocked its event loop/);
    expect(Number(/about (\d+) ms/.exec(hold.signal.reason.message)![1])).toBeCloseTo(ms, -2);
  });

  test("is not blamed for a stall that begins after the next confirmed renewal", async () => {
    const { zk, hold } = await start();
    block(7000);
    await advance(6000);
    vi.spyOn(zk, "multi").mockReturnValue(new Promise(() => {}));
    await advance(24_000);
    expect(hold.signal.reason.message).toMatch(/The ensemble may have stalled/);
  });
});

describe("a machine that has slept", () => {
  /** The wall clock jumps, whereas the monotonic clock and the timers have stood still. */
  const sleep = (ms: number) => vi.setSystemTime(Date.now() + ms);

  test.each([
    [undefined, [5000], true],
    [undefined, [25_000], false],
    [undefined, [13_000, 13_000], false],
    ["stop", [5000], true],
    ["stop", [30_000], false],
    ["keep", [3_600_000], true],
  ] as const)("with onSuspended: %s, for %j ms, still holds: %s", async (onSuspended, sleeps, isHeld) => {
    const { hold } = await start({ onSuspended });
    const aborted = sleeps.map((ms) => sleep(ms) && hold.signal.aborted);
    expect(aborted.at(-1)).toBe(!isHeld);
    if (!isHeld) expect(hold.signal.reason.message).toContain("the machine has slept");
  });

  test.each([undefined, "stop"] as const)("tells a listener (onSuspended: %s)", async (onSuspended) => {
    const { hold } = await start({ onSuspended });
    const listener = vi.fn();
    hold.signal.addEventListener("abort", listener);
    sleep(60_000);
    await advance(3000);
    expect(listener).toHaveBeenCalledOnce();
  });

  test("ends a hold whose renewals are denied", async () => {
    const { zk, hold } = await start();
    vi.spyOn(zk, "multi").mockRejectedValue(keeperError("NOAUTH"));
    await advance(41_000);
    sleep(60_000);
    expect(hold.isHeld).toBe(false);
  });

  test.each([undefined, "stop"] as const)(
    "does not add up short sleeps (onSuspended: %s)",
    async (onSuspended) => {
      const { hold } = await start({ onSuspended });
      for (let n = 0; n < 10; n++) {
        sleep(10_000);
        await advance(15_000);
      }
      expect(hold.isHeld).toBe(true);
    },
  );
});
