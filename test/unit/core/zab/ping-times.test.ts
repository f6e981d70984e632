import { expect, test } from "vitest";
import { PingTimes } from "../../../../src/core/zab/leader/ping-times.ts";
import { leaderParts } from "../../../support/zab/leader-parts.ts";

test("a round trip is the shortest of the last five, and overlapping PINGs do not disturb it", () => {
  const { context, join, state } = leaderParts({});
  let tokens = 0;
  const times = new PingTimes(context, { lastProposed: 0, nextPingToken: () => ++tokens } as never);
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
