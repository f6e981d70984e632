import { expect, test } from "vitest";
import { ElectionRound } from "../../../../src/core/election/election-round.ts";
import type { Leader } from "../../../../src/core/zab/leader/leader.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { endSync, followFakeLeader, lead } from "../../../support/zab/fake-leader.ts";
import { endings, notices } from "../../../support/zab/findings.ts";
import { errorTxn, int, joinAs, learnerInfo, OURS, voteFor } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";

test("a vote from an earlier round is not adopted, however good it is", () => {
  const view = { committed: membershipOf(3), lastSeen: null };
  const round = new ElectionRound(
    {
      sid: 1,
      view,
      learnerType: "participant",
      lastZxid: ZXID_ZERO,
      currentEpoch: 0,
      isReconfigEnabled: false,
    },
    5,
  );
  const better = { ...round.vote, leader: 2, zxid: makeZxid(1, 9), peerEpoch: 1 };
  expect(round.count(2, { ...better, electionEpoch: 4 })).toBe("nothing");
  expect(round.count(2, better)).toBe("proposal");
});

test("a leader without an epoch yields to a looking voter only after leader.maxTimeToWaitForEpoch", () => {
  const cluster = new PeerCluster(membershipOf(3), { ensemble: { waitForEpochMaxMs: 1500 } });
  cluster.start(3);
  voteFor(cluster, 3, 3, 1, 2);
  cluster.until(() => cluster.peer(3).state === "leading");
  const { role } = cluster.peer(3);
  const leadsAfterVote = (): boolean => {
    voteFor(cluster, 1, 3, 1);
    return cluster.peer(3).role === role;
  };
  expect(leadsAfterVote()).toBe(true);
  cluster.advance(1500);
  expect(cluster.peer(3).state).toBe("leading");
  expect(leadsAfterVote()).toBe(false);
});

test("a follower forwards no txns to an observer that has not acknowledged the epoch", () => {
  const cluster = servingCluster(3, 1, { ensemble: { observerMasterPort: 2191 } });
  const observer = cluster
    .connectFakePeer(1)
    .send(PacketType.OBSERVERINFO, 0, learnerInfo(4))
    .send(PacketType.ACK, 0);
  expect([observer.isClosed, observer.types]).toEqual([true, [PacketType.LEADERINFO]]);
  expect(notices(cluster, 1)).toContain("where ACKEPOCH was expected");
});

test("no restore begins while the epoch changes", () => {
  const cluster = servingCluster(3);
  const leader = cluster.peer(3).role as Leader;
  const offer = (epoch: number): void => {
    const database = newDatabase();
    database.snapshotLoaded(makeZxid(epoch, 0));
    cluster.step(3, { kind: "restoreOffered", database });
  };
  for (const sid of [1, 2]) cluster.hold(sid, 3);
  offer(9);
  expect(leader.isChangingEpoch).toBe(true);
  offer(0);
  expect(cluster.peer(3).role === leader).toBe(true);
});

/** Server 3 of three has won an election, and waits for its learners. */
function electedLeader(): PeerCluster {
  const cluster = new PeerCluster(membershipOf(3));
  cluster.start(3);
  voteFor(cluster, 3, 3, 1, 2);
  cluster.until(() => cluster.peer(3).state === "leading");
  return cluster;
}

test.each([
  ["epoch", 1, 0],
  ["txn", 0, 5],
])(
  "a follower with a later %s is not truncated by a new leader, and does not establish it",
  (_, epoch, zxid) => {
    const cluster = electedLeader();
    const follower = cluster
      .connectFakePeer(3)
      .send(PacketType.FOLLOWERINFO, makeZxid(epoch, 0), learnerInfo(1));
    follower.send(PacketType.ACKEPOCH, zxid, int(epoch));
    expect([follower.isClosed, follower.types]).toEqual([true, [PacketType.LEADERINFO]]);
    expect(notices(cluster, 3)).toContain("it is ahead of this leader");
    expect(cluster.store(3).current).toBe(0);
  },
);

test("an ACK of an earlier NEWLEADER does not establish a leader", () => {
  const cluster = electedLeader();
  const follower = joinAs(cluster.connectFakePeer(3), 1, 0).send(PacketType.ACK, makeZxid(0, 0));
  expect(cluster.peer(3).isServing).toBe(false);
  follower.send(PacketType.ACK, makeZxid(1, 0));
  expect(cluster.peer(3).isServing).toBe(true);
});

test("a leader counts itself once its currentEpoch is stored, and its acceptedEpoch is not enough", () => {
  const cluster = electedLeader();
  const follower = cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, 0, learnerInfo(1));
  cluster.slowEpochs.add(3);
  follower.send(PacketType.ACKEPOCH, 0, int(0)).send(PacketType.ACK, makeZxid(1, 0));
  expect(cluster.peer(3).isServing).toBe(false);
  cluster.reportStored();
  expect(cluster.peer(3).isServing).toBe(true);
});

/** Server 1 serves in epoch 9 under a leader that the test impersonates. It accepts any observer. */
function servingFollower() {
  const { cluster, leaders } = followFakeLeader({
    ensemble: { observerMasterPort: 2191 },
    server: { allowsReconfig: true },
  });
  return { cluster, leader: endSync(lead(leaders[0]!, 9).send(PacketType.DIFF, 0), 9) };
}

test.each([
  ["an earlier epoch", makeZxid(8, 0)],
  ["its own epoch", makeZxid(9, 0)],
  ["the middle of an epoch", makeZxid(10, 1)],
])("a follower leaves a leader that moves to %s", (_, zxid) => {
  const { cluster, leader } = servingFollower();
  leader.send(PacketType.LEADERINFO, zxid, int(OURS));
  expect(endings(cluster, 1)).toMatch(/LEADERINFO of .* while serving/);
  expect(cluster.store(1)).toMatchObject({ accepted: 9, current: 9 });
});

test("a follower logs a txn of the next epoch only when its disk has confirmed that epoch", () => {
  const { cluster, leader } = servingFollower();
  lead(leader, 10);
  cluster.slowEpochs.add(1);
  leader
    .send(PacketType.NEWLEADER, makeZxid(10, 0))
    .send(PacketType.PROPOSAL, makeZxid(10, 1), errorTxn(makeZxid(10, 1)));
  expect(cluster.store(1).log).toEqual([]);
  cluster.reportStored();
  expect(cluster.store(1).log).toHaveLength(1);
});

test("a follower admits no observer to an epoch that it is leaving", () => {
  const { cluster, leader } = servingFollower();
  lead(leader, 10);
  const observer = cluster.connectFakePeer(1).send(PacketType.OBSERVERINFO, 0, learnerInfo(4));
  expect([observer.isClosed, observer.types]).toEqual([true, []]);
  expect(notices(cluster, 1)).toContain("the epoch is changing");
});

test("a follower lets an observer serve only after it has acknowledged this epoch's NEWLEADER", () => {
  const observer = joinAs(servingFollower().cluster.connectFakePeer(1), 4, 0, PacketType.OBSERVERINFO);
  expect(observer.send(PacketType.ACK, makeZxid(8, 0)).types).not.toContain(PacketType.UPTODATE);
  expect(observer.send(PacketType.ACK, makeZxid(9, 0)).types).toContain(PacketType.UPTODATE);
});

test.each([
  ["would join", undefined, 8],
  ["rejects the history", new TextEncoder().encode("other-ensemble"), 1],
])("a voter with a later epoch that %s decides whether the leader raises its own", (_, reason, epoch) => {
  const cluster = servingCluster(3);
  cluster.kill(1);
  const voter = cluster.connectFakePeer(3).send(PacketType.FOLLOWERINFO, makeZxid(7, 0), learnerInfo(1));
  expect([voter.types, cluster.peer(3).currentEpoch]).toEqual([[PacketType.LEADERINFO], 1]);
  voter.send(PacketType.DECLINE, -1, reason);
  expect([voter.isClosed, cluster.peer(3).currentEpoch]).toEqual([true, epoch]);
});
