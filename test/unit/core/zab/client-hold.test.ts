import { describe, expect, onTestFinished, test, vi } from "vitest";
import { OUTPUT_BYTES_MAX } from "../../../../src/core/pipeline/hold/held-clients.ts";
import { isLaterTerm } from "../../../../src/core/zab/client-hold.ts";
import { RoundTrips } from "../../../../src/core/zab/failure-detection/round-trips.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { decodeConnectResponse } from "../../../../src/protocol/handshake.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { writeMultiRequest } from "../../../../src/protocol/multi.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { Stat } from "../../../../src/protocol/records/data.ts";
import {
  GetDataRequest,
  GetDataResponse,
  SetDataRequest,
  SyncRequest,
} from "../../../../src/protocol/records/proto.ts";
import { zk } from "../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../support/core/core-harness.ts";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { expectAgreement, hasNode } from "../../../support/zab/findings.ts";
import type { PeerCluster } from "../../../support/zab/peer-cluster.ts";

// In every cluster the last voter leads, and the one before it wins the next election unless it lags.

const set = (client: HarnessClient, text: string): number =>
  client.request(OpCode.setData, SetDataRequest.encode({ path: "/n", data: Buffer.from(text), version: -1 }));
const get = (client: HarnessClient): number =>
  client.request(OpCode.getData, GetDataRequest.encode({ path: "/n", watch: false }));
const sync = (client: HarnessClient): number =>
  client.request(OpCode.sync, SyncRequest.encode({ path: "/" }));

function bodyOf(client: HarnessClient, xid: number) {
  const reply = client.reply();
  expect({ xid: reply.xid, err: reply.err }).toEqual({ xid, err: ErrorCode.OK });
  return reply.body;
}
const versionSet = (client: HarnessClient, xid: number): number => Stat.read(bodyOf(client, xid)).version;
const versionRead = (client: HarnessClient, xid: number): number =>
  GetDataResponse.read(bodyOf(client, xid)).stat.version;

/** A client of server `sid` that has created /n. */
function writerAt(cluster: PeerCluster, sid: number, timeoutMs?: number): HarnessClient {
  const client = cluster.connect(sid, timeoutMs);
  expect(zk.create(client, "/n")).toBe(0);
  return client;
}

/** Kills the leader, drops all packets in flight from and to it, and waits for the others. */
function failOver(cluster: PeerCluster, leader: number): void {
  cluster.kill(leader);
  cluster.release();
  untilServing(cluster, ...[...cluster.nodes.keys()].filter((sid) => cluster.nodes.get(sid)!.peer));
}

function syncModes(cluster: PeerCluster, sid: number): string[] {
  return cluster.events.flatMap((each) =>
    each.sid === sid && each.event.kind === "peerNotice"
      ? (/sends (DIFF|TRUNC|SNAP)/.exec(each.event.message)?.slice(1) ?? [])
      : [],
  );
}

describe.each([
  ["a follower", 1],
  ["a follower that becomes the leader", 2],
  ["an observer", 4],
])("the client of %s", (_name, sid) => {
  test("keeps its connection, its identities and its watches", () => {
    const cluster = servingCluster(3, 1);
    const client = writerAt(cluster, sid);
    const auth = new JuteWriter();
    auth.writeInt(0);
    auth.writeString("digest");
    auth.writeString("user:s3cr3t");
    expect(client.call(OpCode.auth, auth.bytes(), Xid.auth).err).toBe(0);
    expect(zk.create(client, "/own", { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] })).toBe(0);
    expect(zk.exists(client, "/later", true)).toBe(ErrorCode.NONODE);
    failOver(cluster, 3);
    expect(zk.getData(client, "/own")).toBe(0);
    expect(zk.create(cluster.connect(1), "/later")).toBe(0);
    expect(client.event().path).toBe("/later");
  });

  test.each([
    ["at the leader", {}, 6],
    ["in the inbox", { outstandingMax: 2 }, 1],
    ["in the throttle and the inbox", { throttleMax: 1, outstandingMax: 6 }, 1],
    ["behind a handshake", {}, 0],
  ])("has the requests that wait %s run once and in order", (where, limits, resubmitted) => {
    const cluster = servingCluster(3, 1, { server: { limits } });
    const first = writerAt(cluster, sid);
    cluster.hold(sid, 3);
    const client = where === "behind a handshake" ? cluster.open(sid) : first;
    if (client !== first) client.connect(first.timeoutMs, first.sessionId, first.password);
    const send = (text: string) => [set(client, text), get(client), sync(client)] as const;
    const rounds = [..."abcdef"].map(send);
    cluster.kill(3);
    rounds.push(send("g"));
    cluster.release();
    untilServing(cluster, 1, 2, 4);
    if (client !== first)
      expect(decodeConnectResponse(client.frames.shift()!).record.sessionId).toEqual(first.sessionId);
    for (const [at, xids] of rounds.entries()) {
      expect([versionSet(client, xids[0]), versionRead(client, xids[1])]).toEqual([at + 1, at + 1]);
      bodyOf(client, xids[2]);
    }

    expect(cluster.peer(sid).peerStats.holds.resubmittedWrites).toBe(resubmitted);
  });

  test("gets each surviving write's own result, and the reads and events between them", () => {
    const cluster = servingCluster(3, 1);
    const client = writerAt(cluster, sid);
    expect(zk.getData(client, "/n", true)).toBe(0);
    // The leader's proposals reach only server 2, and it receives no acknowledgement.
    cluster.hold(3, 1, 4);
    cluster.slowDisks.add(3);
    const multi = new JuteWriter();
    writeMultiRequest(multi, [{ type: OpCode.check, path: "/n", version: 7 }]);
    const xids = [
      set(client, "a"),
      get(client),
      sync(client),
      client.request(OpCode.create, zk.createBody("/n")),
      client.request(OpCode.multi, multi.bytes()),
      set(client, "b"),
    ] as const;
    expect(client.frames).toEqual([]);
    failOver(cluster, 3);
    expect(client.event().path).toBe("/n");
    expect(versionSet(client, xids[0])).toBe(1);
    expect(versionRead(client, xids[1])).toBe(1);
    bodyOf(client, xids[2]);
    expect(client.reply()).toMatchObject({ xid: xids[3], err: ErrorCode.NODEEXISTS });
    const result = bodyOf(client, xids[4]);
    expect([result.readInt(), result.readBoolean(), result.readInt()]).toEqual([
      -1,
      false,
      ErrorCode.BADVERSION,
    ]);
    expect(versionSet(client, xids[5])).toBe(2);
    expect(zk.stat(client, "/n").version).toBe(2);
    expect(cluster.peer(sid).peerStats.holds.resubmittedWrites).toBe(0);
  });

  test.each([true, false])("opens and closes sessions across the election (txns survive: %s)", (survives) => {
    const cluster = servingCluster(3, 1);
    const leaving = cluster.connect(sid);
    expect(zk.create(leaving, "/lock", { flags: 1 })).toBe(0);
    cluster.hold(3, 1, 4, ...(survives ? [] : [2]));
    cluster.slowDisks.add(3);
    const xid = leaving.request(OpCode.closeSession);
    const joining = cluster.connect(sid);
    const created = joining.request(OpCode.create, zk.createBody("/joined"));
    failOver(cluster, 3);
    bodyOf(leaving, xid);
    expect(leaving.isClosed).toBe(true);
    expect(hasNode(cluster, 1, "/lock")).toBe(false);
    expect(decodeConnectResponse(joining.frames.shift()!).record.timeOut).toBe(30_000);
    bodyOf(joining, created);
  });

  test.each([true, false])("keeps a local session and its upgrade (txns survive: %s)", (survives) => {
    const cluster = servingCluster(3, 1, { server: { hasLocalSessions: true, upgradesLocalSessions: true } });
    const local = writerAt(cluster, sid);
    const upgraded = cluster.connect(sid);
    cluster.hold(3, 1, 4, ...(survives ? [] : [2]));
    cluster.slowDisks.add(3);
    const xids = [set(local, "a"), upgraded.request(OpCode.create, zk.createBody("/lock", { flags: 1 }))];
    failOver(cluster, 3);
    expect(versionSet(local, xids[0]!)).toBe(1);
    bodyOf(upgraded, xids[1]!);
    expect([...cluster.peer(1).database.sessions.keys()]).toEqual([upgraded.sessionId.key]);
  });
});

describe("a leader that is replaced", () => {
  test("resubmits its truncated proposal, and fires no watch for it", () => {
    const cluster = servingCluster(3, 0, { ensemble: { holdTimeMs: 10_000 } });
    const client = writerAt(cluster, 3, 40_000);
    expect(zk.getData(client, "/n", true)).toBe(0);
    cluster.cut(1, 3);
    cluster.cut(2, 3);
    const xid = set(client, "a");
    cluster.until(() => cluster.peer(3).isHolding && cluster.leader() === 2);
    const other = cluster.connect(1);
    expect(zk.setData(other, "/n", null)).toBe(0);
    const { mzxid } = zk.stat(other, "/n");
    cluster.heal();
    untilServing(cluster, 3);
    expect(syncModes(cluster, 3)).toEqual(["TRUNC"]);
    expect(client.event().zxid).toBe(mzxid);
    expect(versionSet(client, xid)).toBe(2);
    expectAgreement(cluster);
  });

  test("replies to its proposal from the history if the others have kept it", () => {
    const cluster = servingCluster(3, 0, { ensemble: { holdTimeMs: 10_000 } });
    const client = writerAt(cluster, 3, 40_000);
    cluster.hold(1, 3);
    cluster.hold(2, 3);
    const xid = set(client, "a");
    cluster.cut(1, 3);
    cluster.cut(2, 3);
    cluster.until(() => cluster.peer(3).isHolding && cluster.leader() === 2);
    cluster.heal();
    cluster.release();
    untilServing(cluster, 3);
    expect(versionSet(client, xid)).toBe(1);
    expect(zk.stat(client, "/n").version).toBe(1);
  });
});

describe("during the hold", () => {
  /** Server 1, alone. */
  function lonely(timeoutMs: number, options: Parameters<typeof servingCluster>[2] = {}) {
    const cluster = servingCluster(3, 0, options);
    const client = writerAt(cluster, 1, timeoutMs);
    cluster.kill(2, 3);
    return { cluster, client };
  }

  test.each([
    ["leaderChange.holdTime", 30_000, 2000],
    ["a third of the session's timeout", 4500, 1500],
  ])("no request gets a reply, and the connection closes after %s", (_name, timeoutMs, limitMs) => {
    const { cluster, client } = lonely(timeoutMs);
    client.request(OpCode.ping, undefined, Xid.ping);
    get(client);
    cluster.advance(limitMs - 100);
    expect(client.isClosed).toBe(false);
    cluster.advance(100);
    expect(client).toMatchObject({ isClosed: true, frames: [] });
  });

  test("a distant member holds its clients for the round trips that it needs to join a leader", () => {
    const roundTrip = vi.spyOn(RoundTrips.prototype, "typicalMs", "get").mockReturnValue(300);
    onTestFinished(() => roundTrip.mockRestore());
    const { cluster, client } = lonely(30_000);
    cluster.advance(2000 + 9 * 300 - 100);
    expect(client.isClosed).toBe(false);
    cluster.advance(100);
    expect(client.isClosed).toBe(true);
  });

  test("a connection closes when its lease expires", () => {
    const cluster = servingCluster(3);
    const client = writerAt(cluster, 1, 6000);
    cluster.advance(4500);
    cluster.kill(2, 3);
    cluster.advance(400);
    expect(client.isClosed).toBe(false);
    cluster.advance(100);
    expect(client.isClosed).toBe(true);
  });

  test("a handshake waits for the next leader, but only for an eighth of its timeout", () => {
    const { cluster, client } = lonely(30_000);
    const shortTimeout = cluster.connect(1, 4000);
    const longTimeout = cluster.connect(1);
    const resuming = cluster.open(1);
    resuming.connect(30_000, client.sessionId, client.password);
    cluster.advance(500);
    expect(shortTimeout).toMatchObject({ isClosed: true, frames: [] });
    cluster.start(2);
    untilServing(cluster, 1, 2);
    expect(decodeConnectResponse(longTimeout.frames[0]!).record.timeOut).toBe(30_000);
    expect(decodeConnectResponse(resuming.frames[0]!).record.sessionId).toEqual(client.sessionId);
  });

  test("a connection whose withheld replies exceed the limit of memory is closed, and the others stay", () => {
    const cluster = servingCluster(3);
    const greedy = writerAt(cluster, 1);
    const idle = cluster.connect(1);
    const megabyte = new Uint8Array(1_000_000);
    expect(zk.setData(greedy, "/n", megabyte)).toBe(0);
    cluster.hold(3, 1);
    for (let at = 0; at < (1.5 * OUTPUT_BYTES_MAX) / megabyte.length; at++) {
      greedy.request(OpCode.create, zk.createBody(`/${at}`));
      get(greedy);
    }
    failOver(cluster, 3);
    expect(greedy).toMatchObject({ isClosed: true, frames: [] });
    expect(cluster.events.filter(({ event }) => event.kind === "connectionExpired")).toMatchObject([
      {
        event: { reason: expect.stringContaining("replies and watch events that wait for a leader exceed") },
      },
    ]);
    expect(zk.exists(idle, "/99")).toBe(0);
    expect(cluster.peer(1).server!.outstandingRequests).toBe(0);
  });

  test("a session that expires while the member is suspended gets none of its withheld replies", () => {
    const cluster = servingCluster(5, 0, { ensemble: { holdTimeMs: 20_000 } });
    const client = cluster.connect(1, 4000);
    cluster.hold(5, 1);
    client.request(OpCode.create, zk.createBody("/lock", { flags: 1 }));
    cluster.arrived = ({ type }, from) => {
      if (type === PacketType.ACKEPOCH && from === 1) cluster.hold(1, 4);
    };
    cluster.kill(5);
    untilServing(cluster, 4);
    expect(hasNode(cluster, 1, "/lock")).toBe(true);
    cluster.stall(1, 7000, () => {});
    expect(hasNode(cluster, 1, "/lock")).toBe(false);
    cluster.advance(50);
    cluster.release();
    untilServing(cluster, 1);
    expect(client).toMatchObject({ isClosed: true, frames: [] });
  });

  test("a safety halt closes the connections immediately", () => {
    const { cluster, client } = lonely(30_000);
    cluster.step(1, { kind: "halt", reason: "a test" });
    expect(client.isClosed).toBe(true);
  });

  test("read-only mode begins at its usual time", () => {
    const { cluster, client } = lonely(30_000, { ensemble: { hasReadOnlyMode: true, holdTimeMs: 9000 } });
    cluster.advance(2000);
    expect(cluster.peer(1).server?.role).toBe("read-only");
    expect(client.isClosed).toBe(true);
  });

  test("a leader that fails before it is established releases no reply, and the next one does", () => {
    const cluster = servingCluster(5, 0, { ensemble: { holdTimeMs: 5000 } });
    const client = writerAt(cluster, 1);
    cluster.slowDisks.add(5);
    cluster.hold(5, 1, 2, 3);
    const xid = set(client, "a");
    cluster.arrived = ({ type }, from, to) => {
      if (type === PacketType.NEWLEADER && from === 4 && to === 1) cluster.hold(4, 1, 2, 3);
    };
    cluster.kill(5);
    cluster.until(() => cluster.peer(1).currentEpoch === 2);
    cluster.arrived = () => {};
    expect(cluster.peer(1).lastZxid).toBe(cluster.peer(4).lastZxid);
    expect(client.frames).toEqual([]);
    failOver(cluster, 4);
    expect(versionSet(client, xid)).toBe(1);
    expect(zk.stat(client, "/n").version).toBe(1);
  });
});

describe("the connection is closed", () => {
  test("immediately if leaderChange.holdTime is 0", () => {
    const cluster = servingCluster(3, 0, { ensemble: { holdTimeMs: 0 } });
    const client = cluster.connect(1);
    cluster.kill(3, 2);
    expect([client.isClosed, cluster.connect(1).isClosed]).toEqual([true, true]);
  });

  test("if the new leader sends a snapshot", () => {
    const cluster = servingCluster(3, 0, { ensemble: { forcesSnapshotSync: true } });
    const client = writerAt(cluster, 1);
    cluster.hold(1, 3);
    set(client, "a");
    failOver(cluster, 3);
    expect(client).toMatchObject({ isClosed: true, frames: [] });
  });

  test("if the member rejoins the same leader, which may still have its requests", () => {
    const cluster = servingCluster(3);
    const client = writerAt(cluster, 1);
    cluster.hold(1, 3);
    set(client, "a");
    cluster.breakLinks(1, 3);
    cluster.release();
    untilServing(cluster, 1);
    expect(client).toMatchObject({ isClosed: true, frames: [] });
  });

  test("if the member becomes a leader that serves no clients", () => {
    const cluster = servingCluster(3, 0, { ensemble: { leaderServes: false } });
    const clients = [cluster.connect(1), cluster.connect(2)];
    failOver(cluster, 3);
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, true]);
  });

  test.each([
    ["only read", get],
    ["written", (client: HarnessClient) => client.request(OpCode.create, zk.createBody("/moved"), 100)],
    ["synced", sync],
  ])("if its client has moved to another server and has %s there", (_name, act) => {
    const cluster = servingCluster(3);
    const stale = writerAt(cluster, 1);
    cluster.hold(1, 3);
    set(stale, "ghost");
    const moved = cluster.open(2);
    moved.connect(30_000, stale.sessionId, stale.password);
    bodyOf(moved, act(moved));
    failOver(cluster, 3);
    expect(stale).toMatchObject({ isClosed: true, frames: [] });
    expect(zk.stat(moved, "/n").version).toBe(0);
  });

  test("if its client has moved and has sent nothing there yet", () => {
    const cluster = servingCluster(3);
    const stale = writerAt(cluster, 1);
    cluster.hold(1, 3);
    set(stale, "abandoned");
    const moved = cluster.open(2);
    moved.connect(30_000, stale.sessionId, stale.password);
    failOver(cluster, 3);
    expect(stale.isClosed).toBe(true);
    expect(versionSet(moved, set(moved, "new"))).toBe(1);
  });

  test("if its client has moved and repeats the xids of its waiting writes, as kazoo does", () => {
    const cluster = servingCluster(3);
    const other = writerAt(cluster, 2);
    const stale = cluster.connect(1);
    cluster.hold(1, 3);
    set(stale, "lost");
    set(stale, "ghost");
    const moved = cluster.open(2);
    moved.connect(30_000, stale.sessionId, stale.password);
    expect(versionSet(moved, set(moved, "new"))).toBe(1);
    failOver(cluster, 3);
    expect(zk.stat(other, "/n").version).toBe(1);
    expect(stale.isClosed).toBe(true);
  });
});

test("a member that holds clients gets a DIFF from a large log, and one that has restarted gets a snapshot", () => {
  const cluster = servingCluster(3, 1, { commitLogCount: 2 });
  cluster.disks.logBytes = 64_000_000;
  const held = writerAt(cluster, 4);
  const writer = cluster.connect(2);
  const fallBehind = (): void => {
    for (let count = 0; count < 10; count++) versionSet(writer, set(writer, "x"));
  };
  cluster.hold(3, 4);
  fallBehind();
  failOver(cluster, 3);
  expect(syncModes(cluster, 4).at(-1)).toBe("DIFF");
  expect(versionRead(held, get(held))).toBe(10);
  cluster.kill(4);
  fallBehind();
  cluster.start(4);
  untilServing(cluster, 4);
  expect(syncModes(cluster, 4).at(-1)).toBe("SNAP");
});

test("the txn that records a move is not audited, even if the session may not read the root", () => {
  const cluster = servingCluster(3, 0, { server: { auditEnabled: true } });
  const first = cluster.connect(1);
  expect(zk.setAcl(first, "/", [{ perms: 4, id: { scheme: "world", id: "anyone" } }])).toBe(0);
  const moved = cluster.open(2);
  moved.connect(30_000, first.sessionId, first.password);
  bodyOf(moved, sync(moved));
  const audited = cluster.events.flatMap(({ event }) => (event.kind === "audit" ? event.operation : []));
  expect(audited).toEqual(["setAcl"]);
});

test.each([
  ["the same Apache leader in the same epoch", { epoch: 4, isElected: true }, false],
  ["an earlier epoch", { epoch: 3, isElected: true }, false],
  ["an elected leader of a later epoch", { epoch: 5, isElected: true }, true],
  ["the same leader, which has rolled its epoch", { epoch: 5 }, false],
  ["another leader behind an observer master", { epoch: 5, leaderSid: 2 }, true],
])("writes are resubmitted only after an election: %s", (_case, term, isLater) => {
  const before = { leaderSid: 3, epoch: 4, id: 0, isElected: false };
  expect(isLaterTerm({ ...before, ...term }, before)).toBe(isLater);
});
