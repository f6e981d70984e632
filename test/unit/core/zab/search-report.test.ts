import { expect, test } from "vitest";
import { servingCluster, startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { notices } from "../../../support/zab/findings.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

const reports = (cluster: PeerCluster, sid: number): string[] =>
  notices(cluster, sid)
    .split("\n")
    .filter((line) => line.startsWith("no leader"));

test("a member without a leader logs the reason after 10 s, then once a minute until it has one", () => {
  const cluster = new PeerCluster(membershipOf(5));
  cluster.start(1, 2);
  cluster.advance(9999);
  expect(reports(cluster, 1)).toEqual([]);
  cluster.advance(60_001);
  const reason =
    "no quorum of the voters (1, 2, 3, 4, 5) agrees; no answer from servers 3, 4, 5; " +
    "this server votes for server 2 (zxid 0x0, round 1); server 2 votes for server 2 (zxid 0x0, round 1)";
  expect(reports(cluster, 1)).toEqual([`no leader after 10 s: ${reason}`, `no leader after 70 s: ${reason}`]);
  startServing(cluster, 3);
  cluster.advance(120_000);
  expect(reports(cluster, 1)).toHaveLength(2);
});

test("it names a voter that abstains", () => {
  const cluster = new PeerCluster(membershipOf(3));
  cluster.store(2).isDamaged = true;
  cluster.start(1, 2);
  cluster.advance(10_000);
  expect(reports(cluster, 1)).toEqual([expect.stringContaining("server 2 abstains")]);
});

test("it names the quorum of a pending reconfig, and the server that was being added completes it", () => {
  const cluster = servingCluster(1, 0, { server: RECONFIG_OPEN });
  cluster.add(2, membershipOf(2));
  untilServing(cluster, 1, 2);
  const client = cluster.connect(1);
  cluster.hold(1, 2);
  expect(reconfig(client, { joiningServers: memberLine(2) })).toBeNaN();
  cluster.kill(1, 2);
  cluster.release();
  cluster.start(1);
  cluster.advance(100_000);
  expect(reports(cluster, 1)[0]).toContain(
    "s: no quorum of the voters of the pending reconfig (1, 2) agrees; no answer from server 2;",
  );
  cluster.add(2, membershipOf(2));
  cluster.until(() => cluster.leader() === 1 && cluster.peer(2).isServing, 5000);
  expect(cluster.peer(2).view.committed.servers).toHaveLength(2);
});
