// What happens to held clients besides their writes. Server 3 leads, and server 2 is next.
import { describe, expect, test } from "vitest";
import { parseLimitRules } from "../../../../src/core/pipeline/fairness/limit-rules.ts";
import { isLaterTerm } from "../../../../src/core/zab/client-hold.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../support/core/core-harness.ts";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { hasNode } from "../../../support/zab/findings.ts";
import type { ClusterOptions } from "../../../support/zab/peer-cluster.ts";

const MIB = 2 ** 20;

function start(options: ClusterOptions = {}, timeoutMs = 30_000) {
  const cluster = servingCluster(3, 0, { ...options, ensemble: { holdTimeMs: 9000, ...options.ensemble } });
  const client = cluster.connect(1, timeoutMs);
  const paused = new Set<number>();
  cluster.stepped = ({ sid }, { pauseReading, resumeReading }) => {
    for (const id of sid === 1 ? pauseReading : []) paused.add(id);
    for (const id of sid === 1 ? resumeReading : []) paused.delete(id);
  };
  const events = () => cluster.events.filter(({ sid }) => sid === 1).map(({ event }) => event);
  return {
    cluster,
    client,
    paused,
    loseQuorum: () => cluster.kill(2, 3),
    regainQuorum() {
      cluster.start(2);
      untilServing(cluster, 1, 2);
    },
    expiries: () => events().flatMap((event) => (event.kind === "connectionExpired" ? [event] : [])),
    malformed: () => events().flatMap((event) => (event.kind === "malformedFrame" ? event.reason : [])),
    notices: () => events().flatMap((event) => (event.kind === "peerNotice" ? event.message : [])),
    holds: () => cluster.peer(1).peerStats.holds,
  };
}

const create = (client: HarnessClient, path: string, flags = 0) =>
  client.request(OpCode.create, zk.createBody(path, { flags }));

test("a frame is kept although the transport reuses its buffer", () => {
  const { cluster, client, loseQuorum, regainQuorum } = start();
  loseQuorum();
  const bytes = Buffer.concat([Buffer.of(0, 0, 0, 9, 0, 0, 0, OpCode.create), zk.createBody("/kept")]);
  cluster.step(1, { kind: "frame", connection: client.id, bytes });
  bytes.fill(0xa5);
  regainQuorum();
  expect(client.reply()).toMatchObject({ xid: 9, err: 0 });
  expect(hasNode(cluster, 1, "/kept")).toBe(true);
});

test("a hold that ends well is counted and logged, with the writes that it resubmits", () => {
  const { cluster, client, loseQuorum, regainQuorum, holds, notices } = start();
  cluster.hold(1, 3);
  create(client, "/lost");
  const startedMs = cluster.now.elapsedMs;
  loseQuorum();
  cluster.release();
  cluster.advance(700);
  regainQuorum();
  const [, heldMs] = /kept 1 client connections for (\d+) ms, resubmitted 1 writes/.exec(notices().join())!;
  expect(Number(heldMs)).toBeGreaterThanOrEqual(700);
  expect(Number(heldMs)).toBeLessThanOrEqual(cluster.now.elapsedMs - startedMs);
  expect(holds()).toMatchObject({ keptConnections: 1, abandoned: 0, durationMs: { count: 1 } });
});

test("a hold that is abandoned is counted and logged, and applies the txns that the member has logged", () => {
  const { cluster, client, loseQuorum, holds, notices } = start({ ensemble: { holdTimeMs: 1000 } });
  const writer = cluster.connect(3);
  for (const sid of [2, 3]) cluster.slowDisks.add(sid);
  create(writer, "/logged");
  loseQuorum();
  const { lastZxid } = cluster.peer(1);
  expect(cluster.peer(1).database.lastProcessedZxid).toBeLessThan(lastZxid);
  cluster.advance(1000);
  expect([client.isClosed, holds().abandoned, cluster.peer(1).isHolding]).toEqual([true, 1, false]);
  expect(notices()).toContain(
    "closing 1 client connections: there is no leader within leaderChange.holdTime (1000 ms)",
  );
  expect([cluster.peer(1).database.lastProcessedZxid, cluster.peer(1).lastZxid]).toEqual([
    lastZxid,
    lastZxid,
  ]);
});

test.each(["ends well", "is abandoned"])(
  "a hold without connections that %s logs nothing about them",
  (end) => {
    const { cluster, client, loseQuorum, regainQuorum, notices } = start();
    loseQuorum();
    cluster.drop(client);
    if (end === "is abandoned") cluster.advance(9000);
    regainQuorum();
    expect(notices().filter((notice) => notice.includes("client connections"))).toEqual([]);
  },
);

test("each connection closes at its own deadline, and the event says why", () => {
  const { cluster, client, loseQuorum, expiries } = start({}, 6000);
  const later = cluster.connect(1, 9000);
  const gone = cluster.connect(1, 6000);
  loseQuorum();
  cluster.drop(gone);
  const closedAfter = (ms: number) => {
    cluster.advance(ms);
    return [client.isClosed, later.isClosed];
  };
  expect([closedAfter(1930), closedAfter(70), closedAfter(900), closedAfter(100)]).toEqual([
    [false, false],
    [true, false],
    [true, false],
    [true, true],
  ]);
  const reason = "its session cannot wait longer for a leader";
  expect(expiries()).toEqual(
    [client, later].map(({ id, sessionId: session }) => ({
      kind: "connectionExpired",
      connection: id,
      peerAddress: "127.0.0.1",
      session,
      reason,
    })),
  );
});

describe("during the hold", () => {
  test("an operator can close a connection", () => {
    const { cluster, client, loseQuorum } = start();
    loseQuorum();
    cluster.step(1, { kind: "closeConnection", connection: client.id });
    expect(client.isClosed).toBe(true);
  });

  test("the waiting write of a connection that breaks is dropped, and later inputs for it are ignored", () => {
    const { cluster, client, loseQuorum, regainQuorum } = start();
    loseQuorum();
    create(client, "/dropped");
    cluster.drop(client);
    create(client, "/dropped");
    regainQuorum();
    expect(hasNode(cluster, 1, "/dropped")).toBe(false);
  });

  test("a first frame that is no handshake closes its connection, and takes no memory", () => {
    const { cluster, client, paused, loseQuorum, malformed } = start();
    loseQuorum();
    const stranger = cluster.open(1);
    stranger.send(new Uint8Array(17 * MIB).fill(0x7f));
    create(client, "/small");
    expect([stranger.isClosed, paused.has(client.id)]).toEqual([true, false]);
    expect(malformed()).toEqual([expect.stringContaining("not a ConnectRequest")]);
  });

  test("a handshake waits for an eighth of the timeout that the server would grant", () => {
    const { cluster, loseQuorum } = start({ server: { timeoutMaxMs: 8000 } });
    loseQuorum();
    const greedy = cluster.connect(1, 60_000);
    cluster.advance(900);
    expect(greedy.isClosed).toBe(false);
    cluster.advance(100);
    expect(greedy.isClosed).toBe(true);
  });

  test("a sender is paused when its inbox is full, and is read again by the next role", () => {
    const { client, paused, loseQuorum, regainQuorum } = start();
    loseQuorum();
    for (let at = 0; at < 9; at++) {
      expect(paused.size).toBe(0);
      client.request(OpCode.create, zk.createBody(`/${at}`, { data: new Uint8Array(MIB - 1000) }));
    }
    expect([paused.has(client.id), client.isClosed]).toEqual([true, false]);
    regainQuorum();
    expect([paused.has(client.id), client.reply().err]).toEqual([false, 0]);
  });
});

test.each(["before", "during"])(
  "a connection is closed if its member learns %s the hold that it has moved",
  (when) => {
    const { cluster, client, expiries } = start();
    cluster.hold(...((when === "before" ? [1, 3] : [3, 1]) as [number, number]));
    const moved = cluster.open(2);
    moved.connect(30_000, client.sessionId, client.password);
    expect(zk.create(moved, "/moved")).toBe(0);
    cluster.kill(3);
    cluster.release();
    untilServing(cluster, 1, 2);
    expect(expiries()).toMatchObject([
      { connection: client.id, reason: "its session has been used through another server" },
    ]);
  },
);

test("a connection that has sent nothing yet can open its session after the hold", () => {
  const { cluster, loseQuorum, regainQuorum } = start();
  const silent = cluster.open(1);
  loseQuorum();
  regainQuorum();
  silent.connect();
  expect(zk.exists(silent, "/")).toBe(0);
});

test.each([
  ["a new id in the lineage", { id: 8 }, true],
  ["the same id, whoever leads", { id: 7, leaderSid: 2 }, false],
])("a later epoch with %s is a later term: %s", (_, term, isLater) => {
  const before = { leaderSid: 3, epoch: 4, id: 7, isElected: false };
  expect(isLaterTerm({ ...before, epoch: 5, ...term }, before)).toBe(isLater);
});

test("requests that wait for a limit are answered by the next role", () => {
  const { cluster, client, loseQuorum, regainQuorum } = start();
  cluster.peer(1).server!.stats.limitRules = parseLimitRules("address * requests=1");
  const xids = ["/a", "/b", "/c"].map((path) => create(client, path));
  expect(client.frames).toHaveLength(1);
  loseQuorum();
  regainQuorum();
  cluster.until(() => client.frames.length === xids.length);
  expect(xids.map(() => client.reply())).toMatchObject(xids.map((xid) => ({ xid, err: 0 })));
});

test("many small withheld replies do not cost the connection", () => {
  const { cluster, client } = start();
  cluster.hold(3, 1);
  const xids = Array.from({ length: 40 }, (_, at) => create(client, `/${at}`));
  cluster.kill(3);
  cluster.release();
  untilServing(cluster, 1, 2);
  expect([client.isClosed, client.frames.length]).toEqual([false, xids.length]);
});

test("a local session that has been held still expires, after a whole timeout", () => {
  const { cluster, client, loseQuorum, regainQuorum } = start({ server: { hasLocalSessions: true } }, 8000);
  cluster.drop(client);
  loseQuorum();
  regainQuorum();
  const existsAfter = (ms: number) => {
    cluster.advance(ms);
    return cluster.peer(1).server!.sessions.get(client.sessionId) !== undefined;
  };
  expect([existsAfter(7000), existsAfter(4000)]).toEqual([true, false]);
});
