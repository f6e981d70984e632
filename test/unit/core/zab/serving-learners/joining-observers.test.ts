import { expect, test, vi } from "vitest";
import { NO_LINEAGE } from "../../../../../src/core/zab/lineage/lineage.ts";
import {
  decodeLeaderInfo,
  encodeAck,
  encodeAckEpoch,
  encodeClientRequest,
  encodeLearnerInfo,
  encodeProposal,
  encodeWithData,
  PacketType,
} from "../../../../../src/core/zab/packets.ts";
import { LearnerSync } from "../../../../../src/core/zab/serving-learners/learner-sync.ts";
import { ObserverMaster } from "../../../../../src/core/zab/serving-learners/observer-master.ts";
import { ServedLearner } from "../../../../../src/core/zab/serving-learners/served-learner.ts";
import { ServedLearners } from "../../../../../src/core/zab/serving-learners/served-learners.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { makeZxid, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { newMachine } from "../../../../support/core/pipeline-parts.ts";
import { session } from "../../../../support/data/tree.ts";
import { override } from "../../../../support/override.ts";
import { errorTxn } from "../../../../support/zab/foreign-messages.ts";
import { loneContext, upstreamWith } from "../../../../support/zab/lone-learner.ts";

function feeding() {
  const parts = loneContext({ lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO } });
  const forward = vi.fn();
  const master = new ObserverMaster(parts.context, 1, upstreamWith({ send: forward }));
  const receive = (bytes: Uint8Array) => master.packet(7, QuorumPacket.decode(bytes));
  const introduce = (configVersion = ZXID_ZERO, type: number = PacketType.OBSERVERINFO) =>
    receive(encodeLearnerInfo(type, 1, { serverid: 4, configVersion }, true));
  master.linkAccepted({ kind: "linkAccepted", link: 7, remote: "" });
  return { ...parts, forward, master, receive, introduce };
}

test.each([
  [makeZxid(1, 1), PacketType.OBSERVERINFO],
  [ZXID_ZERO, PacketType.FOLLOWERINFO],
])("a master turns away configuration %i in packet %i", (version, type) => {
  const { introduce, take } = feeding();
  introduce(version, type);
  expect(take()).toMatchObject({ types: [], closeLinks: [7] });
});

test("an observer is offered the whole epoch, and gets commits from its sync on", () => {
  const { introduce, take, master, receive } = feeding();
  const zxid = makeZxid(1, 1);
  introduce();
  expect(decodeLeaderInfo(take().packets[0]!.data).offer?.lastProposed).toBe(makeZxid(2, 0));
  expect(master.observers.get(7)).toMatchObject({ sid: 4, isObserver: true, holdsClients: true });
  master.committed({ zxid, bytes: errorTxn(zxid) }, undefined);
  receive(encodeAckEpoch(ZXID_ZERO, 1));
  master.committed({ zxid, bytes: errorTxn(zxid) }, 0);
  expect(take().types).toEqual([PacketType.DIFF, PacketType.NEWLEADER, PacketType.INFORMANDACTIVATE]);
});

test.each([PacketType.REQUEST, PacketType.ACKEPOCH, PacketType.COMMIT])(
  "a stray packet %i closes the observer's link",
  (type) => {
    const { introduce, take, receive } = feeding();
    introduce();
    receive(encodeAckEpoch(ZXID_ZERO, 1));
    receive(encodeWithData(type, ZXID_ZERO, new Uint8Array(15)));
    expect(take().closeLinks).toEqual([7]);
  },
);

test("a master reclaims a session that its observer resumes", () => {
  const { master, receive, context } = feeding();
  const reclaim = vi.fn();
  context.server = newMachine({ moves: { reclaim } });
  master.observers.get(7)!.phase = "serving";
  receive(encodeWithData(PacketType.REVALIDATE, ZXID_ZERO, new Uint8Array(12).fill(1)));
  expect(reclaim.mock.calls.join()).toBe("0x101010101010101");
});

test("an observer that leaves during a change of the epoch is sent nothing more", () => {
  const { master, introduce, receive, context, take } = feeding();
  introduce();
  Object.assign(master.observers.get(7)!, { phase: "serving", followedEpoch: 1 });
  context.storeAccepted(2);
  master.offerEpoch(2);
  receive(encodeAckEpoch(ZXID_ZERO, 1));
  master.linkDown(7);
  take();
  master.beginEpoch(2);
  expect(take().types).toEqual([]);
});

test.each([
  ["DIFF", true, false],
  ["TRUNC", true, false],
  ["SNAP", true, true],
  ["DIFF", false, true],
])("beside a %s at the limit, a DIFF for an observer (%s) starts: %s", (syncMode, isObserver, starts) => {
  const { context } = loneContext({ ensemble: { diffSyncsMax: 1 } });
  const learners = new ServedLearners(context, () => {});
  for (const link of [1, 2]) learners.accepted({ kind: "linkAccepted", link, remote: "" });
  Object.assign(learners.get(1)!, { phase: "syncing", syncMode });
  expect(
    new LearnerSync(context, () => true).start(
      Object.assign(learners.get(2)!, { isObserver }),
      undefined,
      learners,
    ),
  ).toBe(starts);
});

test("the open proposals of a sync are awaited until the last is acknowledged", () => {
  const learner = new ServedLearner(1, "", 0, 0);
  const zxids = [makeZxid(1, 1), makeZxid(1, 2)];
  new LearnerSync(loneContext().context, () => true).outstanding(
    learner,
    zxids.map((zxid) => ({
      entry: { zxid, bytes: errorTxn(zxid) },
      packet: encodeProposal(zxid, errorTxn(zxid)),
    })),
  );
  expect(learner.hasUnacked).toBe(true);
  learner.ackedUpTo(zxids[1]!, 0);
  expect(learner.hasUnacked).toBe(false);
});

test("a master passes on identities and every active session, but no reply to a closed link", () => {
  const { master, receive, context, forward, take } = feeding();
  const touch = vi.fn();
  context.server = newMachine({ sessions: { get: () => ({}), touch } });
  const observer = Object.assign(master.observers.get(7)!, { phase: "serving" });
  const request = encodeClientRequest(session(1), new Uint8Array(8), [{ scheme: "sasl", id: "ann" }]);
  receive(request);
  receive(encodeWithData(PacketType.PING, ZXID_ZERO, new Uint8Array(36)));
  master.linkDown(7);
  master.revalidated(observer, ZXID_ZERO, new Uint8Array(9));
  master.syncReplyReceived(observer);
  expect([forward.mock.calls, touch.mock.calls.length, take().types]).toEqual([[[request]], 3, []]);
});

test("an Apache observer gets NEWLEADER after its snapshot, and a bare UPTODATE", () => {
  const { master, introduce, receive, context, take } = feeding();
  introduce();
  Object.assign(context.ensemble, { forcesSnapshotSync: true });
  context.server = newMachine({ offersBulkWrites: true });
  master.observers.get(7)!.protocolVersion = 0x10000;
  const counted = vi.spyOn(context.peerStats.summaries.inflight_snap_count, "add");
  take();
  receive(encodeAckEpoch(ZXID_ZERO, 1));
  expect([take().types, counted.mock.calls]).toEqual([[PacketType.SNAP], [[1]]]);
  master.snapshotSent(7);
  receive(encodeAck(makeZxid(1, 0)));
  expect(take().packets).toMatchObject([
    { type: PacketType.NEWLEADER },
    { type: PacketType.UPTODATE, data: null },
  ]);
});

test.each([
  [true, { kind: "log", after: 2, through: 9 }],
  [false, { kind: "snapshot" }],
])(
  "a learner that holds clients (%s) gets a log whose files exceed snapshotSizeFactor",
  (holdsClients, stream) => {
    const { context, take } = loneContext();
    vi.spyOn(context.database, "lastProcessedZxid", "get").mockReturnValue(makeZxid(0, 9));
    const learner = Object.assign(new ServedLearner(1, "", 0, 0), { holdsClients, lastZxid: 2 });
    new LearnerSync(context, () => true).start(
      learner,
      { atOrBelow: makeZxid(0, 2), above: makeZxid(0, 3), bytes: 9, snapshotBytes: 1 },
      new ServedLearners(context, () => {}),
    );
    expect(take().sendNow.at(-1)).toMatchObject(stream);
  },
);

test.each([
  [2, 0, 0.33, "txns"],
  [3, 0, 0.33, "snapshot"],
  [3, 4_000_000, 0.33, "txns"],
  [3, 0, 0, "txns"],
])(
  "%i missed txns of 1 MB, a tree of %i bytes and the factor %f make the leader send %s",
  (count, treeBytes, snapshotSizeFactor, kind) => {
    const { context, take } = loneContext();
    const { database } = override(context, { ensemble: { ...context.ensemble, snapshotSizeFactor } });
    for (let at = 1; at <= 5; at++)
      database.committed.append(makeZxid(0, at), new Uint8Array(1e6), makeZxid(0, at - 1));
    override(database, { lastProcessedZxid: makeZxid(0, 5), snapshotBytes: treeBytes });
    const learner = Object.assign(new ServedLearner(1, "", 0, 0), {
      holdsClients: true,
      lastZxid: 5 - count,
    });
    new LearnerSync(context, () => true).start(learner, undefined, new ServedLearners(context, () => {}));
    expect(take().sendNow.at(-1)).toMatchObject({ kind });
  },
);

test("a learner's wait for a quorum is logged once", () => {
  const { context } = loneContext();
  const notice = vi.spyOn(context, "notice");
  const learner = Object.assign(new ServedLearner(1, "", 0, 0), { lastZxid: 2 });
  for (const _ of [1, 2])
    new LearnerSync(context, () => false).start(learner, undefined, new ServedLearners(context, () => {}));
  expect(notice).toHaveBeenCalledOnce();
});
