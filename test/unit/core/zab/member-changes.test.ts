import { expect, test } from "vitest";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import { serving, servingCluster, untilServing, write } from "../../../support/zab/cluster-fixtures.ts";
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

test.each([0, 100, 1000, 5000])(
  "without reconfig, removing the leader against the manual loses nothing, and the last restart restores service (down for %i ms)",
  (downMs) => {
    const cluster = servingCluster(4);
    const startWithThree = (sid: number): void => {
      cluster.store(sid).view = { committed: membershipOf(3), lastSeen: null };
      cluster.start(sid);
    };
    write(cluster, 1, "/first");
    cluster.kill(1);
    startWithThree(1);
    write(cluster, 4, "/acknowledged");
    const client = cluster.connect(4);
    cluster.kill(2);
    client.request(OpCode.create, zk.createBody("/pending"));
    cluster.until(() => cluster.peer(3).state === "looking");
    cluster.advance(downMs);
    startWithThree(2);

    cluster.advance(5000);
    cluster.kill(3);
    startWithThree(3);
    cluster.until(() => serving(cluster, 1, 2, 3), 2000);
    expect(cluster.leader()).toBe(3);
    expect(zk.create(cluster.connect(1), "/acknowledged")).toBe(ErrorCode.NODEEXISTS);
    cluster.kill(4);
    expectAgreement(cluster);
  },
);

test("an emptied voter with a shorter list does not help to pass over the only holder of a write", () => {
  const cluster = servingCluster(5);
  write(cluster, 5, "/first");
  cluster.kill(2, 3);
  write(cluster, 5, "/acknowledged");
  cluster.kill(1, 4, 5);
  cluster.wipe(1);
  for (const sid of [1, 2]) cluster.store(sid).view = { committed: membershipOf(4), lastSeen: null };
  cluster.start(3, 1, 2);
  cluster.advance(50);
  cluster.start(5);
  cluster.advance(10_000);
  expect(cluster.leader()).toBeUndefined();
});
