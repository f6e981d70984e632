import { expect, test } from "vitest";
import { ElectionRound } from "../../../../src/core/election/election-round.ts";
import type { Leader } from "../../../../src/core/zab/leader/leader.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../support/peers/ensemble-defaults.ts";
import { notices } from "../../../support/peers/findings.ts";
import { learnerInfo, voteFor } from "../../../support/peers/foreign-words.ts";
import { PeerCluster } from "../../../support/peers/peer-cluster.ts";
import { servingCluster } from "../../../support/peers/scenes.ts";
import { newDatabase } from "../../../support/tree.ts";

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

test("a follower feeds no observer that has not acknowledged the epoch", () => {
  const cluster = servingCluster(3, 1, { ensemble: { observerMasterPort: 2191 } });
  const observer = cluster.intrude(1).say(PacketType.OBSERVERINFO, 0, learnerInfo(4)).say(PacketType.ACK, 0);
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
