import { expect, test, vi } from "vitest";
import { JoinMonitor } from "../../../../src/core/zab/failure-detection/join-monitor.ts";
import {
  EPOCH_OVERDUE,
  type StatusMessage,
} from "../../../../src/core/zab/failure-detection/status-message.ts";
import type { StatusSender } from "../../../../src/core/zab/failure-detection/status-sender.ts";
import { Leader } from "../../../../src/core/zab/leader/leader.ts";
import { Learner } from "../../../../src/core/zab/learner/learner.ts";
import type { PeerContext } from "../../../../src/core/zab/peer-context.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

const sender = { send() {} } as unknown as StatusSender;

test.each([
  [3, "acknowledged", 1],
  [2, "acknowledged", 0],
  [3, "dialing", 0],
])("a status from %i to a learner of 3 in the phase %s renews the hold %i times", (from, phase, count) => {
  const renew = vi.fn();
  const monitor = new JoinMonitor({ hold: { renew } } as unknown as PeerContext, sender, () => {});
  const learner = Object.setPrototypeOf({ leaderSid: 3, phase }, Learner.prototype);
  for (const role of [learner, null]) monitor.received(from, { kind: "establishing" } as StatusMessage, role);
  expect(renew).toHaveBeenCalledTimes(count);
});

test("a leader with an overdue epoch withdraws once per epoch, in case the others can elect nobody else", () => {
  const context = {
    view: { committed: membershipOf(3), lastSeen: null },
    hold: { renew() {} },
    roundTrips: { typicalMs: 0 },
    detectionTimeMs: 1200,
    tickMs: 2000,
    currentEpoch: 1,
    nowMs: 0,
  };
  const leave = vi.fn();
  const monitor = new JoinMonitor(context as unknown as PeerContext, sender, leave);
  const leader = Object.setPrototypeOf({ isServing: false, isQuorumConnected: true }, Leader.prototype);
  const withdrawals = [1, 1, 2].map((epoch) => {
    leave.mockClear();
    context.currentEpoch = epoch;
    monitor.roleBegins(false);
    context.nowMs = monitor.nextDeadline;
    monitor.tick(leader);
    for (const sid of [1, 2])
      monitor.received(sid, { kind: "lagging", token: EPOCH_OVERDUE } as StatusMessage, leader);
    return leave.mock.calls.length;
  });
  expect(withdrawals).toEqual([1, 0, 1]);
});
