import { expect, test, vi } from "vitest";
import { decodeLease } from "../../../../../src/core/zab/leases/lease-packets.ts";
import { LeasePromises } from "../../../../../src/core/zab/leases/lease-promises.ts";
import { LeaseRounds } from "../../../../../src/core/zab/leases/lease-rounds.ts";
import { Oracle } from "../../../../../src/core/zab/oracle.ts";
import { ServedLearner } from "../../../../../src/core/zab/serving-learners/served-learner.ts";
import { override } from "../../../../support/override.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";

/** Three of five voters run, so each of them is a holder. */
function leading() {
  const allowExpiry = vi.fn();
  const parts = leaderParts({ server: { sessions: { allowExpiry, global: {} } } });
  const { context, join, learners, sent, state } = parts;
  const promises = new LeasePromises(context);
  Object.assign(state, { promises });
  join(2);
  join(3);
  const rounds = new LeaseRounds(context, learners);
  const query = () => decodeLease(sent.at(-1)!.data);
  const reply = (sid: number, message = query()) => rounds.replied(learners.get(sid)!, message);
  function next() {
    state.nowMs += 10;
    rounds.tick(true);
    return query();
  }
  return { ...parts, allowExpiry, promises, rounds, reply, next };
}

test("replies to different rounds neither extend the leases nor allow an expiry for the later one", () => {
  const { allowExpiry, next, promises, reply } = leading();
  const first = next();
  reply(2, first);
  reply(3, first);
  const second = next();
  reply(2, second);
  next();
  expect([promises.extension.untilMs, allowExpiry.mock.lastCall]).toEqual([1610, [1010]]);
  reply(3, second);
  next();
  expect([promises.extension.untilMs, allowExpiry.mock.lastCall]).toEqual([1620, [1020]]);
});

test("a voter consents only when all of its holders have reported", () => {
  const { allowExpiry, next, reply } = leading();
  const first = next();
  reply(2, { ...first, holders: [1, 5, 3] });
  reply(3, first);
  expect(allowExpiry).not.toHaveBeenCalled();
});

test("a new holder does not inherit the extension that was promised to the earlier holders", () => {
  const { join, learners, next, reply } = leading();
  const first = next();
  reply(2, first);
  reply(3, first);
  learners.forget(learners.get(3)!);
  join(4);
  reply(4, next());
  expect(next()).toMatchObject({ holders: [1, 2, 4], followerMs: 0 });
});

test("a former holder is released only after it has replied to a round without it", () => {
  const { join, next, reply, rounds } = leading();
  const first = next();
  join(4);
  const second = next();
  reply(2, first);
  reply(3, second);
  expect(next()).toMatchObject({ holders: [], released: [1, 3] });
  rounds.joined();
  expect(next().released).toEqual([1]);
});

test("nobody is a holder if one follower makes no promises", () => {
  const { learners, next } = leading();
  expect(next().holders).toEqual([1, 2, 3]);
  learners.get(3)!.makesPromises = false;
  expect(next().holders).toEqual([]);
});

test("repeated releases do not prolong a promise, and do not shorten one of a silence", () => {
  const { next, promises, state } = leading();
  const release = { ...next(), holders: [], released: [2, 3] };
  promises.promise(3);
  promises.follow(release);
  state.nowMs += 50;
  promises.follow(release);
  expect([promises.endFor(2), promises.endFor(3)]).toEqual([1160, 1310]);
});

test("an absent member is released by the time since the term began, and a former voter by its report", () => {
  const { join, next, promises, rounds, state } = leading();
  rounds.joined();
  const observer = join(4, { isObserver: true });
  state.nowMs += promises.lengthMs;
  promises.assume([4, 5]);
  rounds.joined();
  expect(next().released.filter((sid) => sid > 3)).toEqual([5]);
  observer.pingAfterReportMs = state.nowMs;
  rounds.joined();
  expect(next().released.filter((sid) => sid > 3)).toEqual([4, 5]);
});

test("each wait for consent is counted once", () => {
  const { next, state } = leading();
  next();
  for (const isWaiting of [true, true, false, true, true]) {
    Object.assign(state.server.sessions.global, {
      nextDeadline: 0,
      expiringBefore: () => (isWaiting ? [{}] : []),
    });
    next();
  }
  expect(state.peerStats.expiryWaits.member).toBe(2);
});

test.each([
  [300, 500],
  [900, 900],
])("beside a syncLimit of %i ms, one of %i ms is stored", (syncLimitMs, storedMs) => {
  const { promises } = leading();
  promises.noteTiming({ tickMs: 100, syncLimitMs });
  expect(promises.timingToStore.syncLimitMs).toBe(storedMs);
});

test("a member's failed attempts to join do not prolong its promises", () => {
  const { next, promises, rounds, state } = leading();
  rounds.joined();
  state.nowMs += promises.lengthMs;
  promises.assume([4, 5]);
  rounds.left(override(new ServedLearner(9, "", 0, 0), { sid: 4, phase: "serving" }));
  rounds.left(override(new ServedLearner(9, "", 0, 0), { sid: 5, phase: "syncing" }));
  rounds.joined();
  expect(next().released).toEqual([1, 5]);
});

test("nobody is a holder beside an oracle", () => {
  const { context, next, rounds, state } = leading();
  Object.assign(state, { oracle: new Oracle(context) });
  rounds.joined();
  expect(next().holders).toEqual([]);
});

test("the same syncLimit from another tickTime is another timing", () => {
  expect(leading().promises.agreesWith({ tickMs: 50, syncLimitMs: 500 })).toBe(false);
});
