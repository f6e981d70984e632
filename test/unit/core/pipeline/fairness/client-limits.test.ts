import { describe, expect, it } from "vitest";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { writeMultiRequest } from "../../../../../src/protocol/multi.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import {
  AuthPacket,
  DeleteRequest,
  GetDataRequest,
  SetDataRequest,
  SetWatches,
} from "../../../../../src/protocol/records/proto.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient, OPEN_ACL } from "../../../../support/core/core-harness.ts";

const { OK, NONODE, APIERROR } = ErrorCode;
const TIMEOUT_MS = 30_000;
const WAIT_MAX_MS = TIMEOUT_MS / 6;
const EPHEMERAL = { flags: 1 };

function start(rules: string) {
  const harness = new CoreHarness();
  const setup = harness.connect(TIMEOUT_MS, { peerAddress: "192.0.2.200" });
  for (const path of ["/app", "/apple"]) zk.create(setup, path, { data: new Uint8Array(10_000) });
  const limit = (text: string) => {
    harness.machine.stats.limitRules = parseLimitRules(text);
  };
  limit(rules);
  const from = (peerAddress = "192.0.2.1") => harness.connect(TIMEOUT_MS, { peerAddress });
  return { harness, from, limit };
}

function read(client: HarnessClient, path: string, count = 1, watch = false): void {
  for (let i = 0; i < count; i++) client.request(OpCode.getData, GetDataRequest.encode({ path, watch }));
}
const watch = (client: HarnessClient, path: string) =>
  client.request(OpCode.exists, GetDataRequest.encode({ path, watch: true }));
const createEphemeral = (client: HarnessClient, path: string) =>
  client.request(OpCode.create, zk.createBody(path, EPHEMERAL));
const remove = (client: HarnessClient, path: string, version = -1) =>
  client.request(OpCode.delete, DeleteRequest.encode({ path, version }));
const ping = (client: HarnessClient) => client.request(OpCode.ping, undefined, Xid.ping);
const errors = (client: HarnessClient) =>
  Array.from({ length: client.frames.length }, () => client.reply().err);

describe("a rate limit", () => {
  it("slows a client down without an error, and in order", () => {
    const { harness, from } = start("address * requests=10");
    const client = from();
    const other = from("192.0.2.2");
    read(client, "/", 30);
    read(other, "/", 10);
    expect([client.frames.length, other.frames.length]).toEqual([10, 10]);
    harness.advance(1050);
    expect(client.frames).toHaveLength(20);
    harness.advance(1000);
    const replies = Array.from({ length: 30 }, () => client.reply());
    expect(replies.map(({ xid, err }) => [xid, err])).toEqual(replies.map((_, at) => [at + 1, OK]));
  });

  it("leaves others a debt of one second at most, and the client that caused it a sixth of its timeout", () => {
    const { harness, from } = start("subtree /app bytes=100");
    const greedy = from();
    const other = from();
    read(greedy, "/app", 2);
    harness.advance(900);
    read(other, "/app/missing");
    expect([errors(greedy), errors(other)]).toEqual([[OK], []]);
    harness.advance(150);
    expect(errors(other)).toEqual([NONODE]);
    harness.advance(WAIT_MAX_MS - 1100);
    expect(errors(greedy)).toEqual([]);
    harness.advance(100);
    expect(errors(greedy)).toEqual([OK]);
    expect(harness.machine.stats.counters).toMatchObject({
      client_limit_delays: 2,
      client_limit_rejections: 0,
    });
  });

  it("answers each of many clients within a sixth of its timeout, however low the rate is", () => {
    const { harness, from } = start("subtree / requests=1");
    const clients = Array.from({ length: 30 }, () => from());
    for (const client of clients) read(client, "/");
    harness.advance(WAIT_MAX_MS + 10);
    expect(clients.map(errors)).toEqual(clients.map(() => [OK]));
  });

  it.each(["requests=5", "bytes=50000"])("saves up no more than one second of %s", (rate) => {
    const { harness, from } = start(`address * ${rate}`);
    const client = from();
    read(client, "/");
    harness.advance(10_000);
    read(client, "/app", 20);
    expect(client.frames).toHaveLength(1 + 5);
  });

  it("is shared round-robin by the addresses of a range", () => {
    const { harness, from } = start("address 192.0.2.0/28 requests=10");
    const clients = [from("192.0.2.1"), from("192.0.2.2"), from("192.0.2.16")];
    for (const client of clients) read(client, "/", 30);
    harness.advance(2050);
    expect(clients.map(({ frames }) => frames.length)).toEqual([20, 10, 30]);
  });

  it("follows an identity across addresses, and is not consumed with a wrong password", () => {
    const { from } = start("identity digest:ann requests=5");
    const clients = ["ann:wrong-s3cr3t", "ann:s3cr3t", "ann:s3cr3t", "bob:s3cr3t"].map((login, at) => {
      const client = from(`192.0.2.${at}`);
      client.callRecord(OpCode.auth, AuthPacket, { type: 0, scheme: "digest", auth: bytes(login) }, Xid.auth);
      read(client, "/", 8);
      return client;
    });
    expect(clients.map(({ frames }) => frames.length)).toEqual([5, 5, 0, 8]);
  });

  it("covers a subtree and each operation of a multi in it, but no sibling with a longer name", () => {
    const { from } = start("subtree /app requests=3");
    const client = from();
    const check = (path: string) => ({ type: OpCode.check, path, version: -1 });
    zk.multi(client, [check("/apple"), check("/app"), check("/app/x")]);
    read(client, "/apple", 10);
    read(client, "/app", 2);
    expect(client.frames).toHaveLength(11);
  });

  it("is lifted immediately when its rule is removed", () => {
    const { harness, from, limit } = start("address * requests=1");
    const client = from();
    read(client, "/", 5);
    limit("");
    read(client, "/missing");
    harness.advance(10);
    expect(errors(client)).toEqual([OK, OK, OK, OK, OK, NONODE]);
  });

  it("drops the waiting requests of a connection that closes", () => {
    const { harness, from } = start("address * requests=1");
    const client = from();
    read(client, "/");
    client.request(OpCode.create, zk.createBody("/dropped"));
    harness.drop(client.id);
    harness.advance(2000);
    expect(harness.machine.database.tree.lookup("/dropped")).toBe(-1);
  });
});

describe.each(["address 192.0.2.1", "subtree /app"])("a count limit of %s", (scope) => {
  it("counts existing and pipelined ephemerals, and admits a waiting create when one is deleted", () => {
    const { harness, from, limit } = start("");
    const client = from();
    const other = from();
    zk.create(other, "/app/old", EPHEMERAL);
    limit(`${scope} ephemerals=3`);
    harness.autoPersist = false;
    for (const name of "abcd") createEphemeral(client, `/app/${name}`);
    harness.autoPersist = true;
    harness.advance(100);
    expect(errors(client)).toEqual([OK, OK]);
    expect(zk.delete(other, "/app/old")).toBe(OK);
    harness.advance(WAIT_MAX_MS);
    const admitted = client.reply();
    const rejected = client.reply();
    expect([admitted.err, rejected.err]).toEqual([OK, APIERROR]);
    expect(harness.machine.database.tree.lookup("/app/d")).toBe(-1);
    expect(harness.eventsOf("limitExceeded")).toMatchObject([{ resource: "ephemerals" }]);
    expect(zk.create(client, "/app/persistent")).toBe(OK);
  });

  it("counts the ephemerals of a multi, and those of a session that has lost its connection", () => {
    const { harness, from } = start(`${scope} ephemerals=2`);
    const crashed = from();
    const create = (path: string) => ({ type: OpCode.create, path, data: null, acl: OPEN_ACL, flags: 1 });
    zk.multi(crashed, [create("/app/a"), create("/app/b")]);
    harness.drop(crashed.id);
    harness.advance(2000);
    const client = from();
    createEphemeral(client, "/app/c");
    harness.advance(WAIT_MAX_MS + 10);
    expect(errors(client)).toEqual([APIERROR]);
    harness.advance(TIMEOUT_MS - WAIT_MAX_MS);
    expect(zk.create(from(), "/app/c", EPHEMERAL)).toBe(OK);
  });

  it("counts a watched path once, and frees it when the watch fires or its connection closes", () => {
    const { harness, from } = start(`${scope} watches=2`);
    const client = from();
    const other = from();
    for (const path of ["/app/a", "/app/b", "/app/a"]) watch(client, path);
    expect(errors(client)).toEqual([NONODE, NONODE, NONODE]);
    for (const path of ["/app/c", "/app/d"]) watch(other, path);
    harness.advance(100);
    expect(errors(other)).toEqual([]);
    zk.create(from("192.0.2.9"), "/app/a");
    harness.advance(100);
    expect(errors(other)).toEqual([NONODE]);
    harness.drop(client.id);
    harness.advance(100);
    expect(errors(other)).toEqual([NONODE]);
  });

  it("restores all watches after a reconnect", () => {
    const { harness, from } = start(`${scope} watches=1`);
    const lists = { relativeZxid: 0, dataWatches: [], existWatches: ["/app/a", "/app/b"], childWatches: [] };
    expect(from().callRecord(OpCode.setWatches, SetWatches, lists, Xid.setWatches).err).toBe(OK);
    expect(harness.machine.watches.watchCount).toBe(2);
  });
});

describe("a limited client", () => {
  function holder(rules: string) {
    const world = start("");
    const client = world.from();
    for (const path of ["/app/lock", "/app/second"]) zk.create(client, path, EPHEMERAL);
    world.limit(rules);
    const isHeld = () => world.harness.machine.database.tree.lookup("/app/lock") >= 0;
    return { ...world, client, isHeld };
  }

  it("has its pings answered ahead of its inbox", () => {
    const { harness, client } = holder("address * requests=1");
    read(client, "/", 1000);
    ping(client);
    expect([client.reply().xid, client.reply().xid]).toEqual([3, Xid.ping]);
    expect([...harness.paused]).toEqual([]);
  });

  it("keeps its session if it sends no pings while it waits for replies", () => {
    const { harness, from } = start("address * requests=1");
    const client = from();
    read(client, "/", 100);
    for (let second = 0; second < 100; second++) harness.advance(1000);
    expect([errors(client), client.isClosed]).toEqual([Array(100).fill(OK), false]);
  });

  it("stays limited for a timeout if it is silent and holds a lock, and then gets all replies", () => {
    const { harness, client, isHeld } = holder("address * requests=1");
    const wait = (tenths: number) => {
      while (tenths-- > 0) harness.advance(TIMEOUT_MS / 10);
    };
    read(client, "/", 100);
    wait(9);
    expect(client.frames.length).toBeLessThan(TIMEOUT_MS / 1000);
    wait(2);
    expect([errors(client), client.isClosed, isHeld()]).toEqual([Array(100).fill(OK), false, true]);
  });

  const both = new JuteWriter();
  writeMultiRequest(
    both,
    ["/app/lock", "/app/second"].map((path) => ({ type: OpCode.delete, path, version: -1 })),
  );
  it.each<[string, (client: HarnessClient) => unknown]>([
    ["deletes its ephemeral", (client) => remove(client, "/app/lock", 0)],
    ["closes its session", (client) => client.request(OpCode.closeSession)],
    ["deletes its ephemerals in a multi", (client) => client.request(OpCode.multi, both.bytes())],
  ])("%s without delay, after its earlier requests", (_, release) => {
    const { client, isHeld } = holder("subtree /app requests=1 watches=0");
    read(client, "/app/lock", 50);
    watch(client, "/app");
    release(client);
    expect(isHeld()).toBe(false);
    expect(errors(client)).toEqual([...Array(50).fill(OK), APIERROR, OK]);
  });

  it("cannot evade a limit with deletes that fail or that concern other znodes", () => {
    const { harness, from, limit, client } = holder("");
    zk.create(from(), "/app/foreign", EPHEMERAL);
    zk.create(client, "/locked", { acl: [{ ...OPEN_ACL[0]!, perms: 5 }] });
    zk.create(client, "/locked/own", EPHEMERAL);
    limit("address * requests=1");
    read(client, "/", 5);
    for (const path of ["/app/foreign", "/apple", "/missing", "/locked/own"]) remove(client, path);
    remove(client, "/app/lock", 7);
    harness.advance(100);
    expect(errors(client)).toEqual([OK]);
  });

  it("is sent a release's large inbox only as fast as it reads it", () => {
    const { harness, client, isHeld } = holder("address * requests=1");
    harness.autoTake = false;
    read(client, "/app", 1000);
    remove(client, "/app/lock");
    expect(client.frames.length).toBeLessThan(200);
    harness.autoTake = true;
    harness.machine.step({ kind: "outputTaken", connection: client.id }, harness.now);
    for (let ms = 0; ms < 50; ms++) harness.advance(1);
    expect([client.frames.length, isHeld()]).toEqual([1001, false]);
  });

  const large = SetDataRequest.encode({ path: "/app", data: new Uint8Array(500_000), version: -1 });
  /** Sends large writes whenever the server reads, for half the session timeout. Returns how many it has sent. */
  function flood(harness: CoreHarness, client: HarnessClient): number {
    let sent = 0;
    for (let ms = 0; ms < TIMEOUT_MS / 2 && sent < 40; ms += 100) {
      for (; sent < 40 && !harness.paused.has(client.id); sent++) client.request(OpCode.setData, large);
      harness.advance(100);
    }
    return sent;
  }

  it("is paused without an error when its inbox is full", () => {
    const { harness, from } = start("address * bytes=500000");
    const client = from();
    expect(flood(harness, client)).toBeLessThan(40);
    expect([...harness.paused]).toEqual([client.id]);
    expect(new Set(errors(client))).toEqual(new Set([OK]));
  });

  it("has the overflow of its inbox rejected if it owns ephemerals, so that its release gets through", () => {
    const { harness, client, isHeld } = holder("address * bytes=500000");
    expect(flood(harness, client)).toBe(40);
    expect([...harness.paused]).toEqual([]);
    expect(new Set(errors(client))).toEqual(new Set([OK, APIERROR]));
    remove(client, "/app/lock");
    harness.advance(20);
    expect(isHeld()).toBe(false);
  });

  it("is told no new zxid by a rejection, which distinguishes it from a full tree", () => {
    const { harness, from, client } = holder("address * watches=0");
    read(client, "/");
    const { zxid } = client.reply();
    watch(client, "/app");
    zk.create(from(), "/later");
    harness.advance(WAIT_MAX_MS + 10);
    expect(client.reply()).toMatchObject({ err: APIERROR, zxid });
  });
});

describe("the rules", () => {
  it("may have escapes in names, and blank rules between them", () => {
    expect(parseLimitRules(" ; identity x509:CN=a%20b  bytes=5\nsubtree / watches=0;")).toMatchObject([
      { name: "x509:CN=a b", max: { bytes: 5, requests: Number.POSITIVE_INFINITY } },
      { name: "/", max: { watches: 0 }, text: "subtree / watches=0" },
    ]);
  });

  it.each([
    ["user ann requests=1", "must begin with"],
    ["identity ann requests=1", "digest:USER"],
    ["address example requests=1", "an IP address"],
    ["subtree app/ requests=1", "needs a path"],
    ["subtree /100% requests=1", "%25"],
    ["address *", "has no limit"],
    ["address * requests=1k", "whole numbers"],
    ["address * requests=0", "the lowest is 1"],
    ["address * bytes=1 bytes=2", "bytes twice"],
    ["address * bytes=1;".repeat(101), "at most 100"],
  ])("are rejected with a reason (%#)", (text, reason) => {
    expect(() => parseLimitRules(text)).toThrow(reason);
  });
});
