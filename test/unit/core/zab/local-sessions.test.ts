import { describe, expect, test } from "vitest";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import { connectPayload, OPEN_ACL } from "../../../support/core/core-harness.ts";
import { startServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";

/** Server 3 leads. */
function startCluster(upgrades: boolean): PeerCluster {
  const cluster = new PeerCluster(membershipOf(3), {
    server: { hasLocalSessions: true, upgradesLocalSessions: upgrades },
  });
  startServing(cluster, 1, 2, 3);
  expect(cluster.peer(3).state).toBe("leading");
  return cluster;
}

const CREATE_M = { type: OpCode.create, path: "/m", data: null, acl: OPEN_ACL, flags: 0 } as const;
const EPHEMERAL_M = { ...CREATE_M, flags: 1 };

describe("local sessions of an ensemble", () => {
  test.each([1, 3])("write through server %i, and own no ephemerals", (sid) => {
    const cluster = startCluster(false);
    const client = cluster.connect(sid);
    expect(zk.create(client, "/a")).toBe(0);
    const before = cluster.peer(3).lastZxid;
    expect(zk.create(client, "/e", { flags: 1 })).toBe(ErrorCode.EPHEMERALONLOCALSESSION);
    // A leader does not know other servers' local sessions, and an Apache leader reports each as expired.
    const err = sid === 3 ? ErrorCode.EPHEMERALONLOCALSESSION : ErrorCode.SESSIONEXPIRED;
    expect(zk.multi(client, [CREATE_M, EPHEMERAL_M, CREATE_M])).toEqual([
      { type: -1, err: 0 },
      { type: -1, err },
      { type: -1, err: ErrorCode.RUNTIMEINCONSISTENCY },
    ]);
    expect(cluster.peer(3).lastZxid - before).toBe(sid === 3 ? 2 : 1);
    expect(zk.create(client, "/b")).toBe(0);
    expect(cluster.peer(3).database.sessions.size).toBe(0);
  });

  test("are rejected on other servers, and resume on their own server", () => {
    const cluster = startCluster(false);
    const client = cluster.connect(1);
    const elsewhere = cluster.open(2);
    elsewhere.connect(30_000, client.sessionId, client.password);
    expect(elsewhere.timeoutMs).toBe(0);
    expect(zk.create(client, "/a")).toBe(0);
  });

  test.each([1, 3])("become global with an ephemeral, at server %i", (sid) => {
    const cluster = startCluster(true);
    const client = cluster.connect(sid);
    expect(zk.create(client, "/a")).toBe(0);
    expect(cluster.peer(2).database.sessions.size).toBe(0);
    expect(zk.create(client, "/e", { flags: 1 })).toBe(0);
    expect(cluster.peer(2).database.sessions.has(client.sessionId.key)).toBe(true);
    const moved = cluster.open(2);
    moved.connect(30_000, client.sessionId, client.password);
    expect(moved.sessionId).toEqual(client.sessionId);
    expect(zk.create(moved, "/b")).toBe(0);
  });

  test("are not valid on other servers until their upgrade txn is committed", () => {
    const cluster = startCluster(true);
    const client = cluster.connect(1);
    for (const sid of [1, 2]) cluster.slowDisks.add(sid);
    client.request(OpCode.create, zk.createBody("/e", { flags: 1 }));
    const learner = cluster.open(2);
    const leader = cluster.open(3);
    leader.send(connectPayload({ session: client.sessionId, password: client.password }));
    expect([leader.isClosed, leader.frames.length]).toEqual([true, 0]);
    learner.connect(30_000, client.sessionId, client.password);
    expect(learner.timeoutMs).toBe(0);
    for (const sid of [1, 2]) {
      cluster.slowDisks.delete(sid);
      cluster.persist(sid);
    }
    cluster.until(() => cluster.peer(3).database.sessions.has(client.sessionId.key));
    const moved = cluster.open(3);
    moved.connect(30_000, client.sessionId, client.password);
    expect(moved.sessionId).toEqual(client.sessionId);
  });
});
