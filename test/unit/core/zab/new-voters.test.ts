import { expect, test } from "vitest";
import { memberLines } from "../../../../src/core/quorum/membership-text.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { notices } from "../../../support/zab/findings.ts";
import { reconfig } from "../../../support/zab/reconfiguring.ts";

test("the leader logs that a reconfig has made an observer a voter", () => {
  const cluster = servingCluster(3, 1, { server: { allowsReconfig: true, auth: { skipsAcl: true } } });
  expect(reconfig(cluster.connect(3), { joiningServers: memberLines(membershipOf(4))[3]! })).toBe(0);
  expect(notices(cluster, 3)).toMatch(/4.* is a voter now/);
});

test("an observer that a reconfig has removed is not logged as a voter", () => {
  const cluster = servingCluster(3, 1, { server: { allowsReconfig: true, auth: { skipsAcl: true } } });
  expect(reconfig(cluster.connect(3), { leavingServers: "4" })).toBe(0);
  expect(notices(cluster, 3)).not.toContain("is a voter now");
});
