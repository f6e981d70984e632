import { expect, it } from "vitest";
import type { CallOptions } from "../../../src/client/call-options.ts";
import {
  ClosedError,
  ConnectionError,
  DeadlineError,
  Int64,
  SessionExpiredError,
} from "../../../src/client/index.ts";
import { type Effect, RetryPolicy } from "../../../src/client/retry-policy.ts";
import { keeperError } from "../../support/clients/replies.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

const sessionOf = (id: number) => ({ id: new Int64(0, id), password: new Uint8Array(16), timeoutMs: 1 });
const THROTTLED = keeperError("THROTTLEDOP");
const UNKNOWN = new ConnectionError("lost", "lost", { outcome: "unknown" });

/** Runs a call that always fails, on virtual time. Returns the times of its attempts, and its error. */
async function attemptsOf(
  effect: Effect,
  failure: Error | readonly Error[],
  options: CallOptions = {},
  duringDelay?: (machine: { session: unknown }) => void,
) {
  const ports = new ManualPorts();
  const machine = { session: sessionOf(1), endError: undefined };
  const policy = new RetryPolicy(ports, { retry: { attemptsMax: 3 }, requestDeadlineMs: 60_000 }, machine);
  const times: number[] = [];
  const attempt = async (): Promise<never> => {
    times.push(ports.nowMs);
    throw Array.isArray(failure) ? failure[times.length - 1] : failure;
  };
  const ended = policy.run(effect, options, attempt).catch((error: Error) => error);
  for (await new Promise(setImmediate); ports.timers.size > 0; await new Promise(setImmediate)) {
    duringDelay?.(machine);
    if (ports.timers.size > 0) ports.tick();
  }
  return { times, error: await ended };
}

it.each<[string, Error, number[]]>([
  ["throttling", THROTTLED, [3, 3, 3]],
  ["a lost reply", UNKNOWN, [3, 3, 1]],
  ["an expired session", new SessionExpiredError(""), [1, 1, 1]],
  ["a rejection", keeperError("BADVERSION"), [1, 1, 1]],
  ["a deadline", new DeadlineError("", "not-applied"), [1, 1, 1]],
  ["a closed client", new ClosedError(""), [1, 1, 1]],
])("attempts of a read, an idempotent write and a write after %s", async (_, failure, expected) => {
  const results = await Promise.all(
    (["read", "idempotent", "write"] as const).map((effect) => attemptsOf(effect, failure)),
  );
  expect(results.map(({ times }) => times.length)).toEqual(expected);
  for (const { error } of results) expect(error).toBe(failure);
});

it.each<[unknown, number]>([
  [false, 1],
  [0, 1],
  [true, 5],
  [6, 7],
  [{ attemptsMax: 2 }, 2],
])("a call's policy %j makes %d attempts", async (retry, expected) => {
  expect((await attemptsOf("read", THROTTLED, { retry: retry as never })).times).toHaveLength(expected);
});

it("doubles the delay up to its maximum, and ends before the deadline", async () => {
  const { times } = await attemptsOf("read", THROTTLED, {
    retry: { attemptsMax: 100, initialMs: 100, maxMs: 400 },
    deadlineMs: 3000,
  });
  for (let i = 1; i < times.length; i++) {
    const longest = Math.min(400, 100 * 2 ** (i - 1));
    expect(times[i]! - times[i - 1]!).toBeGreaterThanOrEqual(longest / 2);
    expect(times[i]! - times[i - 1]!).toBeLessThanOrEqual(longest);
  }
  expect(times.at(-1)).toBeGreaterThanOrEqual(2600);
  expect(times.at(-1)).toBeLessThan(3000);
});

it.each<Effect>(["read", "idempotent", "write"])(
  "never repeats a call in another session: %s",
  async (effect) => {
    const { times, error } = await attemptsOf(
      effect,
      THROTTLED,
      {},
      (machine) => (machine.session = sessionOf(2)),
    );
    expect(times).toHaveLength(1);
    expect(error.name).toBe("SessionExpiredError");
  },
);

it("an abort during a delay keeps the outcome of the last attempt", async () => {
  const controller = new AbortController();
  const { times, error } = await attemptsOf("idempotent", UNKNOWN, { signal: controller.signal }, () =>
    controller.abort(),
  );
  expect(times).toHaveLength(1);
  expect(error).toMatchObject({ name: "AbortError", outcome: "unknown" });
});

it.each([new DeadlineError("", "not-applied"), new SessionExpiredError(""), keeperError("NOAUTH")])(
  "an earlier attempt with an unknown outcome shows in a final $name",
  async (last) => {
    const { error } = await attemptsOf("idempotent", [UNKNOWN, keeperError("THROTTLEDOP"), last]);
    expect(error).toMatchObject({ name: last.name, outcome: "unknown" });
  },
);
