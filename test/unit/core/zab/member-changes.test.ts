import { expect, test } from "vitest";
import { zk } from "../../../support/core/core-client.ts";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { endings, expectAgreement } from "../../../support/zab/findings.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

test("a leader whose election port moves keeps its epoch and its followers", () => {
  const cluster = servingCluster(3, 0, { server: RECONFIG_OPEN });
  const client = cluster.connect(1);
  expect(reconfig(client, { joiningServers: memberLine(3).replace("3888", "3999") })).toBe(0);
  expect(zk.create(client, "/after")).toBe(0);
  expect([cluster.leader(), cluster.peer(3).currentEpoch]).toEqual([3, 1]);
  expect([1, 2, 3].map((sid) => endings(cluster, sid))).toEqual(["", "", ""]);
});

test("without reconfig, a server that the others do not list serves, but counts for no quorum", () => {
  const cluster = servingCluster(3);
  cluster.add(4, membershipOf(4));
  untilServing(cluster, 4);
  expect(zk.create(cluster.connect(4), "/new")).toBe(0);
  expectAgreement(cluster);
  cluster.kill(1, 2);
  cluster.advance(60_000);
  expect([cluster.peer(3).isServing, cluster.peer(4).isServing]).toEqual([false, false]);
});
