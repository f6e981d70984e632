import { describe, expect, onTestFinished, test, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { Isolation } from "../../../../src/recipes/queues/isolation.ts";
import type { WorkOptions } from "../../../../src/recipes/queues/queue-worker.ts";
import { UnrecoverableError } from "../../../../src/recipes/queues/unrecoverable-error.ts";
import { WorkerQueue } from "../../../../src/recipes/queues/worker-queue.ts";
import { textCodec } from "../../../../src/recipes/shared/codecs.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

const IDLE_MS = 300_000;

async function start(queueOptions = {}) {
  const world = await instantServer();
  const queue = new WorkerQueue<string>(world.zk, "/q", { onError() {}, ...queueOptions });
  await world.other.createAll("/q/taken");
  const handlers = new HeldCalls();
  const [values, events] = [[] as string[], [] as string[]];
  const work = async (options: WorkOptions<string> = {}) => {
    const worker = queue.work((value) => {
      values.push(value);
      return handlers.call();
    }, options);
    worker.on(({ type, attempt }) => events.push(`${type} ${attempt}`));
    onTestFinished(async () => {
      void valueOrError(worker.stop());
      for (let at = 0; at < handlers.count; at++) await handlers.resolve(at);
    });
    await advance();
    return worker;
  };
  /** Adds a job whose first attempt was interrupted, and whose backoff is over. */
  const putInterrupted = async (value: string) => {
    await world.other.set(`/q/entries/${await queue.put(value)}`, `"${value}"`);
    await advance(1000);
  };
  const lockCount = async () => (await world.other.children("/q/taken")).children.length;
  return { ...world, queue, handlers, values, events, work, putInterrupted, lockCount };
}

test("a job may have exactly 1,000,000 bytes", async () => {
  const { queue } = await start({ codec: textCodec });
  await queue.put("x".repeat(1_000_000));
  await expect(queue.put("x".repeat(1_000_001))).rejects.toThrow("at most 1000000 bytes");
});

test("a put with onLoss: again is repeated", async () => {
  const { queue, link } = await start();
  await queue.put("a");
  link.loseReplyOf("create");
  void valueOrError(queue.put("b", { onLoss: "again" }));
  await advance();
  await link.heal();
  expect(await queue.size()).toBe(3);
});

test("a fractional delay is rounded up", async () => {
  const { queue, work, values } = await start();
  await queue.put("a", { delayMs: 10.5 });
  await work();
  await advance(10);
  expect(values).toEqual([]);
  await advance(1);
  expect(values).toEqual(["a"]);
});

test("a worker finds delayed jobs after its watch was removed", async () => {
  const { zk, queue, work, values } = await start();
  await queue.put("later", { delayMs: 60_000 });
  await work();
  await zk.removeWatches("/q/delayed");
  await advance();
  await queue.put("a", { delayMs: 1 });
  await advance(1);
  expect(values).toEqual(["a"]);
});

test("a stopped worker leaves no watch", async () => {
  const { zk, work } = await start();
  const worker = await work();
  const unwatch = vi.spyOn(zk, "unwatch");
  await worker.stop();
  const paths = ["/q/delayed", "/q/entries", "/q/keys", "/q/taken"];
  expect(new Set(unwatch.mock.calls.map(([path]) => path))).toEqual(new Set(paths));
});

test("drained follows a chain of delayed and immediate jobs", async () => {
  const { queue, work, handlers } = await start();
  await queue.put("a", { delayMs: 1 });
  const drained = queue.drained();
  await work();
  for (const delayMs of [0, 1, 0]) {
    await advance(1);
    await queue.put("next", { delayMs });
    await handlers.resolve(handlers.count - 1);
    expect(await hasSettled(drained)).toBe(false);
  }
  await handlers.resolve(3);
  await drained;
});

test("each finished job frees one slot", async () => {
  const { queue, work, handlers } = await start();
  for (const value of "abcdef") await queue.put(value);
  await work({ concurrency: 2 });
  for (const at of [0, 1, 2]) {
    await handlers.resolve(at);
    expect(handlers.count).toBe(at + 3);
  }
});

test("a finished job leaves no timer that would keep the process alive", async () => {
  const { queue, work, handlers } = await start();
  await queue.put("a");
  const [set, clear] = [vi.spyOn(globalThis, "setTimeout"), vi.spyOn(globalThis, "clearTimeout")];
  await work({ timeoutMs: 54_321 });
  await handlers.resolve(0);
  const timer = set.mock.results[set.mock.calls.findIndex(([, ms]) => ms === 54_321)]!.value;
  expect(clear.mock.calls.flat().includes(timer)).toBe(true);
});

test("the backoff doubles up to its limit, and a stop ends it", async () => {
  const { queue, work, handlers, lockCount } = await start();
  await queue.put("a");
  const worker = await work({ backoff: { initialMs: 100, maxMs: 250 } });
  for (const [at, delayMs] of [100, 200, 250].entries()) {
    await handlers.reject(at, new Error("failed"));
    await advance(delayMs - 1);
    expect(handlers.count).toBe(at + 1);
    await advance(1);
    expect(handlers.count).toBe(at + 2);
  }
  await handlers.reject(3, new Error("failed"));
  expect([await hasSettled(worker.stop()), await lockCount()]).toEqual([true, 0]);
});

test.each([
  ["times out", "dead 1"],
  ["is cut off", "failed 1"],
  ["loses its job", "failed 1"],
])("a last attempt that %s ends as %s", async (fault, event) => {
  const { other, link, queue, work, handlers, events } = await start();
  await queue.put("a");
  await work({ attemptsMax: 1, timeoutMs: 100, onSuspended: "stop" });
  if (fault === "is cut off") link.cut();
  if (fault === "loses its job") await other.deleteAll("/q/entries");
  await advance(fault === "times out" ? 100 : 0);
  await handlers.reject(0, new Error("failed"));
  expect(events).toEqual([event]);
});

describe("an UnrecoverableError", () => {
  test.each([UnrecoverableError, class Subclass extends UnrecoverableError {}])(
    "skips the remaining attempts (%#)",
    async (Class) => {
      const { queue, work, handlers } = await start();
      await queue.put("a");
      await work();
      await handlers.reject(0, new Class("no such customer", { cause: new Error("404") }));
      expect(await queue.deadLetters()).toMatchObject([
        { value: "a", attempts: 1, error: "no such customer: 404" },
      ]);
    },
  );

  test("does not count after the signal has aborted, which may have caused it", async () => {
    const { queue, work, handlers, link, events } = await start();
    await queue.put("a");
    await work({ onSuspended: "stop" });
    link.cut();
    await advance(8000);
    await handlers.reject(0, new UnrecoverableError("cancelled"));
    expect(events).toEqual(["failed 1"]);
  });
});

describe("an extra attempt", () => {
  async function behindAnother() {
    const world = await start();
    await world.queue.put("a");
    await world.putInterrupted("extra");
    await world.queue.put("b");
    return { ...world, worker: await world.work({ attemptsMax: 1, concurrency: 3 }) };
  }

  test("runs alone, and leaves the rest of its batch to other workers", async () => {
    const { values, handlers, lockCount } = await behindAnother();
    expect([values, await lockCount()]).toEqual([["a"], 2]);
    await handlers.resolve(0);
    expect(values).toEqual(["a", "extra"]);
    await handlers.resolve(1);
    expect(values).toEqual(["a", "extra", "b"]);
  });

  test("does not wait for a handler that ignores its signal", async () => {
    const { values, other } = await behindAnother();
    await other.delete("/q/taken/entry-100-0000000000");
    await advance(3000);
    expect(values).toEqual(["a", "extra"]);
  });

  test("passes to the next worker if its own stops first", async () => {
    const { values, handlers, worker, work } = await behindAnother();
    await Promise.all([worker.stop(), handlers.resolve(0)]);
    await work({ attemptsMax: 1 });
    expect(values).toEqual(["a", "extra"]);
  });

  test("is admitted once the retries and suspects of all other workers have ended", async () => {
    const [isolation, onAdmissible] = [new Isolation(), vi.fn()];
    const running = [
      isolation.admit({}, "retry"),
      isolation.admit({}, "suspect"),
      isolation.admit({}, "retry"),
    ];
    expect(isolation.admit({}, "suspect")).toBeUndefined();
    isolation.onAdmissible({}, "extra", onAdmissible);
    for (const leave of running) {
      expect(onAdmissible).not.toHaveBeenCalled();
      leave!();
      await nextTurn();
    }
    expect(onAdmissible).toHaveBeenCalledOnce();
  });
});

describe("jobs that the codec rejects", () => {
  async function rejected() {
    const world = await start({
      codec: {
        encode: textCodec.encode,
        decode() {
          throw new Error("unknown version");
        },
      },
    });
    for (const priority of [2, 1]) await world.queue.put("a", { priority });
    await world.work();
    return world;
  }

  test("all become dead letters after five idle minutes", async () => {
    const { events } = await rejected();
    await advance(IDLE_MS - 1);
    expect(events).toEqual([]);
    await advance(1);
    expect(events).toEqual(["dead 0", "dead 0"]);
  });

  test.each(["/q/taken/job", "/q/delayed/taken/job"])("stay while another worker has %s", async (lock) => {
    const { events, other } = await rejected();
    await other.createAll(lock);
    await advance(IDLE_MS);
    expect(events).toEqual([]);
  });

  test("stay during an outage", async () => {
    const { events, zk } = await rejected();
    await advance(IDLE_MS - 1);
    vi.spyOn(zk, "state", "get").mockReturnValueOnce("connecting");
    await advance(1);
    expect(events).toEqual([]);
  });
});

describe("the error of a job that waits for a retry", () => {
  async function failing() {
    const onError = vi.fn();
    const { queue, zk } = await start({ onError });
    const logged = vi.fn();
    vi.spyOn(zk, "recipeLog", "get").mockReturnValue({
      warn: (_: unknown, text: string) => logged(text),
    } as never);
    const clock = vi.spyOn(performance, "now").mockReturnValue(0);
    const worker = queue.work(() => Promise.reject(new Error("401")), { backoff: { initialMs: 600_000 } });
    onTestFinished(() => {
      clock.mockRestore();
      void valueOrError(worker.stop());
    });
    const fail = async (atMs: number) => {
      clock.mockReturnValue(atMs);
      await queue.put("a");
      await advance();
    };
    return { onError, logged, worker, fail };
  }

  test("is logged once a minute, and does not go to onError", async () => {
    const { onError, logged, fail } = await failing();
    for (const atMs of [0, 1, 59_999, 60_000]) await fail(atMs);
    expect(logged.mock.calls.flat()).toEqual([
      "/q/entries/entry-100-0000000000 will be retried, because attempt 1 has failed: 401",
      expect.stringMatching(/0003 will be retried.* \(2 more since the last message\): 401$/),
    ]);
    expect(onError).not.toHaveBeenCalled();
  });

  test("goes only to a listener, if there is one", async () => {
    const { logged, worker, fail } = await failing();
    const listener = vi.fn();
    worker.on(listener);
    await fail(0);
    expect([listener.mock.calls.length, logged.mock.calls]).toEqual([1, []]);
  });
});
