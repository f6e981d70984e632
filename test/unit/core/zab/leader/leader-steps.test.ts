import { expect, test, vi } from "vitest";
import { busyPings } from "../../../../../src/core/zab/failure-detection/busy-ping.ts";
import { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { LeaseRounds } from "../../../../../src/core/zab/leases/lease-rounds.ts";
import { NO_LINEAGE } from "../../../../../src/core/zab/lineage/lineage.ts";
import { announcesConsent, PacketType } from "../../../../../src/core/zab/packets.ts";
import { beginRestore, restoreBlocker } from "../../../../../src/core/zab/restoring-leader.ts";
import { encodeSuccessionReply } from "../../../../../src/core/zab/transfer/transfer-packets.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { epochOf, makeZxid, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { APACHE, int, learnerInfo, OURS } from "../../../../support/zab/foreign-messages.ts";
import { loneContext, roleEnd } from "../../../../support/zab/lone-learner.ts";

const EPOCH = makeZxid(2, 0);
const PAIR = {
  view: { committed: membershipOf(2), lastSeen: null },
  ensemble: { rules: { ...ENSEMBLE_OPTIONS.rules, hasOracle: true }, sid: 2 },
};

/** A leader of epoch 2, by default server 1 of three. The test plays the learners and the disk. */
function elected(setup: Parameters<typeof loneContext>[0] = {}) {
  const parts = loneContext({ server: serverOptions({ tickTimeMs: 2000 }), ...setup });
  const end = roleEnd();
  const leader = new Leader(parts.context, end);
  const send = (link: number, type: number, zxid = ZXID_ZERO, data: Uint8Array | null = null) =>
    leader.packet(link, { type, zxid, data, authinfo: null });
  function connect(sid: number, type: number = PacketType.FOLLOWERINFO, version = OURS): void {
    leader.linkAccepted({ kind: "linkAccepted", link: sid, remote: `s${sid}` });
    send(sid, type, ZXID_ZERO, learnerInfo(sid, version));
    send(sid, PacketType.ACKEPOCH, ZXID_ZERO, int(1));
  }
  function serve(sid = 2, version = OURS): void {
    connect(sid, PacketType.FOLLOWERINFO, version);
    leader.epochsStored(2);
    send(sid, PacketType.ACK, EPOCH);
    expect(leader.isServing).toBe(true);
  }
  function tick(afterMs: number): void {
    parts.advance(afterMs);
    leader.tick();
  }
  const sentOf = (type: number) => parts.take().packets.filter((packet) => packet.type === type);
  function grant(): void {
    parts.context.oracle!.awaitPartner(0);
    parts.context.oracle!.tick();
    parts.context.oracle!.checked(true);
  }
  return { ...parts, leader, end, send, connect, serve, tick, sentOf, grant };
}

test("neither the store nor the ACK of an earlier epoch counts", () => {
  const { connect, leader, send } = elected();
  connect(2);
  leader.epochsStored(1);
  send(2, PacketType.ACK, EPOCH);
  expect(leader.isServing).toBe(false);
  leader.epochsStored(2);
  connect(3);
  send(3, PacketType.ACK, makeZxid(1, 0));
  expect(leader.learners.get(3)!.phase).toBe("syncing");
});

test("a learner has initLimit for its sync, and then waits for the quorum as long as the leader does", () => {
  const { advance, connect, leader, send } = elected({
    view: { committed: membershipOf(5), lastSeen: null },
  });
  for (const link of [2, 3]) {
    leader.linkAccepted({ kind: "linkAccepted", link, remote: `s${link}` });
    send(link, PacketType.FOLLOWERINFO, ZXID_ZERO, learnerInfo(link, OURS));
  }
  send(2, PacketType.ACKEPOCH, ZXID_ZERO, int(1));
  advance(100);
  connect(4);
  expect(leader.learners.get(2)!.deadlineMs).toBe(20_100);
  advance(100);
  send(2, PacketType.ACK, EPOCH);
  // Further ACKs, as from an Apache follower, set no deadline either.
  send(2, PacketType.ACK, EPOCH);
  leader.linkProgress(2);
  expect(leader.learners.get(2)!.deadlineMs).toBe(Number.POSITIVE_INFINITY);
});

test("the time of a sync does not make a follower's ACKs late", () => {
  const { advance, connect, context, leader, send, serve } = elected();
  serve();
  connect(3);
  const learner = leader.learners.get(3)!;
  learner.proposed(makeZxid(2, 1), 0);
  advance(15_000);
  using joined = vi.spyOn(LeaseRounds.prototype, "joined");
  send(3, PacketType.ACK, EPOCH);
  expect([learner.isLate(context.nowMs, context.syncLimitMs), joined.mock.calls.length]).toEqual([false, 1]);
});

test("a late learner gets the committed configuration during a reconfig, which also blocks a restore", () => {
  const { connect, context, leader, sentOf, serve } = elected();
  serve();
  context.setLastSeen({ ...membershipOf(4), version: makeZxid(2, 1) });
  connect(3);
  expect(context.parseMembership(sentOf(PacketType.NEWLEADER).at(-1)!.data)).toEqual(context.view.committed);
  expect(restoreBlocker(leader, context.view)).toContain("A reconfiguration is in progress");
});

test("a new member is stored and announced to the Menagerie learners that serve, and a returning one is not", () => {
  const { connect, leader, serve, take } = elected({
    lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO },
  });
  serve();
  serve(8, APACHE);
  connect(9);
  for (const expected of [
    [
      [1, 2, 8, 3],
      [2, 3],
    ],
    [undefined, [3]],
  ]) {
    take();
    serve(3);
    const { epochs, packets } = take();
    expect([
      epochs?.lineage?.joined,
      packets.filter(({ type, data }) => type === PacketType.PING && data).map(({ link }) => link),
    ]).toEqual(expected);
    leader.linkDown(3, "a test");
  }
  expect(busyPings(leader).map(({ link }) => link)).toEqual([2]);
});

test.each([true, false])(
  "apacheTiming (%s) turns off consent and the postponement of expiry",
  (hasApacheTiming) => {
    const { context, sentOf, serve, tick } = elected({ ensemble: { hasApacheTiming } });
    serve();
    using rounds = vi.spyOn(LeaseRounds.prototype, "tick");
    using postpone = vi.spyOn(context.server!.sessions, "postponeExpiry");
    tick(5000);
    expect([
      announcesConsent(sentOf(PacketType.UPTODATE)[0]!.data),
      rounds.mock.calls.length > 0,
      postpone.mock.calls.length > 0,
    ]).toEqual(Array(3).fill(!hasApacheTiming));
  },
);

test("an expiry between two PINGs is postponed if the quorum has fallen silent", () => {
  const { context, serve, tick } = elected();
  serve();
  tick(1900);
  using _due = vi.spyOn(context.server!.sessions, "nextDeadline", "get").mockReturnValue(2100);
  using postpone = vi.spyOn(context.server!.sessions, "postponeExpiry");
  tick(200);
  expect(postpone).toHaveBeenCalledOnce();
});

test.each(["REQUEST", "REVALIDATE", "LEASE", "TRANSFER"] as const)(
  "a %s is not read before UPTODATE",
  (name) => {
    const { connect, send, serve, take } = elected();
    serve();
    connect(3);
    for (const link of [2, 3]) send(link, PacketType[name]);
    expect(take().closeLinks).toEqual([2]);
  },
);

test("a silent follower is dropped at its deadline, with its memory limit and its pending work", () => {
  const { context, leader, serve, take, tick } = elected();
  serve();
  using memory = vi.spyOn(context.server!.memory, "memberLeft");
  using leases = vi.spyOn(LeaseRounds.prototype, "left");
  leader.learners.get(2)!.deadlineMs = 300;
  tick(299);
  expect(leader.nextDeadline).toBe(300);
  tick(1);
  expect([take().closeLinks, memory.mock.calls, leases.mock.calls]).toMatchObject([
    [2],
    [[2]],
    [[{ sid: 2 }]],
  ]);
  leader.logInspected({
    kind: "logInspected",
    link: 2,
    zxid: ZXID_ZERO,
    atOrBelow: undefined,
    above: undefined,
    bytes: 0,
    snapshotBytes: 0,
  });
  expect(take().sendNow).toEqual([]);
});

test.each([
  [2, PacketType.FOLLOWERINFO, true, 0],
  [2, PacketType.FOLLOWERINFO, false, 1],
  [4, PacketType.OBSERVERINFO, true, 1],
])(
  "only a connected follower's large snapshot extends initLimit (server %i, type %i, connected: %s)",
  (sid, type, isConnected, ends) => {
    const { connect, context, end, leader, tick } = elected();
    connect(3);
    connect(sid, type);
    using _size = vi
      .spyOn(context.database.tree, "memory")
      .mockReturnValue({ usedBytes: 2 ** 30, reservedBytes: 0, heapBytes: 0, structureFullness: 0 });
    leader.learners.get(sid)!.syncMode = "SNAP";
    leader.linkProgress(sid);
    if (!isConnected) leader.linkDown(sid, "a test");
    tick(20_000);
    expect(end.ended).toHaveBeenCalledTimes(ends);
  },
);

test("a follower has initLimit again once it is told to serve", () => {
  const { connect, context, leader, send } = elected();
  connect(2);
  leader.epochsStored(epochOf(EPOCH));
  send(2, PacketType.ACK, EPOCH);
  expect(leader.learners.get(2)).toMatchObject({ phase: "serving", deadlineMs: context.nowMs + 20_000 });
});

test("a follower that must truncate its log gets the time to reload a large tree", () => {
  const { context, end, leader, send, tick } = elected();
  const { tree } = context.database;
  tree.lastProcessedZxid = makeZxid(1, 5);
  using _size = vi.spyOn(tree, "memory").mockReturnValue({ ...tree.memory(), usedBytes: 2 ** 30 });
  leader.linkAccepted({ kind: "linkAccepted", link: 2, remote: "s2" });
  send(2, PacketType.FOLLOWERINFO, ZXID_ZERO, learnerInfo(2, OURS));
  send(2, PacketType.ACKEPOCH, makeZxid(1, 6), int(0));
  leader.disloyal([2]);
  tick(51_000);
  expect(leader.learners.get(2)?.syncMode).toBe("TRUNC");
  expect(end.ended).not.toHaveBeenCalled();
  tick(1000);
  expect(end.ended).toHaveBeenCalledOnce();
});

test.each([
  [-1, false, 0],
  [0, false, 1],
  [100, false, 1],
  [101, false, 0],
  [0, true, 0],
])(
  "maxTimeToWaitForEpoch %i and a quorum (%s) end a role of 100 ms %i times",
  (waitForEpochMaxMs, hasQuorum, ends) => {
    const { advance, connect, end, leader } = elected({ ensemble: { waitForEpochMaxMs } });
    if (hasQuorum) connect(2);
    advance(100);
    leader.disloyal([]);
    expect(end.ended).toHaveBeenCalledTimes(ends);
  },
);

test("a change of the epoch delays a transfer, and ends the role after initLimit", () => {
  const { end, leader, serve, tick } = elected();
  const listener = { declined: vi.fn(), directed: vi.fn(), needsElection: vi.fn() };
  serve();
  leader.raiseEpochAbove(2);
  leader.startTransfer(2, listener);
  leader.packet(2, QuorumPacket.decode(encodeSuccessionReply({ isAvailable: true, wouldStay: true })));
  expect(listener.directed).not.toHaveBeenCalled();
  tick(20_000);
  expect(end.ended.mock.calls).toEqual([["the change of the epoch was not acknowledged in time"]]);
});

test("the oracle completes a change of the epoch that the partner has left, with one warning", () => {
  const { context, grant, leader, serve } = elected(PAIR);
  serve(1);
  leader.raiseEpochAbove(2);
  leader.linkDown(1, "a test");
  grant();
  using notice = vi.spyOn(context, "notice");
  leader.oracleChecked();
  leader.oracleChecked();
  expect([context.currentEpoch, notice.mock.calls]).toEqual([
    4,
    [["warn", expect.stringContaining("leading without server 1")]],
  ]);
});

test("the partner blocks the oracle only as a follower of a running leader", () => {
  const { connect, context, grant, leader, serve } = elected(PAIR);
  serve(1);
  leader.linkDown(1, "a test");
  grant();
  connect(1, PacketType.OBSERVERINFO);
  expect(context.oracle!.isSubstituting).toBe(true);
  connect(1);
  expect(context.oracle!.isSubstituting).toBe(false);
  leader.stop();
  expect(context.oracle!.isSubstituting).toBe(true);
});

test("a restore counts as a change, and pings only the learners that receive the broadcast", () => {
  const { context, leader, sentOf, serve, take } = elected();
  serve();
  leader.linkAccepted({ kind: "linkAccepted", link: 3, remote: "s3" });
  const role = beginRestore(context, leader, context.options.createDatabase(), () => {})!;
  role.linkAccepted({ kind: "linkAccepted", link: 4, remote: "s4" });
  expect([take().closeLinks, context.database.lastChangeZxid]).toEqual([[4], makeZxid(2, 1)]);
  role.tick();
  expect(sentOf(PacketType.PING).map(({ link }) => link)).toEqual([2]);
});
