import { describe, expect, test } from "vitest";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { decodeConnectResponse } from "../../../../src/protocol/handshake.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { connectPayload } from "../../../support/core/core-harness.ts";
import { servingCluster, startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS, membershipOf, TICK_MS } from "../../../support/zab/ensemble-defaults.ts";
import { hasNode, notices } from "../../../support/zab/findings.ts";
import { joinAs, learnerInfo } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

function syncBody(path: string): Uint8Array {
  const text = bytes(path);
  return Uint8Array.from([0, 0, 0, text.length, ...text]);
}

describe("observers with observer masters", () => {
  test("see every write, forward their clients' writes and syncs, and move to another follower", () => {
    const cluster = new PeerCluster(membershipOf(3, 2), { ensemble: { observerMasterPort: 2191 } });
    startServing(cluster, 1, 2, 3, 4, 5);
    const client = cluster.connect(4);
    expect(zk.create(client, "/a")).toBe(0);
    client.request(OpCode.sync, syncBody("/a"));
    expect(client.reply().err).toBe(0);
    const moved = cluster.open(5);
    moved.connect(30_000, client.sessionId, client.password);
    expect(moved.sessionId).toEqual(client.sessionId);
    expect(zk.create(moved, "/b", { flags: 1 })).toBe(0);
    expect(cluster.peer(4).lastZxid).toBe(cluster.peer(3).lastZxid);
    // An unknown session is rejected through the follower too.
    const outsider = cluster.open(4);
    outsider.connect(30_000, moved.sessionId, new Uint8Array(16));
    expect(outsider.timeoutMs).toBe(0);
    cluster.kill(1);
    untilServing(cluster, 2, 3, 4, 5);
    expect(zk.create(cluster.connect(4), "/c")).toBe(0);
    cluster.advance(25_000);
    expect(cluster.peer(5).lastZxid).toBe(cluster.peer(3).lastZxid);
  });

  test.each([false, true])(
    "unknown servers are served only if they may join by reconfig: %s",
    (allowsReconfig) => {
      const cluster = servingCluster(3, 1, {
        server: { allowsReconfig },
        ensemble: { observerMasterPort: 2191 },
      });
      const known = cluster.connectFakePeer(1).send(PacketType.OBSERVERINFO, 0, learnerInfo(4));
      const outsider = cluster.connectFakePeer(1).send(PacketType.OBSERVERINFO, 0, learnerInfo(9));
      expect([known.isClosed, outsider.isClosed]).toEqual([false, !allowsReconfig]);
      expect(/server 9 is not in the configuration/.test(notices(cluster, 1))).toBe(!allowsReconfig);
    },
  );
});

describe("observers that are synchronised concurrently", () => {
  const { ACK, DIFF, LEADERINFO, NEWLEADER, OBSERVERINFO, SNAP } = PacketType;
  /** From an epoch that is not in the log, so it needs a snapshot. */
  const OLD = makeZxid(0, 9);

  test.each([
    ["leader", 3],
    ["follower that feeds them", 1],
  ])("are limited by the kind of sync that each needs (%s)", (_, host) => {
    const ensemble = { observerMasterPort: 2191, snapSyncsMax: 1, diffSyncsMax: 1 };
    const cluster = new PeerCluster(membershipOf(3, 4), { ensemble });
    startServing(cluster, 1, 2, 3);
    expect(zk.create(cluster.connect(host), "/a")).toBe(0);
    const join = (sid: number, last: number) =>
      joinAs(cluster.connectFakePeer(host), sid, last, OBSERVERINFO);
    const { lastZxid } = cluster.peer(host);

    const old = join(4, OLD);
    expect(old.types.slice(0, 2)).toEqual([LEADERINFO, SNAP]);
    const current = join(5, lastZxid);
    expect(current.types).toEqual([LEADERINFO, DIFF, NEWLEADER]);
    for (const [last, limit] of [
      [OLD, "as many learners are getting snapshots as leader.maxConcurrentSnapSyncs allows (1)"],
      [lastZxid, "as many learners are getting txns as leader.maxConcurrentDiffSyncs allows (1)"],
    ] as const) {
      const refused = join(6, last);
      expect([refused.types, refused.isClosed]).toEqual([[LEADERINFO], true]);
      expect(notices(cluster, host)).toContain(limit);
    }
    // An observer that has acknowledged frees a slot for the next one of its kind.
    old.send(ACK, makeZxid(1, 0));
    expect(join(6, lastZxid).isClosed).toBe(true);
    expect(join(6, OLD).types.slice(0, 2)).toEqual([LEADERINFO, SNAP]);
    current.send(ACK, makeZxid(1, 0));
    expect(join(7, lastZxid).types).toEqual([LEADERINFO, DIFF, NEWLEADER]);
  });
});

describe("a server without a quorum, with readonlymode.enabled", () => {
  test("serves reads to clients that allow read-only mode, until there is a quorum again", () => {
    const cluster = new PeerCluster(membershipOf(3), { ensemble: { hasReadOnlyMode: true } });
    startServing(cluster, 1, 2, 3);
    expect(zk.create(cluster.connect(1), "/a", { data: bytes("x") })).toBe(0);
    cluster.kill(2, 3);
    cluster.until(() => cluster.peer(1).server?.role === "read-only");
    const refused = cluster.open(1);
    refused.connect();
    expect(refused.isClosed).toBe(true);
    const client = cluster.open(1);
    const payload = connectPayload();
    payload[payload.length - 1] = 1;
    client.send(payload);
    expect(decodeConnectResponse(client.frames.shift()!).record.readOnly).toBe(true);
    expect(zk.create(client, "/b")).toBe(ErrorCode.NOTREADONLY);
    client.request(OpCode.sync, syncBody("/a"));
    expect(client.reply().err).toBe(ErrorCode.NOTREADONLY);
    const { stats } = cluster.peer(1).server!.connections.get(client.id)!;
    expect(stats, "as in Apache, such a rejection leaves no trace in cons").toMatchObject({
      lastOperation: OpCode.createSession,
      lastCxid: 0,
    });
    expect(client.call(OpCode.exists, Uint8Array.from([...syncBody("/a"), 0])).err).toBe(0);
    cluster.start(2);
    untilServing(cluster, 1);
    expect(client.isClosed).toBe(true);
  });
});

describe("a follower that acts as an observer master", () => {
  const ensemble = { observerMasterPort: 2191 };

  test("keeps the sessions of the observer's clients alive while they only read", () => {
    const cluster = servingCluster(3, 1, { ensemble });
    const client = cluster.connect(4, 8000);
    expect(zk.create(client, "/mine", { flags: 1 })).toBe(0);
    for (let second = 0; second < 20; second++) {
      cluster.advance(1000);
      expect(zk.exists(client, "/mine")).toBe(0);
    }
    cluster.advance(20_000);
    expect(hasNode(cluster, 3, "/mine")).toBe(false);
  });

  test("routes the reply to a sync to its sender", () => {
    const cluster = servingCluster(3, 1, { ensemble });
    const clients = [1, 2, 4].map((sid) => cluster.connect(sid));
    for (const client of [...clients, ...clients])
      expect(client.call(OpCode.sync, syncBody("/")).err).toBe(0);
  });

  test("forwards a reconfig with its designated leader, and any other txn without", () => {
    const cluster = servingCluster(3, 1, { ensemble, server: RECONFIG_OPEN });
    const observer = joinAs(cluster.connectFakePeer(1), 9, 0, PacketType.OBSERVERINFO).send(
      PacketType.ACK,
      makeZxid(1, 0),
    );
    expect(reconfig(cluster.connect(3), { leavingServers: "4" })).toBe(0);
    expect(observer.types.slice(-2)).toEqual([PacketType.INFORM, PacketType.INFORMANDACTIVATE]);
  });

  test("waits initLimit for an observer that joins, and syncLimit for one that serves", () => {
    const cluster = new PeerCluster(membershipOf(3, 3), { ensemble });
    startServing(cluster, 1, 2, 3);
    const observers = [
      cluster.connectFakePeer(1).send(PacketType.OBSERVERINFO, 0, learnerInfo(4)),
      joinAs(cluster.connectFakePeer(1), 5, 0, PacketType.OBSERVERINFO),
      joinAs(cluster.connectFakePeer(1), 6, 0, PacketType.OBSERVERINFO).send(PacketType.ACK, makeZxid(1, 0)),
    ];
    cluster.advance((ENSEMBLE_OPTIONS.initLimitTicks - 1) * TICK_MS);
    expect(observers.map(({ isClosed }) => isClosed)).toEqual([false, false, true]);
    cluster.advance(2 * TICK_MS);
    expect(observers.map(({ isClosed }) => isClosed)).toEqual([true, true, true]);
  });

  test("forgets an observer whose link has closed, and does not report it as late", () => {
    const cluster = servingCluster(3, 1, { ensemble });
    cluster.kill(4);
    cluster.advance(30_000);
    expect(notices(cluster, 1) + notices(cluster, 2)).not.toContain("closing the connection");
  });
});

test("a read-only server does not resume a session that only a quorum can keep alive", () => {
  const cluster = servingCluster(3, 0, { ensemble: { hasReadOnlyMode: true } });
  const { sessionId, password } = cluster.connect(1);
  cluster.kill(2, 3);
  cluster.until(() => cluster.peer(1).server?.role === "read-only");
  const client = cluster.open(1);
  // The last byte indicates that the client accepts a read-only server.
  client.send(connectPayload({ session: sessionId, password }).with(-1, 1));
  expect([client.isClosed, client.frames]).toEqual([true, []]);
});
