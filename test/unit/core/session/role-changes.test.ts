import { expect, test } from "vitest";
import { SessionTracker, type SessionTrackerOptions } from "../../../../src/core/session/session-tracker.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";

const trackerOf = (options: Partial<SessionTrackerOptions> = {}) =>
  new SessionTracker({ tickTimeMs: 100, serverId: 1, startedAtElapsedMs: 0, ...options });

test("an adopted session replaces its recovered copy, and forgets its owner and its pending close", () => {
  const previous = trackerOf();
  const session = previous.create(1000, false, 0);
  previous.startClosing(session);
  const next = trackerOf();
  next.trackRecovered(session.id, 1000, 0);
  next.adopt(session, 500);
  expect(next.check(session.id, 7)).toBe(ErrorCode.OK);
  expect([next.takeExpired(1500), next.takeExpired(1600)]).toEqual([[], [session]]);
});

test("a session that is adopted within the tick of its last request still expires", () => {
  const session = trackerOf().create(1000, true, 0);
  const next = trackerOf();
  next.adopt(session, 1);
  expect(next.takeExpired(1100)).toEqual([session]);
});

test("a learner reports an active session once, and none that is recovered, local or removed", () => {
  const tracker = trackerOf({ expiresGlobal: false });
  const active = tracker.create(1000, false, 0);
  tracker.trackRecovered(new Int64(2, 1), 1000, 0);
  tracker.create(1000, true, 0);
  tracker.remove(tracker.create(1000, false, 0).id);
  expect([[...tracker.takeTouched()], [...tracker.takeTouched()]]).toEqual([[active], []]);
});

test("consent covers only the sessions that had timed out by then, and an older one does not withdraw it", () => {
  const tracker = trackerOf({ needsConsent: true });
  const early = tracker.create(1000, false, 0);
  tracker.create(2000, false, 0);
  const local = tracker.create(3000, true, 0);
  tracker.allowExpiry(1500);
  tracker.allowExpiry(500);
  expect(tracker.takeExpired(5000)).toEqual([early, local]);
});

test("an adopted session does not wait for a confirmation that the previous role has asked for", () => {
  const session = trackerOf().create(1000, false, 0);
  session.isAwaitingBatch = true;
  trackerOf().adopt(session, 0);
  expect(session.isAwaitingBatch).toBe(false);
});

test("a new session skips all recovered ids, and is listed with them in the order of expiry", () => {
  const [previous, next] = [trackerOf(), trackerOf()];
  for (const ms of [1000, 200, 10_000]) next.trackRecovered(previous.create(ms, false, 0).id, ms, 0);
  next.create(800, false, 0);
  expect(next.globalCount).toBe(4);
  expect(next.global.list().map(({ expiresAtMs }) => expiresAtMs)).toEqual([300, 900, 1100, 10_100]);
});
