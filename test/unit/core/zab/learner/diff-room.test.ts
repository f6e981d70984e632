// A learner whose DIFF may not fit into its log.
import { expect, test } from "vitest";
import { formatMembership } from "../../../../../src/core/quorum/membership-text.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { APACHE, errorTxn, int, OURS, reconfigTxn } from "../../../../support/zab/foreign-messages.ts";
import { loneLearner } from "../../../../support/zab/lone-learner.ts";

const [FIRST, SECOND, UNCOMMITTED] = [makeZxid(1, 1), makeZxid(1, 2), makeZxid(2, 1)];

/** It has received two committed txns, a proposal and NEWLEADER. */
function atNewLeader(hasRoom: boolean, version = OURS, second = errorTxn(SECOND)) {
  const parts = loneLearner({ hasLogRoom: () => hasRoom });
  parts.begin(PacketType.DIFF, SECOND, version);
  parts.propose(FIRST);
  parts.send(PacketType.PROPOSAL, SECOND, second);
  for (const zxid of [FIRST, SECOND]) parts.send(PacketType.COMMIT, zxid);
  parts.propose(UNCOMMITTED);
  parts.take();
  parts.newLeader();
  return { ...parts, take: () => ({ ...parts.take(), append: parts.context.outbox.take().append }) };
}

const NOTHING_STORED = { append: [], epochs: undefined, packets: [] };

test("logs it at once if the last measurement shows room", () => {
  const { append, jobs } = atNewLeader(true).take();
  expect([append.map(({ zxid }) => zxid), jobs]).toEqual([[FIRST, SECOND, UNCOMMITTED], []]);
});

test("logs it after a purge that has made room", () => {
  const { context, learner, take } = atNewLeader(false);
  expect(take()).toMatchObject({ ...NOTHING_STORED, jobs: [{ kind: "makeLogRoom" }] });
  context.jobDone(undefined);
  learner.jobDone({ kind: "logRoomMade", fits: true });
  const { append, jobs, epochs } = take();
  expect([append.map(({ zxid }) => zxid), jobs, epochs?.current]).toEqual([
    [FIRST, SECOND, UNCOMMITTED],
    [],
    2,
  ]);
});

test.each([OURS, APACHE])(
  "otherwise stores a snapshot of the committed txns, and only then the epoch and the proposal (version %i)",
  (version) => {
    const { context, learner, send, take } = atNewLeader(false, version);
    take();
    context.jobDone(undefined);
    learner.jobDone({ kind: "logRoomMade", fits: false });
    send(PacketType.UPTODATE, -1, int(7));
    const job = { kind: "installSnapshot", zxid: SECOND, dropped: { evidence: "uncommitted" } };
    expect(take()).toMatchObject({ ...NOTHING_STORED, jobs: [job] });
    expect(learner.isServing).toBe(false);
    context.jobDone(SECOND);
    learner.jobDone({ kind: "snapshotInstalled", zxid: SECOND });
    const { append, epochs, packets } = take();
    expect([append.map(({ zxid }) => zxid), epochs?.current]).toEqual([[UNCOMMITTED], 2]);
    expect(packets[0]).toMatchObject({ type: PacketType.ACK, zxid: makeZxid(2, 0) });
    expect(learner.isServing).toBe(true);
  },
);

test("a reconfig in the DIFF is recorded only once the snapshot is durable", () => {
  const reconfig = reconfigTxn(SECOND, formatMembership({ ...membershipOf(4), version: SECOND }));
  const { context, learner } = atNewLeader(false, OURS, reconfig);
  context.jobDone(undefined);
  learner.jobDone({ kind: "logRoomMade", fits: false });
  expect(context.view.lastSeen).toBeNull();
  context.jobDone(SECOND);
  learner.jobDone({ kind: "snapshotInstalled", zxid: SECOND });
  expect(context.view.lastSeen?.version).toBe(SECOND);
});
