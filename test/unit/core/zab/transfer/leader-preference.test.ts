import { expect, test } from "vitest";
import { LeaderPreference } from "../../../../../src/core/zab/transfer/leader-preference.ts";
import { ENSEMBLE_OPTIONS } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";
import { idleLeader } from "../../../../support/zab/lone-learner.ts";

function leading(...preferredLeaders: number[]) {
  const { context, join, learners, state } = leaderParts({
    ensemble: { ...ENSEMBLE_OPTIONS, preferredLeaders },
  });
  const followers = [join(2), join(3)];
  const preference = new LeaderPreference(context);
  const leader = idleLeader({ learners: learners.byLink });
  function after(ms: number) {
    state.nowMs += ms;
    for (const follower of followers) follower.lastContactMs = state.nowMs;
    return preference.nextSuccessor(leader);
  }
  return { preference, after, state };
}

test("successors are tried in the order of the list, and each backs off from its last attempt", () => {
  expect([0, 9999, 1, 0, 24_999, 1].map(leading(4, 3, 2).after)).toEqual([
    undefined,
    undefined,
    3,
    2,
    undefined,
    3,
  ]);
});

test("attempts continue hourly after the backoff has reached its limit", () => {
  const { after } = leading(2);
  after(0);
  for (const ms of [10_000, 25_000, 300_000, 3_600_000, 3_600_000])
    expect([ms - 1, 1].map(after)).toEqual([undefined, 2]);
});

test.each([
  [7_199_999, 300_000],
  [7_200_000, 25_000],
])("two transfers that are %i ms apart delay the next by %i ms", (gapMs, ms) => {
  const { after, preference, state } = leading(2);
  preference.transferred(2);
  state.nowMs += gapMs;
  preference.transferred(2);
  preference.transferred(3);
  expect([0, ms - 1, 1].map(after)).toEqual([undefined, undefined, 2]);
});

test("a successor that has not taken over gets the longest wait", () => {
  const { after, preference } = leading(2);
  preference.failed(2);
  expect([0, 3_599_999, 1].map(after)).toEqual([undefined, undefined, 2]);
});
