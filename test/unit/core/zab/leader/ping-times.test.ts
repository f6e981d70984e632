import { expect, test } from "vitest";
import { Leadership } from "../../../../../src/core/zab/leader/leadership.ts";
import { PingTimes } from "../../../../../src/core/zab/leader/ping-times.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";

test("a round trip is the shortest of the last five, and overlapping PINGs do not disturb it", () => {
  const { context, join, state } = leaderParts({});
  const times = new PingTimes(context, new Leadership(context));
  const learner = join(2);
  const reported = [10, 50, 20, 60, 70, 80].map((ms) => {
    const token = times.start(learner);
    times.replied(learner, times.start(learner));
    state.nowMs += ms;
    times.replied(learner, token);
    return times.roundTripMsOf(learner);
  });
  expect(reported).toEqual([10, 10, 10, 10, 10, 20]);
  expect(times.roundTripMsOf(join(2))).toBeUndefined();
});

test("a PING that waits behind a sync is not timed, and a round trip of 0 ms stays the lowest", () => {
  const { context, join, state } = leaderParts({ lastZxid: 0 });
  const times = new PingTimes(context, new Leadership(context));
  const learner = join(2, { phase: "syncing" });
  expect(times.start(learner)).toBe(0);
  learner.phase = "serving";
  const tokens = [0, 5].map((ms) => {
    const token = times.start(learner);
    state.nowMs += ms;
    times.replied(learner, token);
    return token;
  });
  expect([new Set(tokens).size, ...state.peerStats.lowestRoundTripsMs()]).toEqual([2, [2, 0]]);
});
