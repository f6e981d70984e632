import { expect, test, vi } from "vitest";
import { JoinMonitor } from "../../../../../src/core/zab/failure-detection/join-monitor.ts";
import {
  EPOCH_OVERDUE,
  type StatusMessage,
} from "../../../../../src/core/zab/failure-detection/status-message.ts";
import { StatusSender } from "../../../../../src/core/zab/failure-detection/status-sender.ts";
import type { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import { guessedHistory } from "../../../../../src/core/zab/lineage/lineage.ts";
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
    isDiskIdle: false,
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
    monitor.roleBegins(1, false);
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
    initLimitMs: 20_000,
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
  /** The time until the next call of `action`, if that comes within 30 s. */
  function msUntil(action: typeof leave, role: Role): number | undefined {
    const sinceMs = state.nowMs;
    action.mockClear();
    while (state.nowMs < sinceMs + 30_000) {
      tick(role);
      if (action.mock.calls.length > 0) return state.nowMs - sinceMs;
    }
    return undefined;
  }
  return { context, monitor, send, leave, learnerIn, tick, msUntil };
}

test.each(["dialling", "introduced", "acknowledged", "syncing"] as const)(
  "a learner in the phase %s leaves a silent leader, each time four times later until it has served",
  (phase) => {
    const { learnerIn, leave, monitor, msUntil } = joining();
    const limits = [0, 1, 2, 3].map((role) => {
      if (role === 3) monitor.established(3);
      monitor.roleBegins(3, false);
      return msUntil(leave, learnerIn(phase));
    });
    expect(limits).toEqual([2600, 10_400, 19_800, 2600]);
  },
);

test.each([
  ["runs Apache", { lineage: { announced: new Map([[3, guessedHistory(3, 1)]]) } }],
  ["may wait for this member's disk", { isDiskIdle: false }],
  ["is not watched", { detectionTimeMs: Number.POSITIVE_INFINITY }],
])("a learner stays with a silent leader that %s", (_, extra) => {
  const { learnerIn, leave, monitor, msUntil } = joining(extra);
  monitor.roleBegins(3, false);
  expect(msUntil(leave, learnerIn("syncing"))).toBeUndefined();
});

test.each([
  ["syncing", true, undefined],
  ["dialling", false, undefined],
  ["dialling", true, 2600],
] as const)("replies to a learner in the phase %s (named: %s) leave it %s ms", (phase, isNamed, ms) => {
  const { learnerIn, leave, monitor, msUntil, send } = joining();
  const learner = learnerIn(phase);
  send.mockImplementation(() => monitor.received(3, status("noted"), learner));
  monitor.roleBegins(3, isNamed);
  expect(msUntil(leave, learner)).toBe(ms);
});

test.each([
  [0, []],
  [2, ["leaderless"]],
])("a leader that has given up answers the token %i with %j", (token, kinds) => {
  const { leave, monitor, msUntil, send } = joining({ currentEpoch: 1 });
  const leader = idleLeader({ isServing: false, isQuorumConnected: false });
  monitor.roleBegins(1, false);
  for (const role of [null, leader]) monitor.received(2, status("lagging", token), role);
  expect(msUntil(leave, leader)).toBe(2600);
  monitor.received(2, status("lagging", token), null);
  expect(send.mock.calls.map(([, { kind }]) => kind)).toEqual(kinds);
});

test.each([
  [0, false],
  [2, true],
])("a winner without a quorum that has heard the token %i counts as unreachable: %s", (token, expected) => {
  const { context, leave, monitor, msUntil } = joining();
  const leader = idleLeader({ isServing: false, isQuorumConnected: false });
  monitor.roleBegins(1, false);
  monitor.received(2, status("lagging", token), leader);
  msUntil(leave, leader);
  expect(context.unreachedAtMs > 0).toBe(expected);
  expect([1, 2, 3].map(() => monitor.takeAbstention())).toEqual([true, true, false]);
});

test.each([
  [{}, 700],
  [{ isStopping: true }, undefined],
  [{ mayVote: false }, undefined],
  [{ learnerType: "observer" }, undefined],
])("a learner with %j finds each leader's epoch overdue after %s ms", (extra, ms) => {
  const { learnerIn, monitor, msUntil, send } = joining(extra);
  const overdue = vi.fn();
  send.mockImplementation((_, { token }) => token === EPOCH_OVERDUE && overdue());
  for (let role = 0; role < 2; role++) {
    monitor.roleBegins(3, false);
    expect(msUntil(overdue, learnerIn("introduced"))).toBe(ms);
  }
});

test("neither ordinary queries nor those to an earlier role make a leader withdraw", () => {
  const { leave, monitor, tick } = joining({ currentEpoch: 1, isDiskIdle: false });
  const leader = idleLeader({ isServing: false, isQuorumConnected: true });
  const withdrawals = [
    [0, 0, 0],
    [1, 1, 0],
    [0, 0, 1],
    [1, 1, 1],
  ].map((tokens) => {
    monitor.roleBegins(3, false);
    tick(leader);
    for (const [at, token] of tokens.entries()) monitor.received(at + 2, status("lagging", token), leader);
    return leave.mock.calls.length;
  });
  expect(withdrawals).toEqual([0, 0, 0, 1]);
});

test("a learner believes that its leader has given up only after its first check", () => {
  const { monitor, tick } = joining();
  const disloyal = vi.fn();
  const learner = idleLearner({ isServing: false, phase: "dialling", disloyal });
  monitor.roleBegins(3, false);
  monitor.received(3, status("leaderless"), learner);
  expect(disloyal).not.toHaveBeenCalled();
  tick(learner);
  monitor.received(3, status("leaderless"), learner);
  expect(disloyal).toHaveBeenCalledOnce();
});

test("a learner that dials beyond the deadline keeps telling a leader that answers", () => {
  const { learnerIn, monitor, send, tick } = joining();
  const learner = learnerIn("dialling");
  send.mockImplementation(() => monitor.received(3, status("noted"), learner));
  monitor.roleBegins(3, false);
  for (let check = 0; check < 27; check++) tick(learner);
  expect(send.mock.calls.map(([, { token }]) => token)).toEqual(Array(27).fill(2));
});
