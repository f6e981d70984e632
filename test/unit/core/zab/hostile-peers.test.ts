import { describe, expect, test } from "vitest";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { CreateRequest } from "../../../../src/protocol/records/proto.ts";
import { encodeTxn } from "../../../../src/protocol/txn.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { OPEN_ACL } from "../../../support/core/core-harness.ts";
import { createBody, logged } from "../../../support/data/tree.ts";
import { startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { elect, endSync, followFakeLeader, lead } from "../../../support/zab/fake-leader.ts";
import type { FakePeer } from "../../../support/zab/fake-peer.ts";
import { endings, notices } from "../../../support/zab/findings.ts";
import { APACHE, errorTxn, int, learnerInfo, OURS } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";

const EPOCH = 0x1_0000_0000;

/** Servers 1, 2 and 3 of four. A fake peer acts as the fourth. */
function started(): PeerCluster {
  const cluster = new PeerCluster(membershipOf(4));
  startServing(cluster, 1, 2, 3);
  return cluster;
}

describe("a misbehaving learner: its link is closed with one log line that gives the reason, and nothing else happens", () => {
  const cases: [string, (fakePeer: FakePeer) => void, RegExp][] = [
    ["another first packet", (it) => it.send(PacketType.ACK, 0), /first packet has type 3/],
    [
      "a LearnerInfo of a wrong length",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, new Uint8Array(5)),
      /8, 12 or 20 bytes/,
    ],
    ["no server id", (it) => it.send(PacketType.FOLLOWERINFO, 0, null), /no server id/],
    [
      "a protocol before Zab 1.0",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(4).subarray(0, 8)),
      /before Zab 1.0/,
    ],
    [
      "the leader's own id",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(3)),
      /two servers have the same myid/,
    ],
    [
      "a negative id",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(-9)),
      /server -9 is not in the configuration/,
    ],
    [
      "a configuration from the future",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(4, APACHE, 99)),
      /ahead of ours/,
    ],
    [
      "an epoch out of range",
      (it) => it.send(PacketType.FOLLOWERINFO, makeZxid(0x1f_ffff, 0), learnerInfo(4)),
      /out of range/,
    ],
    [
      "an epoch so far ahead that few would be left",
      (it) => it.send(PacketType.FOLLOWERINFO, makeZxid(65_538, 0), learnerInfo(4)),
      /accepted epoch 65538, more than 65536 above 1, .*menagerie recover/,
    ],
    [
      "something else than ACKEPOCH",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(4)).send(PacketType.ACK, 0),
      /where ACKEPOCH was expected/,
    ],
    [
      "an ACK of what was never proposed",
      (it) => join(it).send(PacketType.ACK, EPOCH + 77),
      /never proposed/,
    ],
    [
      "a malformed REQUEST",
      (it) => join(it).send(PacketType.ACK, EPOCH).send(PacketType.REQUEST, -1, new Uint8Array(3)),
      /needs/,
    ],
    [
      "a packet of a type that no learner sends",
      (it) => join(it).send(PacketType.ACK, EPOCH).send(PacketType.NEWLEADER, EPOCH),
      /packet of type 10, which no learner sends/,
    ],
    [
      "a REQUEST without data",
      (it) => join(it).send(PacketType.ACK, EPOCH).send(PacketType.REQUEST, -1),
      /without the data/,
    ],
    [
      "the id of a server that is connected and responsive",
      (it) => it.send(PacketType.FOLLOWERINFO, 0, learnerInfo(2)),
      /server 2 is connected from .*, and answers: two servers have the same myid/,
    ],
    [
      "a REQUEST of a type that no learner forwards",
      (it) => join(it).send(PacketType.ACK, EPOCH).send(PacketType.REQUEST, -1, request(OpCode.getData)),
      /no learner forwards/,
    ],
  ];
  for (const [name, act, why] of cases) {
    test(name, () => {
      const cluster = started();
      const fakePeer = cluster.connectFakePeer(3);
      act(fakePeer);
      expect(fakePeer.isClosed).toBe(true);
      expect(notices(cluster, 3)).toMatch(why);
      expect(cluster.leader()).toBe(3);
      expect(zk.create(cluster.connect(3), "/fine")).toBe(0);
      expect(cluster.peer(3).database.tree.lookup("/fine")).toBeGreaterThan(0);
    });
  }
});

test("a second server with the same id replaces the first only after the first has been silent for a tick", () => {
  const cluster = started();
  for (let tries = 0; tries < 5; tries++) {
    expect(cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, 0, learnerInfo(2)).isClosed).toBe(true);
    cluster.advance(500);
    expect(cluster.peer(2).isServing).toBe(true);
  }
  const isTaken: boolean[] = [];
  cluster.stall(2, 3500, () => {
    const { isClosed } = cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, 0, learnerInfo(2));
    isTaken.push(!isClosed);
  });
  // One tick after its last reply.
  expect(isTaken.indexOf(true)).toBeGreaterThanOrEqual(2);
  expect(notices(cluster, 3)).toContain("server 2 has reconnected");
});

test.each([false, true])(
  "unknown servers are limited, and lock no member out (reconfig: %s)",
  (allowsReconfig) => {
    const cluster = new PeerCluster(membershipOf(4), { server: { allowsReconfig } });
    startServing(cluster, 1, 2, 3);
    const nonMembers = Array.from({ length: 65 }, (_, at) =>
      cluster.connectFakePeer(3).send(PacketType.OBSERVERINFO, 0, learnerInfo(100 + at)),
    );
    expect(nonMembers.map(({ isClosed }) => isClosed).lastIndexOf(false)).toBe(63);
    expect(notices(cluster, 3)).toMatch(/server 164 is not in the configuration, and neither are 64 others/);
    expect(cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, 0, learnerInfo(4)).isClosed).toBe(false);
  },
);

test("a non-member cannot make the leader consume epochs, whether or not it is established", () => {
  const cluster = new PeerCluster(membershipOf(3), { server: { allowsReconfig: true } });
  cluster.start(2, 3);
  cluster.until(() => cluster.peer(3).state === "leading");
  cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, makeZxid(500, 0), learnerInfo(9));
  untilServing(cluster, 2);
  cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, makeZxid(900, 0), learnerInfo(8));
  cluster.advance(1000);
  expect([cluster.store(3).accepted, cluster.store(2).accepted]).toEqual([1, 1]);
  expect(cluster.peer(2).isServing).toBe(true);
});

test("a malformed notification closes the peer's election link", () => {
  const cluster = started();
  cluster.step(1, { kind: "notification", from: 2, payload: new Uint8Array(5) });
  expect(cluster.endedElectionLinks).toEqual([{ sid: 1, peer: 2, reason: "a notification of 5 bytes" }]);
  expect(cluster.peer(1).isServing).toBe(true);
});

function join(fakePeer: FakePeer): FakePeer {
  return fakePeer.send(PacketType.FOLLOWERINFO, EPOCH, learnerInfo(4)).send(PacketType.ACKEPOCH, 0, int(-1));
}

test("a COMMIT of a proposal from before NEWLEADER waits for UPTODATE, because Apache's followers fail on it (ZOOKEEPER-4394) (C7)", () => {
  const { PROPOSAL, COMMIT, NEWLEADER, UPTODATE } = PacketType;
  const cluster = started();
  const client = cluster.connect(3);
  // Without the acknowledgement of server 1, only two of four have it.
  cluster.slowDisks.add(1);
  const body = CreateRequest.encode({ path: "/a", data: null, acl: OPEN_ACL, flags: 0 });
  client.request(OpCode.create, body);
  const follower = join(cluster.connectFakePeer(3));
  const before = follower.types.length;
  expect(follower.types.slice(-2)).toEqual([PROPOSAL, NEWLEADER]);
  cluster.slowDisks.delete(1);
  const other = cluster.connect(3);
  expect(client.reply().err).toBe(0);
  expect(follower.types.slice(before)).toEqual([PROPOSAL]);
  follower.send(PacketType.ACK, EPOCH);
  expect(follower.types.slice(before)).toEqual([PROPOSAL, UPTODATE, COMMIT, COMMIT]);
  expect(zk.create(other, "/b")).toBe(0);
  expect(follower.types.slice(before + 4)).toEqual([PROPOSAL, COMMIT]);
});

function request(type: number): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt64(Int64.ZERO);
  writer.writeInt(1);
  writer.writeInt(type);
  return writer.take();
}

describe("a misbehaving leader: none of its state is adopted", () => {
  /** Server 1 of two, which follows a fake server 2. */
  function following(): { cluster: PeerCluster; leader: FakePeer; accepted: readonly FakePeer[] } {
    const { cluster, leaders } = followFakeLeader();
    const leader = leaders[0]!;
    expect(leader.types).toEqual([PacketType.FOLLOWERINFO]);
    return { cluster, leader, accepted: leaders };
  }

  const info = (it: FakePeer, epoch = 9) => lead(it, epoch);
  /** A leader that serves in its epoch, with no earlier history. */
  const serve = (it: FakePeer) => endSync(info(it).send(PacketType.DIFF, 0), 9);
  const propose = (it: FakePeer, zxid: number, inside = zxid) =>
    it.send(PacketType.PROPOSAL, zxid, errorTxn(inside));

  const cases: [string, (it: FakePeer) => void, RegExp][] = [
    ["another first packet", (it) => it.send(PacketType.DIFF, 0), /first packet has type 13/],
    ["a PING where the sync must begin", (it) => info(it).send(PacketType.PING, 0), /DIFF, TRUNC or SNAP/],
    ["a gap at the start", (it) => propose(info(it).send(PacketType.DIFF, 7), 7), /something is missing/],
    [
      "a gap later on",
      (it) => propose(propose(info(it).send(PacketType.DIFF, 7), 1), 3),
      /something is missing/,
    ],
    ["a txn of another zxid inside", (it) => propose(info(it).send(PacketType.DIFF, 7), 1, 2), /holds txn/],
    [
      "a commit of what was not proposed",
      (it) => info(it).send(PacketType.DIFF, 7).send(PacketType.COMMIT, 1),
      /not proposed/,
    ],
    [
      "a proposal without data",
      (it) => info(it).send(PacketType.DIFF, 7).send(PacketType.PROPOSAL, 1),
      /without the data/,
    ],
    [
      "a txn that cannot be decoded",
      (it) => info(it).send(PacketType.DIFF, 7).send(PacketType.PROPOSAL, 1, new Uint8Array(33)),
      /./,
    ],
    [
      "a packet during the sync that does not belong there",
      (it) => info(it).send(PacketType.DIFF, 0).send(99, 0),
      /packet of type 99 while syncing/,
    ],
    [
      "NEWLEADER of another epoch",
      (it) => info(it).send(PacketType.DIFF, 0).send(PacketType.NEWLEADER, makeZxid(8, 0)),
      /epoch 9 was accepted/,
    ],
    [
      "UPTODATE before NEWLEADER",
      (it) => info(it).send(PacketType.DIFF, 0).send(PacketType.UPTODATE, -1),
      /before NEWLEADER/,
    ],
    [
      "NEWLEADER with a malformed configuration",
      (it) =>
        info(it)
          .send(PacketType.DIFF, 0)
          .send(PacketType.NEWLEADER, makeZxid(9, 0), new TextEncoder().encode("rubbish=1")),
      /Unrecognised/,
    ],
  ];
  test("a txn above this server's limit gets a warning that names the option", () => {
    const { cluster, leader } = following();
    const txn = encodeTxn(logged(1, createBody("/large", new Uint8Array(3_000_000))));
    info(leader).send(PacketType.DIFF, 7).send(PacketType.PROPOSAL, 1, txn);
    expect(notices(cluster, 1)).toMatch(/a txn that is too large: .*3000000.* Raise jute.maxbuffer/);
    expect(endings(cluster, 1)).not.toContain("broke the protocol");
  });

  for (const [name, act, why] of cases) {
    test(`${name} (C14)`, () => {
      const { cluster, leader } = following();
      act(leader);
      expect(endings(cluster, 1)).toMatch(why);
      expect(leader.isClosed).toBe(true);
      expect(cluster.store(1)).toMatchObject({ log: [], current: 0 });
      expect(cluster.peer(1).lastZxid).toBe(0);
    });
  }

  test("F52: an epoch below the accepted one is rejected, and the epoch files are unchanged", () => {
    const cluster = new PeerCluster(membershipOf(2));
    cluster.store(1).accepted = 12;
    const leaders = cluster.impersonate(2);
    cluster.start(1);
    const leader = info(elect(cluster, leaders), 11);
    expect(leader.isClosed).toBe(true);
    expect(cluster.store(1)).toMatchObject({ accepted: 12, current: 0 });
  });

  test.each([
    [11, /that election did not finish/],
    [12, /belongs to another ensemble/],
  ])("F52: with data of epoch %i, the rejection of epoch 11 reports %s", (current, advice) => {
    const cluster = new PeerCluster(membershipOf(2));
    Object.assign(cluster.store(1), { accepted: 12, current });
    const zxid = makeZxid(10, 1);
    cluster.store(1).log.push({ zxid, bytes: encodeTxn(logged(zxid, createBody("/data"))) });
    const leaders = cluster.impersonate(2);
    cluster.start(1);
    info(elect(cluster, leaders), 11);
    cluster.advance(1_000);
    expect(endings(cluster, 1)).toMatch(advice);
  });

  test("F68: a PING before UPTODATE gets no reply, which would overtake the ACK of NEWLEADER that Apache's leaders wait for", () => {
    const { cluster, leader } = following();
    info(leader).send(PacketType.DIFF, 0).send(PacketType.PING, 0);
    leader.send(PacketType.NEWLEADER, makeZxid(9, 0)).send(PacketType.PING, 0);
    const joined = [PacketType.FOLLOWERINFO, PacketType.ACKEPOCH, PacketType.ACK];
    expect(leader.types).toEqual(joined);
    leader.send(PacketType.UPTODATE, -1).send(PacketType.PING, makeZxid(9, 0));
    expect(leader.types.slice(joined.length).sort()).toEqual([PacketType.ACK, PacketType.PING]);
    expect(cluster.peer(1).isServing).toBe(true);
  });

  test.each([
    ["a leader of Apache gets an ACK for each proposal", APACHE, [makeZxid(9, 0), 1, 2]],
    ["a Menagerie leader gets one ACK for the proposals of a turn", OURS, [makeZxid(9, 0), 2]],
  ])("%s", (_, version, acknowledged) => {
    const { leader } = following();
    leader.send(PacketType.LEADERINFO, makeZxid(9, 0), int(version)).send(PacketType.DIFF, 0);
    propose(propose(leader, 1), 2).send(PacketType.NEWLEADER, makeZxid(9, 0));
    const acks = leader.received.filter(({ type }) => type === PacketType.ACK);
    expect(acks.map(({ zxid }) => zxid)).toEqual(acknowledged);
  });

  test("an out-of-order commit closes the link, and the proposals stay in the log for the next leader to decide", () => {
    const { cluster, leader } = following();
    serve(leader);
    expect(cluster.peer(1).isServing).toBe(true);
    const first = makeZxid(9, 1);
    propose(propose(leader, first), first + 1);
    leader.send(PacketType.COMMIT, first + 1);
    expect(leader.isClosed).toBe(true);
    expect(cluster.store(1).log.map(({ zxid }) => zxid)).toEqual([first, first + 1]);
    expect(cluster.peer(1).lastZxid).toBe(first + 1);
    expect(cluster.store(1)).toMatchObject({ accepted: 9, current: 9 });
  });

  test("txns that arrived during the installation of its snapshot are not logged once the role has ended", () => {
    const { cluster, leader } = following();
    info(leader).send(PacketType.SNAP, 7);
    cluster.step(1, { kind: "snapshotReceived", link: -1, database: cluster.databaseAt(7) });
    leader.sendAtOnce(
      [PacketType.NEWLEADER, makeZxid(9, 0)],
      [PacketType.COMMIT, 99],
      [PacketType.PROPOSAL, makeZxid(9, 1), errorTxn(makeZxid(9, 1))],
    );
    expect(leader.isClosed).toBe(true);
    expect(cluster.store(1).log).toEqual([]);
    expect(cluster.peer(1).lastZxid).toBe(7);
  });

  test("txns of its next epoch are logged only after that epoch is stored (S11)", () => {
    const { cluster, leader } = following();
    serve(leader);
    const first = makeZxid(10, 1);
    propose(info(leader, 10), first).send(PacketType.COMMIT, first);
    expect(cluster.store(1)).toMatchObject({ log: [], accepted: 10, current: 9 });
    leader.send(PacketType.NEWLEADER, makeZxid(10, 0));
    expect(cluster.store(1)).toMatchObject({ accepted: 10, current: 10 });
    expect(cluster.store(1).log.map(({ zxid }) => zxid)).toEqual([first]);
    expect(cluster.peer(1).lastZxid).toBe(first);
    expect(leader.received.slice(-2)).toMatchObject([
      { type: PacketType.ACK, zxid: makeZxid(10, 0) },
      { type: PacketType.ACK, zxid: first },
    ]);
  });

  test("a txn of an unannounced epoch is rejected, because the server could not start with it on disk", () => {
    const { cluster, leader } = following();
    serve(leader);
    propose(leader, makeZxid(12, 1));
    expect(leader.isClosed).toBe(true);
    expect(cluster.store(1)).toMatchObject({ log: [], accepted: 9, current: 9 });
  });

  test("a TRUNC to an unknown txn leads to a full sync, because the following txns start after that one", () => {
    const { cluster, leader, accepted } = following();
    info(leader).send(PacketType.TRUNC, 5);
    expect(leader.isClosed).toBe(true);
    cluster.until(() => accepted.length > 1);
    info(accepted[1]!);
    expect(accepted[1]!.received.at(-1)).toMatchObject({ type: PacketType.ACKEPOCH, zxid: 0 });
    expect(cluster.peer(1).database.lastProcessedZxid).toBe(0);
  });
});
