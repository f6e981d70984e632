import { describe, expect, test, vi } from "vitest";
import { formatMembership } from "../../../../../src/core/quorum/membership-text.ts";
import { encodeLease } from "../../../../../src/core/zab/leases/lease-packets.ts";
import { NO_LINEAGE } from "../../../../../src/core/zab/lineage/lineage.ts";
import { announcesPromises, PacketType } from "../../../../../src/core/zab/packets.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { decodeTxn } from "../../../../../src/protocol/txn.ts";
import { makeZxid, ZXID_ZERO, type Zxid } from "../../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { APACHE, errorTxn, int, OURS, reconfigTxn } from "../../../../support/zab/foreign-messages.ts";
import { loneLearner } from "../../../../support/zab/lone-learner.ts";

const { ACK, COMMIT, DIFF, INFORM, LEADERINFO, PING, PROPOSAL, SNAP, TRUNC, UPTODATE } = PacketType;
const old = (counter: number) => makeZxid(1, counter);
const FIRST = makeZxid(2, 1);
const UNLOGGED = { sid: 4, observersPersist: false };
const config = (version: Zxid) => ({ ...membershipOf(3, 1), version });
const reconfig = (zxid: Zxid) => reconfigTxn(zxid, formatMembership(config(zxid)));

function withTxn(zxid: Zxid, setup?: Parameters<typeof loneLearner>[0]) {
  const parts = loneLearner(setup);
  const bytes = errorTxn(zxid);
  parts.context.apply({ txn: decodeTxn(bytes), entry: { zxid, bytes } });
  return parts;
}

describe("a truncation", () => {
  test.each([
    [2, true],
    [3, true],
    [4, false],
  ])("to txn 3 keeps the reconfig of txn %i: %s", (at, isKept) => {
    const { context, begin, take } = withTxn(old(5));
    const keep = vi.spyOn(context.hold, "keepUpTo");
    context.setLastSeen(config(old(at)));
    begin(TRUNC, old(3));
    expect(context.view.lastSeen !== null).toBe(isKept);
    expect(keep.mock.calls).toEqual([[old(3)]]);
    expect(take().jobs).toMatchObject([{ kind: "truncate", zxid: old(3), dropped: { after: old(3) } }]);
  });

  test.each([
    [1, APACHE, false],
    [4, APACHE, true],
    [1, OURS, true],
  ])("within the epoch, by server %i under protocol %i: %s", (sid, version, isDone) => {
    const { begin, take, end } = withTxn(makeZxid(2, 5), {
      ensemble: { sid },
      acceptedEpoch: 2,
      currentEpoch: 2,
    });
    begin(TRUNC, FIRST, version);
    expect(take().jobs).toMatchObject(isDone ? [{ dropped: { after: FIRST } }] : []);
    expect(end.ended).toHaveBeenCalledTimes(isDone ? 0 : 1);
  });

  test("delays packets, whose memory the host may reuse meanwhile", () => {
    const { begin, send, learner, context, newLeader } = withTxn(old(5));
    begin(TRUNC, old(3));
    const bytes = errorTxn(FIRST);
    send(PROPOSAL, FIRST, bytes);
    bytes.fill(0);
    newLeader();
    context.jobDone(old(3));
    learner.jobDone({ kind: "recovered", database: context.database, lastZxid: old(3) });
    expect(learner.stop().map(({ bytes }) => [...bytes])).toEqual([[...errorTxn(FIRST)]]);
  });

  test("that fails leads to a snapshot, whose job still describes the old log", () => {
    const { begin, learner, context, take } = withTxn(old(5), {
      lineage: { lineage: NO_LINEAGE, committed: old(2) },
    });
    begin(TRUNC, old(3));
    take();
    learner.jobDone({ kind: "truncateRejected", reason: "" });
    learner.linkUp(-2);
    const send = (type: number) =>
      learner.packet(-2, { type, zxid: makeZxid(2, 0), data: null, authinfo: null });
    send(LEADERINFO);
    send(SNAP);
    learner.snapshotReceived({ kind: "snapshotReceived", link: -1, database: context.database });
    expect(learner.phase).toBe("receiving");
    learner.snapshotReceived({ kind: "snapshotReceived", link: -2, database: context.database });
    send(PacketType.NEWLEADER);
    expect(take().jobs).toMatchObject([{ kind: "installSnapshot", dropped: { committed: old(2) } }]);
  });
});

describe("a snapshot", () => {
  function received(setup: Parameters<typeof loneLearner>[0]) {
    const parts = loneLearner(setup);
    parts.context.setLastSeen(config(old(1)));
    parts.begin(SNAP);
    parts.learner.snapshotReceived({ kind: "snapshotReceived", link: -1, database: parts.context.database });
    parts.take();
    parts.newLeader();
    return parts;
  }

  test.each([
    {},
    { ensemble: { observersPersist: false } },
    { ensemble: { sid: 4 } },
    { ensemble: UNLOGGED, isDamaged: true },
  ])("is saved before it is acknowledged, without a time limit, with %j", (setup) => {
    const { context, learner, take } = received(setup);
    context.hasUnlogged = true;
    expect(take()).toMatchObject({ types: [], jobs: [{ kind: "installSnapshot" }] });
    expect([learner.nextDeadline, context.view.lastSeen, context.isDatabaseLost]).toEqual([
      Infinity,
      null,
      true,
    ]);
    learner.jobDone({ kind: "snapshotInstalled", zxid: ZXID_ZERO });
    expect([take().types, context.hasUnlogged, context.isDatabaseLost, learner.nextDeadline]).toEqual([
      [ACK],
      false,
      false,
      context.syncLimitMs,
    ]);
  });

  test("stays in the memory of an observer without a log", () => {
    const { context, take } = received({ ensemble: UNLOGGED });
    expect(take()).toMatchObject({ types: [ACK], jobs: [] });
    expect([context.hasUnlogged, context.isDatabaseLost]).toEqual([true, false]);
  });
});

test.each([INFORM, PROPOSAL])(
  "an observer without a log knows that packet %i of a sync is not on its disk",
  (type) => {
    const { begin, send, newLeader, context, learner } = loneLearner({ ensemble: UNLOGGED });
    begin(DIFF);
    for (const _ of [1, 2]) send(type, FIRST, errorTxn(FIRST));
    newLeader();
    expect([context.hasUnlogged, learner.stop()]).toEqual([true, []]);
    expect(context.peerStats.counters.learner_commit_received_count).toBe(type === INFORM ? 1 : 0);
  },
);

test.each([
  [0, old(1)],
  [1, undefined],
  [2, undefined],
])("a synchronized reconfig is proposed only if it is newer than configuration %i", (at, version) => {
  const { begin, send, newLeader, context } = loneLearner({
    view: { committed: config(old(at)), lastSeen: null },
  });
  begin(DIFF);
  send(PROPOSAL, old(1), reconfig(old(1)));
  send(COMMIT, old(1));
  expect(context.view.lastSeen).toBeNull();
  newLeader();
  expect(context.view.lastSeen?.version).toBe(version);
});

test.each([true, false])(
  "a reconfig is pending (%s), which decides what NEWLEADER drops and UPTODATE commits",
  (isPending) => {
    const { begin, send, newLeader, context, end } = loneLearner();
    context.setLastSeen(config(FIRST));
    begin(DIFF);
    newLeader();
    if (isPending) send(PROPOSAL, FIRST, reconfig(FIRST));
    newLeader(context.view.committed);
    expect(context.view.lastSeen !== null).toBe(isPending);
    newLeader(config(FIRST));
    send(UPTODATE);
    expect(end.reconfigured).toHaveBeenCalledTimes(isPending ? 0 : 1);
  },
);

test("each acknowledgement is timed once, when its txn is durable", () => {
  const { serve, propose, context, learner } = loneLearner();
  const timed = vi.spyOn(context.peerStats.summaries.proposal_ack_creation_latency, "add");
  serve();
  for (const at of [1, 2, 3]) propose(makeZxid(2, at));
  for (const at of [1, 1, 3]) {
    context.persisted(makeZxid(2, at));
    learner.persisted();
    expect(timed).toHaveBeenCalledTimes(at);
  }
});

test.each([
  [{}, true],
  [{ sid: 4 }, false],
  [{ hasApacheTiming: true }, false],
])("a learner with %j offers promises: %s", (ensemble, offers) => {
  expect(announcesPromises(loneLearner({ ensemble }).take().packets[0]!.data)).toBe(offers);
});

test("a link that closes without a reply leaves no timeout behind", () => {
  const { learner, context } = loneLearner({ ensemble: { initLimitTicks: 1 } });
  learner.linkDown(-1, "reset");
  context.turn.set({ elapsedMs: learner.nextDeadline, wallMs: 0 });
  learner.tick();
  expect(learner.nextDeadline).toBe(10 * context.tickMs);
});

test.each([
  [7, OURS, 0],
  [1, OURS, 10],
  [0, APACHE, 0],
])(
  "while a probe waits, a ping with features %i and protocol %i is a sign of life at %i",
  (features, version, heardMs) => {
    const { serve, learner, advance, send } = loneLearner();
    serve(features, version);
    learner.probes.send(() => {});
    advance(10);
    send(PING, 0);
    advance(10);
    learner.packet(
      -1,
      QuorumPacket.decode(
        encodeLease({ round: 1, leaderMs: 0, followerMs: 0, holders: [], released: [], timing: undefined }),
      ),
    );
    expect(learner.heardAtMs).toBe(heardMs);
    learner.linkProgress(-1);
    expect(learner.heardAtMs).toBe(20);
  },
);

test("a change of the epoch delays proposals, but not pings", () => {
  const { serve, send, take, propose } = loneLearner();
  serve();
  send(LEADERINFO, makeZxid(3, 0), int(OURS));
  take();
  propose(makeZxid(3, 1));
  send(PING, 0);
  expect(take().types).toEqual([PING]);
});

test.each([0, 2191])(
  "an observer with observerMasterPort=%i knows whether its peer is the leader",
  (observerMasterPort) => {
    const { serve, learner, context } = loneLearner({ ensemble: { sid: 4, observerMasterPort } });
    const resume = vi.spyOn(context, "resumeClients");
    serve(0, APACHE);
    expect(resume.mock.calls).toEqual([[3, observerMasterPort === 0]]);
    expect(learner.requestTransfer(2)).toContain(
      observerMasterPort === 0 ? "runs Apache" : "no link to the leader",
    );
  },
);

test("progress on an observer's link extends only that link's timeout", () => {
  const { serve, learner, advance, context } = loneLearner({ ensemble: { observerMasterPort: 2191 } });
  serve();
  learner.linkAccepted({ kind: "linkAccepted", link: 5, remote: "" });
  advance(10);
  learner.linkProgress(5);
  expect([learner.observers.get(5)!.deadlineMs, learner.heardAtMs]).toEqual([10 + context.initLimitMs, 0]);
});

test("a received tree is fuzzy until NEWLEADER, and its member may vote once it is saved", () => {
  const { begin, learner, context, newLeader } = loneLearner({ mayVote: false });
  begin(SNAP);
  const { database } = context;
  const spies = [vi.spyOn(database, "beginFuzziness"), vi.spyOn(database, "endFuzziness")];
  const state = () => [...spies.map(({ mock }) => mock.calls.length), context.mayVote];
  learner.snapshotReceived({ kind: "snapshotReceived", link: -1, database });
  expect(state()).toEqual([1, 0, false]);
  newLeader();
  expect(state()).toEqual([1, 1, false]);
  learner.jobDone({ kind: "snapshotInstalled", zxid: ZXID_ZERO });
  expect(state()).toEqual([1, 1, true]);
});

test("a learner that reconnects reports no sync mode", () => {
  const { begin, learner } = withTxn(old(5));
  begin(TRUNC, old(3));
  expect(learner.syncMode).toBe("TRUNC");
  learner.jobDone({ kind: "truncateRejected", reason: "" });
  expect(learner.syncMode).toBeUndefined();
});
