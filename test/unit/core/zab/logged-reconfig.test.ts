import { describe, expect, test } from "vitest";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { reconfigTxn } from "../../../support/zab/foreign-messages.ts";
import { type ClusterOptions, PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN } from "../../../support/zab/reconfiguring.ts";

const ZXID = makeZxid(1, 1);

/**
 * Three stopped servers. The log of the third ends with a reconfig that removes the second, and its file was lost in a
 * crash.
 */
function withLoggedReconfig(ensemble: ClusterOptions["ensemble"] = {}): PeerCluster {
  const cluster = new PeerCluster(membershipOf(3), { server: RECONFIG_OPEN, ensemble });
  const { servers, hierarchy } = membershipOf(3);
  const without2 = { servers: servers.filter(({ id }) => id !== 2), hierarchy, version: ZXID };
  const store = cluster.store(3);
  store.log.push({ zxid: ZXID, bytes: reconfigTxn(ZXID, formatMembership(without2)) });
  store.accepted = store.current = 1;
  return cluster;
}

/**
 * With the reconfig in the log of `sid`, it and server 2 are a quorum of the old members, but it alone is not a quorum
 * of the new ones.
 */
function expectToWaitForNewMembers(cluster: PeerCluster, sid: number): void {
  cluster.advance(30_000);
  expect(cluster.peer(sid).lastZxid).toBe(ZXID);
  expect(cluster.peer(sid).view.lastSeen?.version).toBe(ZXID);
  expect(cluster.peer(sid).isServing).toBe(false);
}

describe("a logged reconfig whose file was lost in a crash still needs a quorum of its members", () => {
  test("at the server that has logged it", () => {
    const cluster = withLoggedReconfig();
    cluster.start(2, 3);
    expectToWaitForNewMembers(cluster, 3);
    cluster.start(1);
    cluster.until(() => cluster.peer(3).isServing && cluster.peer(1).isServing);
    expect(cluster.peer(3).view.committed.version).toBe(ZXID);
  });

  test("at a server that got it in a snapshot and crashed, from a leader that had been in read-only mode", () => {
    const cluster = withLoggedReconfig({ hasReadOnlyMode: true, forcesSnapshotSync: true });
    cluster.start(3);
    cluster.until(() => cluster.peer(3).server !== null);
    cluster.crashes = (sid, { kind }) =>
      sid === 1 && kind === "sendAfterPersist" && cluster.store(1).snapshots.at(-1)?.zxid === ZXID;
    cluster.start(1);
    cluster.until(() => cluster.nodes.get(1)!.peer === undefined);
    cluster.crashes = () => false;
    cluster.kill(3);
    cluster.start(1, 2);
    expectToWaitForNewMembers(cluster, 1);
    cluster.start(3);
    cluster.until(() => cluster.peer(3).isServing && cluster.peer(1).isServing);
    expect(cluster.peer(1).view.committed.version).toBe(ZXID);
  });
});
