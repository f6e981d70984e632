import { describe, expect, test } from "vitest";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { serving, servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { expectAgreement } from "../../../support/zab/findings.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";

const EPHEMERAL = 1;

describe("an ensemble", () => {
  test("three fresh servers elect the highest sid, in epoch 1", () => {
    const cluster = servingCluster(3);
    expect(cluster.leader()).toBe(3);
    expect(cluster.store(1)).toMatchObject({ accepted: 1, current: 1 });
  });

  test("a write through any server gets a reply and reaches every server", () => {
    const cluster = servingCluster(3, 1);
    for (const sid of [1, 2, 3, 4]) {
      const client = cluster.connect(sid);
      expect(zk.create(client, `/n${sid}`, { data: bytes("x") })).toBe(ErrorCode.OK);
      expect(zk.create(client, `/n${sid}`)).toBe(ErrorCode.NODEEXISTS);
      expect(zk.setData(client, `/n${sid}`, bytes("y"), 0)).toBe(ErrorCode.OK);
    }
    const reader = cluster.connect(1);
    for (const sid of [1, 2, 3, 4]) expect(reader.call(OpCode.exists, existsBody(`/n${sid}`)).err).toBe(0);
    expectAgreement(cluster);
  });

  test("the loss of the leader loses no data, and it rejoins by DIFF", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(1);
    expect(zk.create(client, "/a")).toBe(0);
    cluster.kill(3);
    untilServing(cluster, 1, 2);
    expect(cluster.leader()).toBe(2);
    const other = cluster.connect(1);
    expect(zk.create(other, "/b")).toBe(0);
    cluster.start(3);
    untilServing(cluster, 1, 2, 3);
    expect(zk.create(cluster.connect(3), "/c")).toBe(0);
    expect(cluster.peer(3).database.tree.lookup("/b")).toBeGreaterThan(0);
    expectAgreement(cluster);
  });

  test.each([
    ["small one, which goes out as it was", 100],
    ["large one, of which parts are written later", 100_000],
  ])(
    "F23: a write during a snapshot, a %s, is sent before NEWLEADER (ZOOKEEPER-3104) (C6)",
    (_, dataBytes) => {
      const cluster = servingCluster(3, 0, { ensemble: { forcesSnapshotSync: true } });
      cluster.kill(1);
      const client = cluster.connect(2);
      const data = new Uint8Array(dataBytes);
      for (let i = 0; i < 20; i++) expect(zk.create(client, `/n${i}`, { data })).toBe(0);
      cluster.slowSnapshots.add(3);
      cluster.start(1);
      cluster.until(() => cluster.peer(1).role?.syncMode === "SNAP");
      // Server 1 throws on a digest mismatch.
      for (let i = 0; i < 20; i++) expect(zk.setData(client, `/n${i}`, bytes("new"))).toBe(0);
      expect(zk.create(client, "/later")).toBe(0);
      cluster.advance(5_000);
      cluster.finishSnapshots(3);
      expect(cluster.store(1).snapshots.at(-1)?.zxid).toBe(cluster.peer(3).lastZxid);
      untilServing(cluster, 1, 2, 3);
      expect(zk.create(client, "/after")).toBe(0);
      expectAgreement(cluster);
    },
  );

  test("a server far behind gets a snapshot, and survives a restart with it", () => {
    const cluster = servingCluster(3, 0, { ensemble: { forcesSnapshotSync: true } });
    cluster.kill(1);
    const client = cluster.connect(2);
    for (let i = 0; i < 20; i++) expect(zk.create(client, `/n${i}`)).toBe(0);
    cluster.start(1);
    untilServing(cluster, 1, 2, 3);
    expectAgreement(cluster);
    expect(zk.create(client, "/after")).toBe(0);
    cluster.kill(1);
    cluster.start(1);
    untilServing(cluster, 1, 2, 3);
    expectAgreement(cluster);
  });

  test("a proposal that only the leader logged is truncated when it rejoins", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(3);
    expect(zk.create(client, "/kept")).toBe(0);
    cluster.cut(1, 3);
    cluster.cut(2, 3);
    client.request(OpCode.create, zk.createBody("/lost"));
    // A client that stayed connected would have its write resubmitted.
    cluster.drop(client);
    cluster.until(() => cluster.peer(3).state === "looking" && serving(cluster, 1, 2));
    expect(zk.create(cluster.connect(1), "/next")).toBe(0);
    cluster.heal();
    untilServing(cluster, 1, 2, 3);
    expect(cluster.peer(3).database.tree.lookup("/lost")).toBe(-1);
    expect(cluster.peer(3).database.tree.lookup("/next")).toBeGreaterThan(0);
    expectAgreement(cluster);
  });

  test("sessions move between servers, and expire once with their ephemerals", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(1, 6_000);
    expect(zk.create(client, "/e", { flags: EPHEMERAL })).toBe(0);
    const moved = cluster.open(2);
    moved.connect(6_000, client.sessionId, client.password);
    expect(moved.sessionId).toEqual(client.sessionId);
    expect(zk.create(moved, "/f", { flags: EPHEMERAL })).toBe(0);
    // The leader rejects the old connection's write, because the session has moved.
    client.request(OpCode.create, zk.createBody("/late"));
    expect(client.isClosed).toBe(true);
    cluster.advance(30_000);
    expect(moved.isClosed).toBe(true);
    for (const sid of [1, 2, 3]) expect(cluster.peer(sid).database.tree.ephemeralCount).toBe(0);
    const again = cluster.open(1);
    again.connect(6_000, client.sessionId, client.password);
    expect(again.timeoutMs).toBe(0);
    expectAgreement(cluster);
  });

  test("a leader that was paused polls for session activity before it expires sessions", () => {
    const cluster = servingCluster(3, 0, { ensemble: { detectionTimeMs: 0 } });
    const client = cluster.connect(1, 4_000);
    expect(zk.create(client, "/e", { flags: EPHEMERAL })).toBe(0);
    // For 7 s, less than syncLimit, the leader receives and sends nothing, while the client pings its follower.
    cluster.stall(3, 7_000, () => client.request(OpCode.ping, undefined, -2));
    cluster.advance(3_000);
    // The follower could not distinguish the stall from a partition, so the client has to reconnect.
    expect(client.isClosed).toBe(true);
    const again = cluster.open(1);
    again.connect(client.timeoutMs, client.sessionId, client.password);
    expect(again.sessionId).toEqual(client.sessionId);
    expect(cluster.peer(3).database.tree.ephemeralCount).toBe(1);
    cluster.advance(20_000);
    expect(cluster.peer(3).database.tree.ephemeralCount).toBe(0);
  });

  test("a session expires although followers keep rejoining, which is not client activity (quorum-protocol 3.12)", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(3, 8000);
    expect(zk.create(client, "/mine", { flags: 1 })).toBe(0);
    cluster.drop(client);
    for (let times = 0; times < 4; times++) {
      cluster.kill(1);
      cluster.start(1);
      cluster.advance(4000);
      expect(cluster.peer(1).isServing).toBe(true);
    }
    expect(cluster.peer(3).database.tree.ephemeralCount).toBe(0);
  });

  test("sync on a follower sees what was written through another one", () => {
    const cluster = servingCluster(3);
    const writer = cluster.connect(1);
    const reader = cluster.connect(2);
    expect(zk.create(writer, "/s")).toBe(0);
    reader.request(OpCode.sync, syncBody("/s"));
    expect(reader.reply().err).toBe(0);
    expect(reader.call(OpCode.exists, existsBody("/s")).err).toBe(0);
  });

  test("without a quorum a connection may send a four-letter word, but gets no session and cannot stay idle for long", () => {
    const cluster = new PeerCluster(membershipOf(3));
    cluster.start(1);
    cluster.advance(1000);
    const asking = cluster.open(1);
    const silent = cluster.open(1);
    cluster.advance(9000);
    expect([asking.isClosed, silent.isClosed]).toEqual([false, false]);
    asking.send(new Uint8Array(44));
    expect([asking.isClosed, silent.isClosed]).toEqual([true, false]);
    cluster.advance(1000);
    expect(silent.isClosed).toBe(true);
  });

  test("no server serves without a quorum, and all serve once there is one again", () => {
    const cluster = servingCluster(5);
    cluster.kill(5, 4, 3);
    cluster.until(() => cluster.peer(1).state === "looking" && cluster.peer(2).state === "looking");
    const client = cluster.connect(1);
    cluster.advance(ENSEMBLE_OPTIONS.holdTimeMs);
    expect(client).toMatchObject({ isClosed: true, timeoutMs: 0 });
    cluster.start(4);
    untilServing(cluster, 1, 2, 4);
    cluster.start(3, 5);
    untilServing(cluster, 1, 2, 3, 4, 5);
    expectAgreement(cluster);
  });
});

function existsBody(path: string): Uint8Array {
  const body = syncBody(path);
  return Uint8Array.from([...body, 0]);
}

function syncBody(path: string): Uint8Array {
  const text = bytes(path);
  return Uint8Array.from([0, 0, 0, text.length, ...text]);
}
