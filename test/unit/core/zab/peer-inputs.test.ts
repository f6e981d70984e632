import { expect, test, vi } from "vitest";
import { encodeNotification } from "../../../../src/core/election/notification.ts";
import { HeldClients } from "../../../../src/core/pipeline/hold/held-clients.ts";
import { NO_LINEAGE } from "../../../../src/core/zab/lineage/lineage.ts";
import type { HistoryRejection } from "../../../../src/core/zab/lineage/verdict.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { Peer } from "../../../../src/core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../../../src/core/zab/peer-io.ts";
import type { EnsembleOptions, PeerOptions } from "../../../../src/core/zab/peer-options.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { makeZxid, ZXID_NONE, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { connectPayload } from "../../../support/core/core-harness.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { createTxn, errorTxn, int, OURS } from "../../../support/zab/foreign-messages.ts";
import { lonePeerOptions } from "../../../support/zab/lone-peer.ts";

const REJECTION: HistoryRejection = {
  kind: "reject",
  reason: "other-ensemble",
  detail: "",
  objects: false,
  epochs: [],
};

const z = (counter: number) => makeZxid(1, counter);
const DAMAGED = { isDamaged: true, mayVote: false };

/** Server 1 of three has begun to look for a leader. The test plays the others and the disk. */
function looking(options: Partial<PeerOptions> = {}, ensemble: Partial<EnsembleOptions> = {}) {
  const base = lonePeerOptions(1, { committed: membershipOf(3), lastSeen: null });
  const peer = new Peer({
    ...base,
    server: { ...base.server, tickTimeMs: 3000, sessionlessCnxnTimeoutMs: 1000 },
    lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO },
    ...options,
    ensemble: { ...base.ensemble, ...ensemble },
  });
  let elapsedMs = 0;
  function step(input: PeerInput, afterMs = 0) {
    elapsedMs += afterMs;
    peer.step(input, { elapsedMs, wallMs: elapsedMs });
    return peer.takeReady();
  }
  const tick = (afterMs: number) => step({ kind: "tick" }, afterMs);
  function voteForThree(...voters: number[]): void {
    const payload = encodeNotification(
      { state: "looking", leader: 3, zxid: z(5), electionEpoch: 1, peerEpoch: 1 },
      new Uint8Array(0),
    );
    for (const from of voters) step({ kind: "notification", from, payload });
  }
  const send = (type: number, zxid: Zxid, data: Uint8Array | null = null) =>
    step({ kind: "packet", link: -1, packet: { type, zxid, data, authinfo: null } });
  function follow(): void {
    voteForThree(2, 3);
    tick(200);
    step({ kind: "linkUp", link: -1 });
    send(PacketType.LEADERINFO, makeZxid(1, 0), int(OURS));
    send(PacketType.DIFF, ZXID_ZERO);
    send(PacketType.NEWLEADER, makeZxid(1, 0));
    send(PacketType.UPTODATE, ZXID_NONE);
    expect(peer.isServing).toBe(true);
  }
  const open = (connection: number, afterMs = 0) =>
    step(
      { kind: "connectionOpened", connection, peerAddress: "127.0.0.1", peerPort: 1, isSecure: false },
      afterMs,
    );
  tick(0);
  return { peer, step, tick, voteForThree, send, follow, open };
}

const closedBy = ({ output }: PeerReady) =>
  output.filter(({ isClosing }) => isClosing).map(({ connection }) => connection);

test("each connection to a member that does not serve is closed once, at its own time", () => {
  const { open, step, tick } = looking();
  for (const connection of [1, 2, 3, 4]) open(connection, 100);
  step({ kind: "connectionClosed", connection: 2 });
  expect(
    [step({ kind: "closeConnection", connection: 3 }), tick(699), tick(1), tick(300)].map(closedBy),
  ).toEqual([[3], [], [1], [4]]);
});

test.each([
  [0, [1]],
  [2000, []],
])("with a holdTime of %i ms, the handshake of an early connection closes %j", (holdTimeMs, closed) => {
  const { follow, open, step } = looking({}, { holdTimeMs });
  open(1);
  follow();
  expect(closedBy(step({ kind: "frame", connection: 1, bytes: connectPayload({}) }))).toEqual(closed);
});

test.each(["linkAccepted", "linkUp"] as const)("%s without a role closes the link", (kind) => {
  expect(looking().step({ kind, link: 7, remote: "s2" }).closeLinks).toEqual([7]);
});

test.each([
  ["no znode", errorTxn(z(1)), 0],
  ["a znode", createTxn(z(1), "/a"), z(1)],
])("the history of a member with %s that yields to epoch 0", (_, txn, lastZxid) => {
  const { peer } = looking();
  peer.database.replay(txn);
  peer.lineage!.yieldedEpoch = 0;
  expect(peer.history).toMatchObject({ currentEpoch: 0, lastZxid });
});

test("a commit is recorded only when it is durable here", () => {
  const { follow, peer, send, step } = looking();
  follow();
  send(PacketType.PROPOSAL, z(1), errorTxn(z(1)));
  send(PacketType.COMMIT, z(1));
  expect(peer.lineage!.committed).toBe(0);
  step({ kind: "persisted", zxid: z(1) });
  expect(peer.lineage!.committed).toBe(z(1));
});

test("the server and the held clients get the time of an input that is not for them", () => {
  const { follow, peer, step } = looking();
  follow();
  using served = vi.spyOn(peer.server!, "at");
  using held = vi.spyOn(HeldClients.prototype, "at");
  step({ kind: "linkDown", link: -1, reason: "a test" }, 50);
  step({ kind: "flushProbed" }, 50);
  expect([served.mock.lastCall, held.mock.lastCall]).toMatchObject([
    [{ elapsedMs: 250 }],
    [{ elapsedMs: 300 }],
  ]);
});

test.each([
  [{ extent: { lastZxid: z(3), isExact: true } }, true, z(3)],
  [{ repairedEpoch: 0 }, false, 0],
])("a repair has no history until it ends with %j", (result, isDamaged, lastZxid) => {
  const { peer, step } = looking(DAMAGED);
  expect([step({ kind: "repairReady" }).jobs, peer.history]).toEqual([[{ kind: "reload" }], undefined]);
  step({ kind: "recovered", database: peer.database, lastZxid: ZXID_ZERO, ...result });
  expect([peer.isDamaged, peer.history?.lastZxid]).toEqual([isDamaged, lastZxid]);
});

test("a repair is ignored by a member that is intact, or has found a leader", () => {
  const { peer, step } = looking(DAMAGED);
  for (const [from, state] of [
    [2, "following"],
    [3, "leading"],
  ] as const)
    step({
      kind: "notification",
      from,
      payload: encodeNotification(
        { state, leader: 3, zxid: z(5), electionEpoch: 1, peerEpoch: 1 },
        new Uint8Array(0),
      ),
    });
  expect(peer.leaderSid).toBe(3);
  for (const each of [step, looking().step]) expect(each({ kind: "repairReady" }).jobs).toEqual([]);
});

test.each([
  [true, 3],
  [false, undefined],
])("a damaged member with an exact extent (%s) backs %s", (isExact, leader) => {
  const { peer, tick, voteForThree } = looking({ ...DAMAGED, extent: { lastZxid: z(5), isExact } });
  voteForThree(3);
  tick(200);
  expect(peer.leaderSid).toBe(leader);
});

test.each([
  [5, 3],
  [6, undefined],
])("a damaged member that comes to require txn %i of a candidate with 5 backs %s", (counter, leader) => {
  const { peer, step, tick, voteForThree } = looking({
    ...DAMAGED,
    extent: { lastZxid: z(5), isExact: true },
  });
  voteForThree(3);
  step({ kind: "candidateRequired", zxid: z(counter) });
  tick(200);
  expect(peer.leaderSid).toBe(leader);
});

test.each([
  [{}, true],
  [{ ifSupporting: 3 }, true],
  [{ ifSupporting: 2 }, false],
  [{ ifSupporting: 0 }, false],
  [{ ifBeforeRound: 1 }, false],
  [{ ifBeforeRound: 2 }, true],
])("a revote with %j withdraws a vote for 3: %s", (condition, withdraws) => {
  const { peer, step, tick, voteForThree } = looking();
  voteForThree(3);
  expect(step({ kind: "revote", ...condition }).forgetsNotifications).toBe(withdraws);
  tick(200);
  expect(peer.state).toBe(withdraws ? "looking" : "following");
});

test("a halted member is silent until it resumes", () => {
  const { peer, step, tick } = looking({}, { hasReadOnlyMode: true });
  expect(step({ kind: "halt", reason: "a test" }).forgetsNotifications).toBe(true);
  expect([peer.nextDeadline, tick(5000).notify, peer.server]).toEqual([Infinity, [], null]);
  expect(step({ kind: "resume" }).notify.map(({ to }) => to)).toEqual([2, 3]);
});

test("a vote and a yielded epoch last as long as their role, despite a revote", () => {
  const { peer, step, tick, voteForThree } = looking();
  peer.lineage!.yieldedEpoch = 0;
  voteForThree(3);
  tick(200);
  expect([step({ kind: "revote" }).notify, peer.vote?.leader]).toEqual([[], 3]);
  step({ kind: "halt", reason: "a test" });
  step({ kind: "resume" });
  expect([peer.vote, peer.history?.currentEpoch]).toEqual([undefined, 1]);
});

test("a search without notifications wakes for its reports", () => {
  const { peer, tick } = looking(
    {},
    { notificationIntervalMinMs: 100_000, notificationIntervalMaxMs: 100_000 },
  );
  expect(peer.nextDeadline).toBe(10_000);
  tick(10_000);
  expect(peer.nextDeadline).toBe(70_000);
});

test("read-only service begins after a long tick, and ends when the member stays out", () => {
  const { peer, step, tick } = looking({}, { hasReadOnlyMode: true });
  tick(2999);
  expect(peer.server).toBeNull();
  tick(1);
  step({ kind: "revote" });
  expect(peer.server?.role).toBe("read-only");
  peer.lineage!.rejection = REJECTION;
  step({ kind: "revote" });
  expect(peer.server).toBeNull();
});

test.each([
  ["may not vote", false, undefined],
  ["stays out", true, REJECTION],
])("a member that %s does not serve read-only", (_, mayVote, rejection) => {
  const { peer, tick } = looking({ mayVote }, { hasReadOnlyMode: true });
  peer.lineage!.rejection = rejection;
  tick(1);
  tick(3000);
  expect(peer.server).toBeNull();
});
