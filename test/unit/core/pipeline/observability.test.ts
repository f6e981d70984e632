import { describe, expect, it } from "vitest";
import { lastOperationName } from "../../../../src/admin/last-operation.ts";
import { Summary } from "../../../../src/base/summary.ts";
import { NamespaceSummaries, namespaceOf } from "../../../../src/core/pipeline/accounting/server-stats.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { int, ustring } from "../../../../src/protocol/record.ts";
import { authorizeCaller } from "../../../../src/server/admin/authorize-caller.ts";
import { bulkMulti, createOp, removeOp } from "../../../support/core/bulk-requests.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { CoreHarness, encode, OPEN_ACL } from "../../../support/core/core-harness.ts";

/** What operators see: counters, latencies, connection lines, audit events. */

describe("summaries", () => {
  it("count, sum, minimum, maximum, mean", () => {
    const summary = new Summary();
    expect([summary.min, summary.max, summary.mean]).toEqual([0, 0, 0]);
    for (const value of [3, 1, 2]) summary.add(value);
    expect([summary.count, summary.sum, summary.min, summary.max, summary.mean]).toEqual([3, 6, 1, 3, 2]);
    summary.reset();
    expect([summary.count, summary.min, summary.max]).toEqual([0, 0, 0]);
  });

  it("percentiles are exact for small values and within 4 % for large ones", () => {
    const summary = new Summary();
    expect(summary.quantiles([0.5])[0]!).toBe(0);
    for (let value = 1; value <= 50; value++) summary.add(value);
    expect(summary.quantiles([0.5, 0.95, 1])).toEqual([26, 48, 50]);
    const large = new Summary();
    for (let value = 1; value <= 100_000; value++) large.add(value);
    for (const share of [0.5, 0.95, 0.99, 0.999]) {
      expect(Math.abs(large.quantiles([share])[0]! / (share * 100_000) - 1)).toBeLessThan(0.008);
    }
    large.add(1e12);
    expect(large.quantiles([1])[0]!).toBeLessThanOrEqual(1e12);
    large.reset();
    expect(large.quantiles([0.5])[0]!).toBe(0);
  });

  it("namespaces are first components, and their number is bounded", () => {
    expect(["/", "/app", "/app/x/y", ""].map(namespaceOf)).toEqual(["", "app", "app", ""]);
    const summaries = new NamespaceSummaries(60);
    summaries.add("/", 5);
    summaries.add("/app/x", 5);
    expect([...summaries.entries()].map(([name, summary]) => [name, summary.sum])).toEqual([
      ["app", 6 + 5 + 60],
    ]);
    for (let i = 0; i < 5000; i++) summaries.add(`/n${i}`, 0);
    expect([...summaries.entries()].length).toBeLessThanOrEqual(1001);
    expect(["x".repeat(255), "x".repeat(256)].map((name) => namespaceOf(`/${name}/y`).length)).toEqual([
      255, 8,
    ]);
  });
});

describe("statistics", () => {
  it("packets, latencies, response sizes", () => {
    const harness = new CoreHarness();
    const client = harness.connect();
    const { stats } = harness.machine;
    harness.autoPersist = false;
    client.request(OpCode.create, zk.createBody("/a"), 5);
    harness.drift(30);
    client.request(OpCode.getData, encode(ustring, "/a", int, 0), 6);
    harness.drift(10);
    expect(harness.machine.outstandingRequests).toBe(2);
    harness.persist();
    expect(harness.machine.outstandingRequests).toBe(0);
    expect([stats.packetsReceived, stats.packetsSent]).toEqual([3, 3]);
    expect([stats.latency.min, stats.latency.max, stats.latency.mean]).toEqual([0, 40, 50 / 3]);
    expect([stats.updateLatency.max, stats.readLatency.max]).toEqual([40, 10]);
    expect([stats.minResponseBytes, stats.lastResponseBytes]).toEqual([22, 88]);
    expect(stats.counters.op_count_create).toBe(1);
    expect(stats.counters.op_count_get_data).toBe(1);
    expect(stats.counters.op_count_create_session).toBe(1);
    const connection = harness.machine.connections.get(client.id)!;
    expect(connection.stats).toMatchObject({
      packetsReceived: 3,
      packetsSent: 3,
      lastOperation: OpCode.getData,
      lastCxid: 6,
      lastZxid: 2,
      lastResponseElapsedMs: harness.now.elapsedMs,
      lastLatencyMs: 10,
      minLatencyMs: 0,
      avgLatencyMs: 50 / 3,
      maxLatencyMs: 40,
    });
    stats.reset();
    expect([stats.packetsReceived, stats.latency.max, stats.lastResponseBytes]).toEqual([0, 0, -1]);
    expect(stats.counters.op_count_create, "counters stay").toBe(1);
    connection.stats.reset();
    expect(connection.stats).toMatchObject({
      packetsReceived: 0,
      lastOperation: OpCode.error,
      lastCxid: -1,
      lastZxid: -1,
      minLatencyMs: 0,
    });
    harness.drift(5);
    client.request(OpCode.create, zk.createBody("/b"), 7);
    harness.drift(20);
    harness.persist();
    expect(connection.stats.minLatencyMs, "seen after a reset only").toBe(20);
  });

  it("the bytes of a packet include its length", () => {
    const harness = new CoreHarness();
    const client = harness.connect();
    const { counters } = harness.machine.stats;
    const before = counters.bytes_received_count;
    client.request(OpCode.exists, new Uint8Array(7));
    expect(counters.bytes_received_count - before).toBe(4 + 8 + 7);
  });

  it("a rejected write does not count as an operation, but a read of a missing znode and a failed multi do", () => {
    const harness = new CoreHarness();
    const client = harness.connect();
    const { counters } = harness.machine.stats;
    const { stats } = harness.machine.connections.get(client.id)!;
    const shown = (): unknown[] => [
      counters.op_count_total,
      lastOperationName(stats.lastOperation),
      stats.lastZxid,
    ];
    expect(shown(), "its session").toEqual([1, "SESS", 1]);
    zk.create(client, "/a/b");
    expect(shown()).toEqual([1, "NA", 2]);
    zk.setData(client, "/a", bytes(""));
    expect([...shown(), counters.op_count_create, counters.op_count_set_data]).toEqual([1, "NA", 3, 0, 0]);
    zk.getData(client, "/a");
    expect([...shown(), counters.op_count_get_data]).toEqual([2, "GETD", 3, 1]);
    zk.multi(client, [{ type: OpCode.delete, path: "/a", version: -1 }]);
    expect([...shown(), counters.op_count_multi, counters.op_count_delete]).toEqual([3, "MULT", 4, 1, 0]);
    zk.created(client, "/a");
    expect(shown()).toEqual([4, "CREA", 5]);
  });

  it("a new global or local session counts as an operation, but a resumed one does not", () => {
    const machine = { role: "leader" } as const;
    for (const hasLocalSessions of [false, true]) {
      const harness = new CoreHarness({ machine, server: { hasLocalSessions } });
      const lastOf = (client: { id: number }) => harness.machine.connections.get(client.id)?.stats;
      const client = harness.connect();
      expect(lastOf(client)).toMatchObject({ lastOperation: OpCode.createSession, lastCxid: 0 });
      const next = harness.open();
      next.connect(5000, client.sessionId, client.password);
      expect(lastOf(next)).toMatchObject({ lastOperation: null, lastCxid: 0, lastZxid: 0 });
      expect(harness.machine.stats.counters.op_count_create_session).toBe(1);
    }
  });

  it("watches fired per event, bytes per namespace", () => {
    const harness = new CoreHarness();
    const client = harness.connect();
    const watchers = [harness.connect(), harness.connect()];
    zk.created(client, "/app");
    for (const watcher of watchers) zk.getData(watcher, "/app", true);
    zk.setData(client, "/app", bytes("12345"));
    const { stats } = harness.machine;
    expect(stats.summaries.node_changed_watch_count).toMatchObject({ count: 1, sum: 2 });
    const writes = new Map(stats.writePerNamespace.entries());
    expect(writes.get("app")).toMatchObject({ count: 2, max: 4 + 5 });
    zk.created(client, "/app/first");
    zk.created(client, "/app/second");
    zk.getChildren(client, "/app");
    expect(new Map(stats.readPerNamespace.entries()).get("app")).toMatchObject({
      count: 3,
      max: 68 + "/app".length + "first".length + "second".length,
    });
    expect(stats.counters.watch_bytes).toBe(2 * (16 + 8 + 4 + 4));
    expect(stats.counters.outstanding_changes_queued).toBe(stats.counters.outstanding_changes_removed);
  });
});

describe("the audit trail", () => {
  const audited = () => {
    const harness = new CoreHarness({ server: { auditEnabled: true, hasExtendedTypes: true } });
    return { harness, client: harness.connect(), lines: () => harness.eventsOf("audit") };
  };

  it("is off by default", () => {
    const harness = new CoreHarness();
    zk.created(harness.connect(), "/a");
    expect(harness.eventsOf("audit")).toEqual([]);
  });

  it("names only the author of each successful write if just history needs it", () => {
    const harness = new CoreHarness({ server: { recordsClients: true } });
    const client = harness.connect();
    zk.created(client, "/a");
    zk.create(client, "/a");
    const set = { type: OpCode.setData, path: "/a", data: null, version: -1 } as const;
    zk.multi(client, [set, set, set]);
    expect(harness.eventsOf("audit").map(({ operation, result }) => `${operation} ${result}`)).toEqual([
      "create success",
      "multiOperation success",
    ]);
  });

  it("records each kind of create, and failures with the requested path", () => {
    const { client, lines } = audited();
    for (const flags of [0, 1, 2, 3, 4]) zk.created(client, `/n${flags}-`, { flags });
    zk.createTTL(client, "/ttl", 5, 1000);
    zk.created2(client, "/c", { opcode: OpCode.createContainer, flags: 4 });
    zk.create(client, "/none/s-", { flags: 2 });
    expect(lines().map((line) => [line.operation, line.result, line.znode, line.znodeType])).toEqual([
      ["create", "success", "/n0-", "persistent"],
      ["create", "success", "/n1-", "ephemeral"],
      ["create", "success", "/n2-0000000002", "persistent_sequential"],
      ["create", "success", "/n3-0000000003", "ephemeral_sequential"],
      ["create", "success", "/n4-", "container"],
      ["create", "success", "/ttl", "persistent_with_ttl"],
      ["create", "success", "/c", "container"],
      ["create", "failure", "/none/s-", "persistent_sequential"],
    ]);
    expect(lines()[0]).toMatchObject({ session: client.sessionId, user: "127.0.0.1", ip: "127.0.0.1" });
  });

  it("records the other writes and their users", () => {
    const { client, lines } = audited();
    client.call(OpCode.auth, encode(int, 0, ustring, "digest", ustring, "bob:x"), -4);
    zk.created(client, "/a");
    zk.setData(client, "/a", null);
    zk.setAcl(client, "/a", [...OPEN_ACL, { perms: 1, id: { scheme: "digest", id: "ann:h4sh=" } }]);
    zk.setAcl(client, "/a", [{ perms: 31, id: { scheme: "auth", id: "" } }]);
    zk.setAcl(client, "/none", OPEN_ACL);
    zk.delete(client, "/a");
    zk.delete(client, "/a");
    client.call(OpCode.create, encode(int, 9));
    expect(lines().map((line) => [line.operation, line.result, line.znode, line.acl])).toEqual([
      ["create", "success", "/a", undefined],
      ["setData", "success", "/a", undefined],
      ["setAcl", "success", "/a", "world:anyone:cdrwadigest:ann:x:r"],
      ["setAcl", "success", "/a", "auth::cdrwa"],
      ["setAcl", "failure", "/none", "world:anyone:cdrwa"],
      ["delete", "success", "/a", undefined],
      ["delete", "failure", "/a", undefined],
      ["create", "failure", undefined, undefined],
    ]);
    expect(lines()[0]!.user).toBe("127.0.0.1,bob");
  });

  it("omits identities without a name", () => {
    const { client, lines } = audited();
    client.call(OpCode.auth, encode(int, 0, ustring, "digest", ustring, ":x"), -4);
    zk.created(client, "/a");
    expect(lines()[0]!.user).toBe("127.0.0.1");
  });

  it("records one line per operation of a multi, or one for its failure", () => {
    const { client, lines } = audited();
    const create = { type: OpCode.create, path: "/m", data: null, acl: OPEN_ACL, flags: 0 } as const;
    zk.multi(client, [
      create,
      { type: OpCode.check, path: "/m", version: 0 },
      { ...create, path: "/s-", flags: 2 },
      { type: OpCode.delete, path: "/m", version: -1 },
    ]);
    zk.multi(client, [{ type: OpCode.delete, path: "/m", version: -1 }]);
    expect(lines().map((line) => [line.operation, line.result, line.znode, line.znodeType])).toEqual([
      ["create", "success", "/m", "persistent"],
      ["create", "success", "/s-0000000001", undefined],
      ["delete", "success", "/m", undefined],
      ["multiOperation", "failure", undefined, undefined],
    ]);
  });

  it("names the root of a recursive removal in a multi that fails", () => {
    const { client, lines } = audited();
    client.call(OpCode.multi, bulkMulti([createOp("/missing/a"), removeOp("/x")]));
    expect(lines()).toMatchObject([{ result: "failure", znode: "/x" }]);
  });

  it("records ephemerals that are deleted with their session", () => {
    const { harness, client, lines } = audited();
    zk.created(client, "/e", { flags: 1 });
    client.call(OpCode.closeSession);
    expect(lines().at(-1)).toMatchObject({
      operation: "ephemeralZNodeDeletionOnSessionCloseOrExpire",
      znode: "/e",
      session: client.sessionId,
      user: undefined,
    });
    expect(harness.eventsOf("sessionClosed")).toHaveLength(1);
  });

  it("records the ephemerals of a session whose txn does not list them", () => {
    const harness = new CoreHarness({ server: { auditEnabled: true, listsEphemeralsInCloseSession: false } });
    const client = harness.connect();
    for (const path of ["/a", "/b"]) zk.created(client, path, { flags: 1 });
    client.call(OpCode.closeSession);
    const deletions = harness.eventsOf("audit").filter(({ operation }) => operation !== "create");
    expect(deletions.map(({ znode }) => znode)).toEqual(["/a", "/b"]);
  });
});

describe("authorize, for admin requests", () => {
  it("authenticates like an auth packet and needs every permission", () => {
    const harness = new CoreHarness({
      server: { auth: { superDigest: "super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=" } },
    });
    const { machine } = harness;
    const digest = (credential: string | null) => ({ scheme: "digest", credential, remoteHost: "10.0.0.1" });
    expect(authorizeCaller(digest("any:body"), 31, "/", machine)).toBe("authorized");
    expect(authorizeCaller(digest(null), 31, "/", machine)).toBe("unauthenticated");
    expect(authorizeCaller({ scheme: "nope", credential: "x", remoteHost: "::1" }, 31, "/", machine)).toBe(
      "unauthenticated",
    );
    const client = harness.connect();
    zk.setAcl(client, "/", [{ perms: 1, id: { scheme: "ip", id: "10.0.0.0/8" } }]);
    const ip = { scheme: "ip", credential: null, remoteHost: "10.0.0.1" };
    expect(authorizeCaller(ip, 1, "/", machine)).toBe("authorized");
    expect(authorizeCaller(ip, 31, "/", machine)).toBe("unauthorized");
    expect(authorizeCaller(digest("super:super"), 31, "/", machine)).toBe("authorized");
    expect(authorizeCaller(ip, 1, "/none", machine)).toBe("unauthorized");
  });
});
