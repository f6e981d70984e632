import { describe, expect, test } from "vitest";
import { encodeNotification } from "../../../../src/core/election/notification.ts";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { Learner } from "../../../../src/core/zab/learner/learner.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { roleIn, servingCluster, startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { lead } from "../../../support/zab/fake-leader.ts";
import { expectAgreement, hasNode, logOf, notices } from "../../../support/zab/findings.ts";
import { createTxn, joinAs } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

const { ACK, COMMIT, DIFF, INFORM, LEADERINFO, OBSERVERINFO, PROPOSAL } = PacketType;

/** The zxids of the txns that the packets deliver as committed, in order of arrival. */
function committedIn(packets: readonly { readonly type: number; readonly zxid: number }[]): number[] {
  return packets.flatMap(({ type, zxid }) => (type === COMMIT || type === INFORM ? [zxid] : []));
}

describe("fault scenarios (quorum-protocol 8.3): observers", () => {
  test("an observer that has found no leader for a long time serves soon after there is one", () => {
    const cluster = new PeerCluster(membershipOf(3, 1));
    cluster.start(1, 4);
    // The backoff between two notifications is at its maximum.
    cluster.advance(600_000);
    cluster.start(2);
    untilServing(cluster, 1, 2);
    cluster.until(() => cluster.peer(4).isServing, 2_000);
  });

  test.each([
    ["DIFF", {}],
    ["SNAP", { forcesSnapshotSync: true }],
  ])(
    "F53: an observer that connects under write load (%s) receives each txn exactly once",
    (mode, ensemble) => {
      const cluster = servingCluster(3, 1, { ensemble });
      cluster.kill(4);
      const client = cluster.connect(3);
      for (const path of ["/a", "/b"]) expect(zk.create(client, path)).toBe(0);
      // Two txns are proposed but uncommitted when the observer connects, and two are committed while its snapshot is
      // in flight.
      cluster.slowDisks.add(1).add(2);
      for (const path of ["/c", "/d"]) client.request(OpCode.create, zk.createBody(path));
      cluster.slowSnapshots.add(3);
      cluster.start(4);
      cluster.until(() => notices(cluster, 4).match(/leader 3 sends/g)?.length === 2);
      expect(notices(cluster, 4)).toMatch(new RegExp(`sends ${mode} [^\\n]*$`));
      cluster.slowDisks.clear();
      for (const sid of [1, 2]) cluster.persist(sid);
      for (const path of ["/e", "/f"]) client.request(OpCode.create, zk.createBody(path));
      cluster.finishSnapshots(3);
      untilServing(cluster, 4);
      expect(zk.create(cluster.connect(4), "/through-it")).toBe(0);
      for (const path of ["/a", "/c", "/f", "/through-it"]) expect(hasNode(cluster, 4, path)).toBe(true);
      const snapshot = cluster.store(4).snapshots.at(-1);
      const all = logOf(cluster, 3);
      expect(logOf(cluster, 4)).toEqual(all.filter((zxid) => zxid > (snapshot?.zxid ?? 0)));
      expectAgreement(cluster);
    },
  );

  test.each([
    ["DIFF", {}],
    ["SNAP", { forcesSnapshotSync: true }],
  ])("F53: what the leader sends to an observer that connects meanwhile (%s)", (mode, ensemble) => {
    const cluster = servingCluster(3, 1, { ensemble });
    cluster.kill(4);
    const client = cluster.connect(3);
    expect(zk.create(client, "/a")).toBe(0);
    const before = cluster.peer(3).lastZxid;
    cluster.slowDisks.add(1).add(2);
    for (const path of ["/b", "/c"]) client.request(OpCode.create, zk.createBody(path));
    cluster.slowSnapshots.add(3);
    const observer = joinAs(cluster.connectFakePeer(3), 4, 0, OBSERVERINFO);
    // It receives no uncommitted proposal.
    expect(observer.types.filter((type) => type === PROPOSAL)).toHaveLength(mode === "DIFF" ? 2 : 0);
    cluster.slowDisks.clear();
    for (const sid of [1, 2]) cluster.persist(sid);
    cluster.finishSnapshots(3);
    observer.send(ACK, makeZxid(1, 0));
    expect(zk.create(cluster.connect(2), "/d")).toBe(0);
    const first = mode === "DIFF" ? makeZxid(1, 1) : before + 1;
    expect(committedIn(observer.received)).toEqual(logOf(cluster, 3).filter((zxid) => zxid >= first));
  });

  describe("F54: an observer's observer master dies", () => {
    function fed(): { cluster: PeerCluster; master: number } {
      const cluster = servingCluster(3, 1, {
        ensemble: { observerMasterPort: 2191, snapshotSizeFactor: -1 },
      });
      return { cluster, master: roleIn(cluster, 4, Learner).masterSid };
    }

    test("F54: the observer moves to another one, and misses nothing", () => {
      const { cluster, master } = fed();
      const client = cluster.connect(4);
      expect(zk.create(client, "/before")).toBe(0);
      cluster.kill(master);
      const left = [1, 2, 3].filter((sid) => sid !== master);
      untilServing(cluster, ...left);
      expect(zk.create(cluster.connect(left[0]!), "/meanwhile")).toBe(0);
      untilServing(cluster, 4);
      expect(zk.create(cluster.connect(4), "/after")).toBe(0);
      cluster.advance(2_000);
      for (const path of ["/before", "/meanwhile", "/after"]) expect(hasNode(cluster, 4, path)).toBe(true);
      expect(notices(cluster, 4).match(/sends (DIFF|SNAP)/g)).toHaveLength(2);
      expectAgreement(cluster);
    });

    test("F54: a leader that is a quorum by itself has no followers, and syncs the observer directly", () => {
      const cluster = servingCluster(1, 1, { ensemble: { observerMasterPort: 2191 } });
      expect(zk.create(cluster.connect(2), "/a")).toBe(0);
      expectAgreement(cluster);
    });

    test("F54: the leader accepts the observer if no follower does", () => {
      const { cluster, master } = fed();
      const leader = cluster.leader()!;
      expect(master).not.toBe(leader);
      cluster.kill(4);
      for (const node of cluster.nodes.values()) node.isMasterOpen = false;
      startServing(cluster, 4);
      expect(roleIn(cluster, 4, Learner).masterSid).toBe(leader);
      expect(zk.create(cluster.connect(4), "/a")).toBe(0);
    });

    test("F54: a next master that lags behind the observer does not truncate it, and the observer reconnects", () => {
      const { cluster, master } = fed();
      expect(zk.create(cluster.connect(4), "/before")).toBe(0);
      const { lastZxid } = cluster.peer(master);
      const refused = joinAs(cluster.connectFakePeer(master), 4, lastZxid + 1, OBSERVERINFO);
      expect(refused.types).toEqual([LEADERINFO]);
      expect(refused.isClosed).toBe(true);
      expect(zk.create(cluster.connect(master), "/a")).toBe(0);
      const taken = joinAs(cluster.connectFakePeer(master), 4, lastZxid + 1, OBSERVERINFO);
      expect(taken.types.slice(0, 2)).toEqual([LEADERINFO, DIFF]);
      // This master has the complete history of a finished epoch.
      const old = joinAs(cluster.connectFakePeer(master), 4, makeZxid(0, 9), OBSERVERINFO);
      expect(old.isClosed).toBe(false);
    });

    test("F54: the next master sends a SNAP if its in-memory log does not reach back far enough", () => {
      const { cluster, master } = fed();
      cluster.kill(4, master);
      const left = [1, 2, 3].filter((sid) => sid !== master);
      untilServing(cluster, ...left);
      const client = cluster.connect(left[0]!);
      // More than commitLogCount, which is 500.
      for (let at = 0; at < 520; at++) expect(zk.create(client, `/n${at}`)).toBe(0);
      startServing(cluster, 4);
      expect(notices(cluster, 4)).toContain("sends SNAP");
      expect(zk.create(cluster.connect(4), "/after")).toBe(0);
      cluster.advance(2_000);
      expectAgreement(cluster);
    });
  });

  describe("F67: an observer becomes a voter, and loses power", () => {
    test.each([
      ["that keeps a log", true],
      ["that keeps none", false],
    ])("F67: one %s: its currentEpoch is not ahead of what it has on disk", (_, observersPersist) => {
      const cluster = servingCluster(3, 1, { server: RECONFIG_OPEN, ensemble: { observersPersist } });
      cluster.kill(4);
      const client = cluster.connect(3);
      for (const path of ["/a", "/b", "/c"]) expect(zk.create(client, path)).toBe(0);
      startServing(cluster, 4);
      expect(notices(cluster, 4)).toContain("sends DIFF");
      expect(zk.create(client, "/d")).toBe(0);
      expect(reconfig(client, { joiningServers: memberLine(4) })).toBe(0);
      // The power fails as soon as it follows as a voter.
      cluster.until(() => cluster.peer(4).state === "following" && cluster.peer(4).isServing);
      cluster.kill(4);
      const { log, snapshots, current } = cluster.store(4);
      const onDisk = log.at(-1)?.zxid ?? snapshots.at(-1)?.zxid;
      expect(current).toBe(1);
      expect(onDisk).toBe(cluster.peer(3).lastZxid);
      // No txn is lost in a quorum that has this server instead of an up-to-date one.
      cluster.kill(3);
      cluster.start(4);
      untilServing(cluster, 1, 2, 4);
      expect(cluster.leader()).toBe(4);
      for (const sid of [1, 2, 4])
        for (const path of ["/a", "/b", "/c", "/d"]) expect(hasNode(cluster, sid, path)).toBe(true);
      expectAgreement(cluster);
    });

    test("F67: one that keeps no log stores the history before acknowledging a leader whose pending reconfig makes it a voter", () => {
      const ensemble = { observersPersist: false };
      const cluster = new PeerCluster(membershipOf(2, 1), { server: RECONFIG_OPEN, ensemble });
      const leaders = cluster.impersonate(2);
      cluster.start(3);
      const vote = { leader: 2, zxid: ZXID_ZERO, electionEpoch: 1, peerEpoch: 9, version: 2 };
      for (const [from, state] of [
        [2, "leading"],
        [1, "following"],
      ] as const) {
        const payload = encodeNotification({ ...vote, state }, new TextEncoder().encode(configOf(2, 1)));
        cluster.step(3, { kind: "notification", from, payload });
      }
      cluster.until(() => leaders.length > 0);
      const zxid = makeZxid(8, 1);
      const leader = lead(leaders[0]!, 9).send(PacketType.DIFF, zxid);
      leader.send(PacketType.PROPOSAL, zxid, createTxn(zxid, "/a")).send(PacketType.COMMIT, zxid);
      const config = new TextEncoder().encode(configOf(3, 0, zxid));
      leader.send(PacketType.NEWLEADER, makeZxid(9, 0), config);
      expect(leader.received.at(-1)).toMatchObject({ type: PacketType.ACK, zxid: makeZxid(9, 0) });
      // This acknowledgement lets the leader serve, and the power may fail at any time.
      cluster.kill(3);
      expect(cluster.store(3)).toMatchObject({ snapshots: [{ zxid }], current: 9 });
    });
  });
});

/** The text of a configuration with this many voters, followed by observers. */
function configOf(voters: number, observers: number, version = ZXID_ZERO): string {
  return formatMembership({ ...membershipOf(voters, observers), version });
}
