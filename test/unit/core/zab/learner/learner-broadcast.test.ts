import { expect, test, vi } from "vitest";
import { formatMembership } from "../../../../../src/core/quorum/membership-text.ts";
import { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import { decodeLease, encodeLease } from "../../../../../src/core/zab/leases/lease-packets.ts";
import { NO_LINEAGE, unknownLineage } from "../../../../../src/core/zab/lineage/lineage.ts";
import {
  decodeLearnerInfo,
  encodeCommitAndActivate,
  encodeLeaderInfo,
  encodeLineagePing,
  PacketType,
} from "../../../../../src/core/zab/packets.ts";
import { JuteReader } from "../../../../../src/protocol/jute-reader.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { makeZxid, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { errorTxn, int, OURS, reconfigTxn } from "../../../../support/zab/foreign-messages.ts";
import { loneContext, loneLearner, roleEnd } from "../../../../support/zab/lone-learner.ts";

const { DIFF, LEADERINFO, LEASE, NEWLEADER, PING, PROPOSAL, UPTODATE } = PacketType;
const FIRST = makeZxid(2, 1);
const PROPOSED = { ...membershipOf(3, 1), version: FIRST };
const deliver = (learner: Learner, bytes: Uint8Array) => learner.packet(-1, QuorumPacket.decode(bytes));

test("only a serving learner answers a LEASE, after its sessions and with its own promises", () => {
  const { begin, newLeader, send, learner, take, advance } = loneLearner();
  const query = encodeLease({
    round: 4,
    leaderMs: 7.9,
    followerMs: 0,
    holders: [1],
    released: [],
    timing: undefined,
  });
  begin(DIFF);
  newLeader();
  deliver(learner, query);
  send(UPTODATE);
  expect(take().types).not.toContain(LEASE);
  advance(5);
  deliver(learner, query);
  const { types, packets } = take();
  expect(types).toEqual([PING, LEASE]);
  expect(decodeLease(packets[1]!.data)).toMatchObject({
    round: 4,
    leaderMs: 7,
    followerMs: 5,
    holders: [2, 3],
  });
});

test("the reply to an offer of succession waits for the disk, and a second UPTODATE has none", () => {
  const { serve, send, take } = loneLearner();
  serve();
  send(UPTODATE);
  send(PacketType.SUCCESSION);
  expect(take()).toMatchObject({ sendNow: [], types: [PacketType.SUCCESSION] });
});

test.each([
  [1, [PacketType.ACK]],
  [4, []],
])("server %i keeps a copy of a proposal, reports it, and replies with %j", (sid, types) => {
  const { serve, send, take, learner, context } = loneLearner({ ensemble: { sid } });
  serve();
  const proposed = vi.fn();
  const timed = vi.spyOn(context.peerStats.summaries.proposal_latency, "add");
  Object.assign(context.stats, { observer: { proposed } });
  context.turn.set({ elapsedMs: 0, wallMs: -1 });
  const bytes = errorTxn(FIRST);
  send(PROPOSAL, FIRST, bytes);
  bytes.fill(0);
  const [entry] = learner.stop();
  expect([take().types, [...entry!.bytes], proposed.mock.calls]).toEqual([
    types,
    [...errorTxn(FIRST)],
    [[entry]],
  ]);
  expect(timed.mock.calls).toEqual(sid === 1 ? [[0]] : []);
});

test("a reconfig can name server 0 as the leader", () => {
  const { serve, send, learner, end } = loneLearner();
  serve();
  send(PROPOSAL, FIRST, reconfigTxn(FIRST, formatMembership(PROPOSED)));
  deliver(learner, encodeCommitAndActivate(FIRST, 0));
  expect(end.reconfigured.mock.calls).toMatchObject([[{ version: FIRST }, 0]]);
});

test.each([true, false])(
  "configuration versions count only if reconfig is enabled (%s)",
  (allowsReconfig) => {
    const version = makeZxid(1, 0);
    const { begin, newLeader, take, context } = loneLearner({
      server: { ...serverOptions(), allowsReconfig },
      view: { committed: { ...PROPOSED, version }, lastSeen: null },
    });
    begin(DIFF);
    newLeader(PROPOSED);
    expect([
      decodeLearnerInfo(take().packets[0]!.data).configVersion,
      context.view.lastSeen?.version,
    ]).toEqual(allowsReconfig ? [version, FIRST] : [0, undefined]);
  },
);

test("a learner reports a yielded epoch and a lost txn, and then follows its leader's lineage", () => {
  const lost = makeZxid(1, 4);
  const { learner, context, send, newLeader, take } = loneLearner({
    lineage: { lineage: NO_LINEAGE, committed: lost },
  });
  const tracker = context.lineage!;
  const adopt = vi.spyOn(tracker, "adoptLastChange");
  const lineage = unknownLineage(2, lost);
  tracker.yieldedEpoch = 0;
  deliver(learner, encodeLeaderInfo(2, { ...lineage, lastProposed: FIRST }));
  const reply = new JuteReader(take().packets.at(-1)!.data!);
  expect([reply.readInt(), reply.readZxid()]).toEqual([0, lost]);
  send(DIFF, 0);
  newLeader();
  send(UPTODATE);
  take();
  const bounds = { min: ZXID_ZERO, max: lost };
  deliver(learner, encodeLineagePing(FIRST, { ...lineage, joined: [1, 3] }, bounds));
  expect([take().epochs?.lineage?.joined, adopt.mock.lastCall?.[1]]).toEqual([[1, 3], bounds]);
  send(LEADERINFO, makeZxid(3, 0), int(OURS));
  send(NEWLEADER, makeZxid(3, 0));
  expect(take().epochs?.lineage?.epochs.map(({ epoch }) => epoch)).toEqual([2, 3]);
});

test.each([
  [1, 1],
  [2, 0],
])("an open proposal of epoch %i releases held clients %i times", (epoch, times) => {
  const { begin, propose, newLeader, send, context } = loneLearner();
  const release = vi.spyOn(context.hold, "release");
  begin(DIFF);
  propose(makeZxid(epoch, 1));
  newLeader();
  send(UPTODATE);
  expect(release).toHaveBeenCalledTimes(times);
});

test("an observer master wakes up to ping, and closes its port with its role", () => {
  const { serve, learner, context, take } = loneLearner({ ensemble: { observerMasterPort: 2191 } });
  serve();
  expect(learner.nextDeadline).toBe(context.tickMs / 2);
  learner.stop();
  expect(take().listen).toEqual({ quorum: false, observerMaster: false });
});

test("a learner that stops cancels its attempt to connect", () => {
  const { context, take } = loneContext();
  new Learner(context, roleEnd(), 3).stop();
  expect(take().closeLinks).toEqual([-1]);
});
