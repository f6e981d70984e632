import { expect, test, vi } from "vitest";
import { JoinMonitor } from "../../../../../src/core/zab/failure-detection/join-monitor.ts";
import {
  EPOCH_OVERDUE,
  type StatusMessage,
} from "../../../../../src/core/zab/failure-detection/status-message.ts";
import { StatusSender } from "../../../../../src/core/zab/failure-detection/status-sender.ts";
import type { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import type { Role } from "../../../../../src/core/zab/role.ts";
import { override } from "../../../../support/override.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";
import { idleLeader, idleLearner, loneContext } from "../../../../support/zab/lone-learner.ts";

const status = (kind: StatusMessage["kind"], token = 0): StatusMessage => ({
  kind,
  leaderSid: 3,
  epoch: 1,
  token,
});

const sender = override(new StatusSender(loneContext().context), { send() {} });

test.each([
  [3, "acknowledged", 1],
  [2, "acknowledged", 0],
  [3, "dialling", 0],
] as const)(
  "a status from %i to a learner of 3 in the phase %s renews the hold %i times",
  (from, phase, count) => {
    const renew = vi.fn();
    const monitor = new JoinMonitor(leaderParts({ hold: { renew } }).context, sender, () => {});
    const learner = idleLearner({ phase });
    for (const role of [learner, null]) monitor.received(from, status("establishing"), role);
    expect(renew).toHaveBeenCalledTimes(count);
  },
);

test("a leader with an overdue epoch withdraws once per epoch, in case the others can elect nobody else", () => {
  const { state, context } = leaderParts({
    isQuiet: false,
    view: { committed: membershipOf(3), lastSeen: null },
    hold: { renew() {} },
    roundTrips: { typicalMs: 0 },
    detectionTimeMs: 1200,
    tickMs: 2000,
    currentEpoch: 1,
    nowMs: 0,
  });
  const leave = vi.fn();
  const monitor = new JoinMonitor(context, sender, leave);
  const leader = idleLeader({ isServing: false, isQuorumConnected: true });
  const withdrawals = [1, 1, 2].map((epoch) => {
    leave.mockClear();
    state.currentEpoch = epoch;
    monitor.roleBegins(false);
    state.nowMs = monitor.nextDeadline;
    monitor.tick(leader);
    for (const sid of [1, 2]) monitor.received(sid, status("lagging", EPOCH_OVERDUE), leader);
    return leave.mock.calls.length;
  });
  expect(withdrawals).toEqual([1, 0, 1]);
});

/** Server 1 joins leader 3. */
function joining(extra: object = {}) {
  const { context, state } = leaderParts({
    tickMs: 400,
    syncLimitMs: 9000,
    detectionTimeMs: 1200,
    mayVote: true,
    hold: { renew() {} },
    roundTrips: { typicalMs: 100 },
    flushProbe: { start() {}, durationMs: () => 0 },
    ...extra,
  });
  const send = vi.fn();
  const leave = vi.fn();
  const monitor = new JoinMonitor(context, override(new StatusSender(context), { send }), leave);
  const learnerIn = (phase: Learner["phase"], zabPhase: Learner["zabPhase"] = "discovery"): Learner =>
    idleLearner({ isServing: false, phase, zabPhase });
  function tick(role: Role): void {
    state.nowMs = monitor.nextDeadline;
    monitor.tick(role);
  }
  /** The time until the next call of `action`, if that comes within 5 s. */
  function msUntil(action: typeof leave, role: Role): number | undefined {
    const sinceMs = state.nowMs;
    action.mockClear();
    while (state.nowMs < sinceMs + 5000) {
      tick(role);
      if (action.mock.calls.length > 0) return state.nowMs - sinceMs;
    }
    return undefined;
  }
  return { monitor, send, leave, learnerIn, tick, msUntil };
}

test("each named successor has its own limit, during discovery and unless it may lack status messages", () => {
  const { learnerIn, leave, monitor, msUntil } = joining();
  function limitOf(role: Role, replies = false) {
    monitor.roleBegins(true);
    if (replies) monitor.received(3, status("noted"), role);
    return msUntil(leave, role);
  }
  expect([
    limitOf(learnerIn("acknowledged"), true),
    limitOf(learnerIn("acknowledged")),
    limitOf(learnerIn("dialling")),
    limitOf(learnerIn("syncing", "synchronization"), true),
  ]).toEqual([2600, undefined, 2600, undefined]);
});

test.each([
  [{}, 700],
  [{ isStopping: true }, undefined],
  [{ mayVote: false }, undefined],
  [{ learnerType: "observer" }, undefined],
])("a learner with %j finds each leader's epoch overdue after %s ms", (extra, ms) => {
  const { learnerIn, monitor, msUntil, send } = joining(extra);
  for (let role = 0; role < 2; role++) {
    monitor.roleBegins(false);
    expect(msUntil(send, learnerIn("introduced"))).toBe(ms);
  }
});

test("neither ordinary queries nor those to an earlier role make a leader withdraw", () => {
  const { leave, monitor, tick } = joining({ currentEpoch: 1, isQuiet: false });
  const leader = idleLeader({ isServing: false, isQuorumConnected: true });
  const withdrawals = [
    [0, 0, 0],
    [1, 1, 0],
    [0, 0, 1],
    [1, 1, 1],
  ].map((tokens) => {
    monitor.roleBegins(false);
    tick(leader);
    for (const [at, token] of tokens.entries()) monitor.received(at + 2, status("lagging", token), leader);
    return leave.mock.calls.length;
  });
  expect(withdrawals).toEqual([0, 0, 0, 1]);
});
