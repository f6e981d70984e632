import { expect, test } from "vitest";
import type { ExpiryWait } from "../../../../src/core/zab/peer-stats.ts";
import { zk } from "../../../support/core/core-client.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import { hasNode } from "../../../support/zab/findings.ts";
import type { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

/** Lets a lock's owner die before `fault`, and returns what the leader has reported when the lock is released. */
function reportsAfter(fault: (cluster: PeerCluster) => void) {
  const cluster = servingCluster(3, 0, { server: RECONFIG_OPEN });
  const owner = cluster.connect(3, 6000);
  expect(zk.create(owner, "/lock", { flags: 1 })).toBe(0);
  cluster.drop(owner);
  fault(cluster);
  cluster.until(() => !hasNode(cluster, 2, "/lock"), 20_000);
  const lines = cluster.events.flatMap(({ event }) =>
    event.kind === "peerNotice" && event.message.includes("expiry") ? event.message : [],
  );
  return { lines, counts: cluster.peer(cluster.leader()!).peerStats.expiryWaits };
}

test("an expiry on time reports no wait", () => {
  expect(reportsAfter(() => {})).toEqual({
    lines: [],
    counts: { election: 0, interruption: 0, quorum: 0, member: 0 },
  });
});

test.each<[ExpiryWait, RegExp, (cluster: PeerCluster) => void]>([
  ["election", /this new leader/, (cluster) => cluster.kill(3)],
  [
    "interruption",
    /clients to return/,
    (cluster) => {
      cluster.kill(1);
      cluster.advance(3000);
      cluster.stall(2, 4000, () => {});
    },
  ],
  [
    "quorum",
    /a quorum to report/,
    (cluster) => {
      cluster.kill(3);
      cluster.advance(3000);
      cluster.stall(1, 8000, () => {});
    },
  ],
  [
    "member",
    /leases: server 1$/,
    (cluster) => {
      cluster.kill(1);
      expect(reconfig(cluster.connect(3), { leavingServers: "1" })).toBe(0);
    },
  ],
])("a wait with the reason %s is logged and counted once", (reason, line, fault) => {
  const { lines, counts } = reportsAfter(fault);
  expect([lines.filter((each) => line.test(each)).length, counts[reason]]).toEqual([1, 1]);
});
