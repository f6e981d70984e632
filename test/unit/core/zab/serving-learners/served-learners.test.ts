import { expect, test } from "vitest";
import { Reconfiguration } from "../../../../../src/core/zab/leader/reconfiguration.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts, proposedReconfig } from "../../../../support/zab/leader-parts.ts";

test("one check closes every silent learner, and overdue ACKs count only at a PING after the sync", () => {
  const { closed, join, learners } = leaderParts({});
  join(2, { deadlineMs: 1000 });
  join(3, { deadlineMs: 900 });
  for (const learner of [join(4, { phase: "syncing" }), join(5)]) learner.proposed(makeZxid(1, 1), 0);
  expect(learners.nextDeadline).toBe(900);
  learners.closeLate(false);
  expect(closed).toEqual([2, 3]);
  learners.closeLate(true);
  expect(closed).toEqual([2, 3, 5]);
});

test("a cumulative ACK leaves the newest proposal timed, and an older ACK takes nothing back", () => {
  const learner = leaderParts({}).join(2);
  for (const counter of [1, 2, 3]) learner.proposed(makeZxid(1, counter), 0);
  learner.ackedUpTo(makeZxid(1, 2), 100);
  learner.ackedUpTo(makeZxid(1, 0), 600);
  expect([learner.hasAcked(makeZxid(1, 2)), learner.isLate(601, 500)]).toEqual([true, true]);
});

test("the successor after a reconfig is a new voter that has acknowledged it", () => {
  const { context, join, learners } = leaderParts({});
  const zxid = makeZxid(1, 4);
  join(2, { acked: zxid });
  join(3, { acked: makeZxid(1, 3) });
  join(4, { acked: zxid });
  const reconfig = { ...membershipOf(5), servers: membershipOf(5).servers.slice(2) };
  expect(new Reconfiguration(context, learners).designate(proposedReconfig(reconfig, zxid))).toBe(4);
});

test("a link that has not introduced itself is not taken for server 0", () => {
  const { learners, join, closed } = leaderParts({ isQuorum: (sids: ReadonlySet<number>) => sids.has(0) });
  learners.accepted({ kind: "linkAccepted", link: 1, remote: "" });
  expect(learners.formQuorum(() => true)).toBe(false);
  join(2, { sid: 0 });
  learners.closeOthersOf(join(3, { sid: 0 }));
  expect(closed).toEqual([2]);
});

test("an observer's link counts only while a reconfig promotes it", () => {
  const { join } = leaderParts({});
  const view = { committed: membershipOf(3, 2), lastSeen: membershipOf(4, 1) };
  expect([3, 4, 5].map((sid) => join(sid, { isObserver: true }).countsIn(view))).toEqual([
    false,
    true,
    false,
  ]);
});

test("a learner that still reads the backlog of its sync is not late, until it stops reading", () => {
  const { closed, context, join, learners, state } = leaderParts({});
  const learner = join(2, { deadlineMs: 1000 });
  learner.proposed(makeZxid(1, 1), 0);
  learners.progress(learner.link);
  learners.closeLate(true);
  expect(closed).toEqual([]);
  state.nowMs += context.syncLimitMs;
  learners.closeLate(true);
  expect(closed).toEqual([2]);
});
