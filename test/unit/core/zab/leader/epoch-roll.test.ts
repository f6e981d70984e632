import { describe, expect, test } from "vitest";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { counterOf, epochOf, makeZxid } from "../../../../../src/protocol/zxid.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { servingCluster, startServing } from "../../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import type { FakePeer } from "../../../../support/zab/fake-peer.ts";
import { int, learnerInfo, OURS } from "../../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../../support/zab/peer-cluster.ts";

const COUNTER_MAX = 10;

const started = (observerMasterPort = 0): PeerCluster =>
  servingCluster(3, 1, { ensemble: { counterMax: COUNTER_MAX, observerMasterPort } });

describe("exhaustion of an epoch's counter", () => {
  test.each([
    ["the leader", 0],
    ["a follower", 2191],
  ])(
    "F40: among Menagerie servers the next epoch begins while clients stay connected, and no write is lost or skipped; %s syncs the observer",
    (_, observerMasterPort) => {
      const cluster = started(observerMasterPort);
      const clients = [1, 2, 3, 4].map((sid) => cluster.connect(sid));
      for (let i = 0; i < 25; i++) {
        for (const [at, client] of clients.entries()) expect(zk.create(client, `/n${at}-${i}`)).toBe(0);
      }
      expect(clients.some(({ isClosed }) => isClosed)).toBe(false);
      expect(cluster.leader()).toBe(3);
      for (const { store } of cluster.nodes.values()) {
        const zxids = store.log.map(({ zxid }) => zxid);
        expect(zxids.length).toBe(104);
        for (const [at, zxid] of zxids.entries()) {
          expect([epochOf(zxid), counterOf(zxid)]).toEqual([
            1 + Math.floor(at / COUNTER_MAX),
            1 + (at % COUNTER_MAX),
          ]);
        }
        expect(store.current).toBe(11);
        expect(store.accepted).toBe(11);
      }
    },
  );

  test("a server that was down meanwhile rejoins with a DIFF across the epochs", () => {
    const cluster = started();
    cluster.kill(1);
    const client = cluster.connect(2);
    for (let i = 0; i < 35; i++) expect(zk.create(client, `/n${i}`)).toBe(0);
    startServing(cluster, 1);
    expect(cluster.peer(1).lastZxid).toBe(cluster.peer(3).lastZxid);
    expect(zk.create(cluster.connect(1), "/more")).toBe(0);
  });

  test("writes that wait for the next epoch are written when a quorum has joined it", () => {
    const cluster = started();
    const client = cluster.connect(2);
    while (counterOf(cluster.peer(2).lastZxid) < COUNTER_MAX)
      zk.create(client, `/n${cluster.peer(2).lastZxid}`);
    cluster.slowDisks.add(1);
    client.request(OpCode.create, zk.createBody("/waits"));
    expect(client.reply().err).toBe(0);
    expect(epochOf(cluster.peer(2).lastZxid)).toBe(2);
  });
});

describe("a voter that has accepted an epoch from a leader that was never established", () => {
  test("F52: joins a Menagerie ensemble, whose leader moves to a higher epoch without affecting its clients", () => {
    const cluster = new PeerCluster(membershipOf(3));
    startServing(cluster, 1, 2, 3);
    cluster.kill(1);
    const client = cluster.connect(2);
    expect(zk.create(client, "/a")).toBe(0);
    cluster.store(1).accepted = 7;
    cluster.start(1);
    cluster.until(() => cluster.peer(1).isServing, 10_000);
    expect(client.isClosed).toBe(false);
    expect(zk.create(client, "/b")).toBe(0);
    expect(epochOf(cluster.peer(1).lastZxid)).toBe(8);
    for (const sid of [1, 2, 3]) expect(cluster.store(sid)).toMatchObject({ accepted: 8, current: 8 });
  });
});

/** A Menagerie follower that the test impersonates, in sync with leader 3. */
function follower(cluster: PeerCluster, sid: number): FakePeer {
  return cluster
    .connectFakePeer(3)
    .send(PacketType.FOLLOWERINFO, 0, learnerInfo(sid, OURS))
    .send(PacketType.ACKEPOCH, cluster.peer(3).lastZxid, int(-1));
}

function withoutServer1(): PeerCluster {
  const cluster = new PeerCluster(membershipOf(3), { ensemble: { counterMax: COUNTER_MAX } });
  startServing(cluster, 2, 3);
  return cluster;
}

describe("an epoch rollover without an election", () => {
  test("is possible in an epoch that has no txn yet", () => {
    const cluster = withoutServer1();
    cluster.store(1).accepted = 7;
    cluster.start(1);
    cluster.until(() => cluster.peer(1).isServing, 10_000);
    for (const sid of [1, 2, 3]) expect(cluster.store(sid)).toMatchObject({ accepted: 8, current: 8 });
    expect(zk.create(cluster.connect(2), "/a")).toBe(0);
  });

  test("F20: the leader proposes nothing in the new epoch until its own disk has stored it, even if others have", () => {
    const cluster = withoutServer1();
    startServing(cluster, 1);
    const client = cluster.connect(3);
    while (counterOf(cluster.peer(3).lastZxid) < COUNTER_MAX)
      expect(zk.create(client, `/n${cluster.peer(3).lastZxid}`)).toBe(0);
    cluster.slowEpochs.add(3);
    client.request(OpCode.create, zk.createBody("/first-of-2"));
    expect([1, 2].map((sid) => cluster.store(sid).current)).toEqual([2, 2]);
    expect(client.frames).toHaveLength(0);
    expect(cluster.store(1).log.at(-1)!.zxid).toBe(makeZxid(1, COUNTER_MAX));
    cluster.reportStored();
    expect(client.reply()).toMatchObject({ err: 0, zxid: makeZxid(2, 1) });
  });

  test("ACKs of a follower that has not acknowledged NEWLEADER of the new epoch commit nothing in it", () => {
    const cluster = withoutServer1();
    const slow = follower(cluster, 1).send(PacketType.ACK, makeZxid(1, 0));
    expect(slow.types).toContain(PacketType.UPTODATE);
    const client = cluster.connect(3);
    // Servers 2 and 3 move to epoch 2. The request to the third server has not reached it.
    while (counterOf(cluster.peer(3).lastZxid) < COUNTER_MAX)
      expect(zk.create(client, `/n${cluster.peer(3).lastZxid}`)).toBe(0);
    expect(zk.create(client, "/first-of-2")).toBe(0);
    expect(cluster.peer(3).currentEpoch).toBe(2);
    cluster.kill(2);
    client.request(OpCode.create, zk.createBody("/a"));
    slow.send(PacketType.ACK, makeZxid(2, 1)).send(PacketType.ACK, makeZxid(2, 2));
    expect(client.frames).toHaveLength(0);
    const accepted = new JuteWriter();
    accepted.writeInt(1);
    slow.send(PacketType.ACKEPOCH, makeZxid(1, COUNTER_MAX), accepted.take());
    expect(client.frames).toHaveLength(0);
    slow.send(PacketType.ACK, makeZxid(2, 0));
    expect(client.reply().err).toBe(0);
  });
});

describe("a follower that is being synchronised", () => {
  test("F20: its ACKs of txns count once it has acknowledged NEWLEADER, and not before", () => {
    const cluster = withoutServer1();
    const slow = follower(cluster, 1);
    expect(slow.types).toContain(PacketType.NEWLEADER);
    const client = cluster.connect(3);
    cluster.kill(2);
    client.request(OpCode.create, zk.createBody("/a"));
    slow.send(PacketType.ACK, cluster.peer(3).lastZxid + 1);
    expect(client.frames).toHaveLength(0);
    slow.send(PacketType.ACK, makeZxid(1, 0));
    expect(client.reply().err).toBe(0);
    expect(slow.types.at(-1)).toBe(PacketType.COMMIT);
  });
});
