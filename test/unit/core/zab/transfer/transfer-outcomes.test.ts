import { expect, test, vi } from "vitest";
import { parseMembershipText } from "../../../../../src/core/quorum/membership-text.ts";
import { LeaderTransfer } from "../../../../../src/core/zab/transfer/leader-transfer.ts";
import { preferredVoters } from "../../../../../src/core/zab/transfer/preferred-voters.ts";
import { decodeSuccessionReply } from "../../../../../src/core/zab/transfer/transfer-packets.ts";
import { ENSEMBLE_OPTIONS } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";
import { idleLeader } from "../../../../support/zab/lone-learner.ts";

/** Server 1 leads 0, 2 and 3, of which 3 has the weight 0. */
function leading(...preferredLeaders: number[]) {
  const parts = leaderParts({
    event: vi.fn(),
    notice: vi.fn(),
    isStopping: false,
    ensemble: { ...ENSEMBLE_OPTIONS, preferredLeaders },
  });
  const { state, context, join, learners } = parts;
  const lines = [0, 1, 2, 3].map(
    (sid) => `server.${sid}=s${sid}:2888:3888\nweight.${sid}=${sid === 3 ? 0 : 1}\n`,
  );
  state.view.committed = parseMembershipText(`${lines.join("")}group.1=0:1:2:3`, ENSEMBLE_OPTIONS.rules);
  const follower = join(7, { sid: 0 });
  const start = vi.fn();
  const leader = idleLeader({ isServing: true, learners: learners.byLink, startTransfer: start });
  const transfer = new LeaderTransfer(context, { joinSuccessor() {}, stepDown() {}, revote() {} });
  function after(ms: number): void {
    follower.lastContactMs = state.nowMs += ms;
    transfer.tick(leader);
  }
  const outcomes = () => state.event.mock.calls.map(([{ result }]) => [result.outcome, result.leader]);
  return { ...parts, leader, transfer, start, after, outcomes };
}

test("a running transfer excludes others until its deadline", () => {
  const { transfer, leader, start, after, state, outcomes } = leading();
  const respond = vi.fn();
  transfer.request(leader, 2);
  transfer.request(leader, 0);
  transfer.forwarded(leader, 0, respond);
  expect(respond.mock.calls).toMatchObject([[{ outcome: "rejected" }]]);
  after(transfer.nextDeadline - state.nowMs - 1);
  expect(outcomes()).toEqual([]);
  after(1);
  transfer.replyReceived({ outcome: "failed", reason: "late" });
  transfer.request(null, 0);
  transfer.request(leader, 0);
  expect(outcomes()).toEqual([
    ["failed", undefined],
    ["rejected", undefined],
  ]);
  expect(start.mock.calls.map(([sid]) => sid)).toEqual([2, 0]);
});

test.each([
  [0, false, "elected"],
  [2, false, "elected"],
  [1, false, "failed"],
  [0, true, "failed"],
])(
  "if %i wins an election after a handover (stopping: %s), the outcome is %s",
  (winner, isStopping, outcome) => {
    const { transfer, leader, outcomes, state } = leading();
    state.isStopping = isStopping;
    transfer.request(leader, 0);
    transfer.directed(0);
    transfer.searchBegan();
    transfer.established(winner);
    expect(outcomes()).toEqual([[outcome, isStopping ? undefined : winner]]);
  },
);

test.each([false, true])(
  "an operator's transfer does not delay one by preference (stopping: %s)",
  (isStopping) => {
    const { transfer, leader, start, after, state } = leading(0);
    transfer.request(leader, 0);
    start.mock.lastCall![1].directed(0);
    transfer.established(0);
    state.isStopping = isStopping;
    after(0);
    after(10_000);
    expect(start).toHaveBeenCalledTimes(isStopping ? 1 : 2);
  },
);

test("each obstacle to the preference is logged once", () => {
  const { after, state, join } = leading(0);
  join(2, { protocolVersion: 0 });
  for (const ms of [0, 10_000, 1]) after(ms);
  state.ensemble.holdTimeMs = 0;
  for (const ms of [1, 1]) after(ms);
  expect(state.notice.mock.calls.map(([, text]) => text)).toEqual([
    expect.stringContaining("runs Apache"),
    expect.stringContaining("holdTime"),
  ]);
});

test("only members with a weight are preferred", () => {
  expect(preferredVoters(leading(3, 2, 9, 0).context)).toEqual([2, 0]);
});

test("a follower without preferredLeaders would stay the leader", () => {
  expect(decodeSuccessionReply(Uint8Array.of(1))).toEqual({ isAvailable: true, wouldStay: true });
});

test("an abstention is for the latest successor, and ends with the election", () => {
  const { transfer } = leading();
  for (const sid of [2, 0, undefined]) {
    transfer.abstain(sid);
    expect([transfer.abstains, transfer.preferredSid]).toEqual([true, sid]);
    transfer.established(2);
    expect([transfer.abstains, transfer.nextDeadline]).toEqual([false, Infinity]);
  }
});

test("the preference neither interrupts an operator's transfer nor comments on its failure", () => {
  const { transfer, leader, after, start, state } = leading(0);
  after(0);
  after(9999);
  transfer.request(leader, 2);
  after(1);
  transfer.replyReceived({ outcome: "failed", reason: "slow" });
  expect(start).toHaveBeenCalledOnce();
  expect(state.event.mock.lastCall![0].result.message).toBe("leadership was not handed over: slow");
});
