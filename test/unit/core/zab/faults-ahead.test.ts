import { describe, expect, it } from "vitest";
import { foreignLearners } from "../../../../sim/foreign-learners.ts";
import { hookPeers } from "../../../../sim/observe/peer-hooks.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { servingCluster, startServing, write } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import type { FakePeer } from "../../../support/zab/fake-peer.ts";
import { expectAgreement, hasNode, notices } from "../../../support/zab/findings.ts";
import { APACHE, errorTxn, int, learnerInfo, OURS, sendVote } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";

const { ACK, ACKEPOCH, DIFF, FOLLOWERINFO, LEADERINFO, NEWLEADER, OBSERVERINFO, SNAP, UPTODATE } = PacketType;

/**
 * An Apache server with uncommitted txns gets a snapshot above them, at the first zxid of the epoch. The next leader
 * assumes that every server has that state. Server 5 of five leads epoch 2, and is the only one that has its last txn,
 * /5. If it fails before a quorum has that txn, the others continue without it.
 */
describe("F69: an Apache server that is ahead connects before a quorum has the leader's history", () => {
  const LAST = makeZxid(1, 5);
  const AHEAD = makeZxid(1, 9);

  function leading(): PeerCluster {
    const cluster = new PeerCluster(membershipOf(5, 1));
    const store = cluster.store(5);
    for (let counter = 1; counter <= 5; counter++) {
      const zxid = makeZxid(1, counter);
      store.log.push({ zxid, bytes: errorTxn(zxid) });
    }
    store.accepted = store.current = 1;
    cluster.start(5);
    for (const from of [1, 2])
      sendVote(cluster, from, 5, { leader: 5, zxid: LAST, electionEpoch: 1, peerEpoch: 1 });
    cluster.until(() => cluster.peer(5).state === "leading");
    return cluster;
  }

  /** An Apache server with txns that no other server has. */
  function joinAhead(cluster: PeerCluster, sid: number, type: number = FOLLOWERINFO): FakePeer {
    const learner = cluster.connectFakePeer(5).send(type, makeZxid(1, 0), learnerInfo(sid, APACHE));
    return learner.send(ACKEPOCH, AHEAD, int(1));
  }

  /** Menagerie servers that lack the leader's last txn. The epoch is chosen once 1 and 2 have connected. */
  function followers(cluster: PeerCluster): FakePeer[] {
    const both = [1, 2].map((sid) =>
      cluster.connectFakePeer(5).send(FOLLOWERINFO, makeZxid(1, 0), learnerInfo(sid, OURS)),
    );
    for (const follower of both) follower.send(ACKEPOCH, LAST - 1, int(1));
    expect(both.map(({ types }) => types.slice(0, 2))).toEqual([
      [LEADERINFO, DIFF],
      [LEADERINFO, DIFF],
    ]);
    return both;
  }

  const acknowledge = (learner: FakePeer) => learner.send(ACK, makeZxid(2, 0));

  it("F69: it waits until a quorum has that history, counting itself", () => {
    const cluster = leading();
    const [first] = followers(cluster);
    const [third, fourth] = [3, 4].map((sid) => joinAhead(cluster, sid));
    // 5 and 3 are not a quorum: 1, 2 and 4 could continue without /5.
    expect([third!.types, fourth!.types]).toEqual([[LEADERINFO], [LEADERINFO]]);
    expect(notices(cluster, 5)).toContain("will be synchronized once a quorum has that lineage");
    // 5, 1 and 3 are a quorum, and so are 5, 1 and 4.
    acknowledge(first!);
    for (const learner of [third!, fourth!]) {
      expect(learner.received[1]).toMatchObject({ type: SNAP, zxid: makeZxid(2, 0) });
      expect(learner.types.at(-1)).toBe(NEWLEADER);
    }
    acknowledge(third!);
    expect(cluster.peer(5).isServing).toBe(true);
    expect(third!.types.at(-1)).toBe(UPTODATE);
  });

  it("F69: an observer waits until the leader serves", () => {
    const cluster = leading();
    const [first, second] = followers(cluster);
    const observer = joinAhead(cluster, 6, OBSERVERINFO);
    acknowledge(first!);
    expect(cluster.peer(5).isServing).toBe(false);
    expect(observer.types).toEqual([LEADERINFO]);
    acknowledge(second!);
    expect(cluster.peer(5).isServing).toBe(true);
    expect(observer.received[1]).toMatchObject({ type: SNAP, zxid: makeZxid(2, 0) });
  });

  it("F69: it keeps nothing from a leader that failed earlier, if the others continue without that history", () => {
    const unhook = hookPeers({ created: () => foreignLearners() });
    try {
      const cluster = servingCluster(5);
      write(cluster, 5, "/kept");
      // Server 4 will lead, and no server will receive its history.
      cluster.arrived = ({ type }, from, to) => {
        if (type === LEADERINFO && from === 4 && to <= 3) cluster.hold(from, to);
      };
      // Two creates that are never committed: server 4 receives the first, and no server the second.
      const client = cluster.connect(5);
      for (const [path, sids] of [
        ["/of-4", [1, 2, 3]],
        ["/of-5", [4]],
      ] as const) {
        for (const sid of sids) cluster.cut(sid, 5);
        client.request(OpCode.create, zk.createBody(path));
      }
      cluster.kill(5);
      cluster.heal();
      cluster.until(() => cluster.peer(4).role?.zabPhase === "synchronization");
      cluster.start(5);
      cluster.until(() => cluster.peer(5).state === "following");
      cluster.advance(2_000);
      expect(cluster.peer(4).role?.zabPhase).toBe("synchronization");
      cluster.kill(1, 2, 3, 4, 5);
      cluster.release();
      startServing(cluster, 1, 2, 3);
      write(cluster, 3, "/next");
      startServing(cluster, 5);
      startServing(cluster, 4);
      for (const path of ["/of-4", "/of-5"]) expect([path, hasNode(cluster, 5, path)]).toEqual([path, false]);
      expect(hasNode(cluster, 5, "/next")).toBe(true);
      expectAgreement(cluster);
    } finally {
      unhook();
    }
  });
});
