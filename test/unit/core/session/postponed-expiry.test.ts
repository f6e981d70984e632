import { expect, test } from "vitest";
import { SessionTracker } from "../../../../src/core/session/session-tracker.ts";

test("a silent session gets extra time from one interruption only, and at most its timeout", () => {
  const sessions = new SessionTracker({ tickTimeMs: 1000, serverId: 1, startedAtElapsedMs: 7 });
  const session = sessions.create(4000, false, 0);
  const postpone = (interruption: number, waitedMs: number, nowMs: number) => [
    sessions.postponeExpiry(interruption, waitedMs, nowMs),
    session.expiresAtMs,
  ];
  expect(postpone(1, 9000, 0)).toEqual([false, 5000]);
  expect(postpone(2, 2000, 4500)).toEqual([true, 7000]);
  expect(postpone(2, 9000, 6500)).toEqual([true, 11_000]);
  expect(postpone(3, 2000, 10_500)).toEqual([false, 11_000]);
});
