import { expect, test, vi } from "vitest";
import { decodeLease } from "../../../../src/core/zab/leases/lease-packets.ts";
import { LeasePromises } from "../../../../src/core/zab/leases/lease-promises.ts";
import { LeaseRounds } from "../../../../src/core/zab/leases/lease-rounds.ts";
import { leaderParts } from "../../../support/zab/leader-parts.ts";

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
