// Limits on requests and bytes: what is charged, and to which account.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ClientLimits, membershipOf } from "../../../../../src/core/pipeline/fairness/client-limits.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import { AuthPacket, DeleteRequest } from "../../../../../src/protocol/records/proto.ts";
import { bulkMulti, createOp } from "../../../../support/core/bulk-requests.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import type { CoreHarness } from "../../../../support/core/core-harness.ts";
import {
  about,
  answered,
  EPHEMERAL,
  errors,
  limitedServer,
  lookups,
  read,
  reads,
  WAIT_MAX_MS,
} from "../../../../support/core/limited-server.ts";
import { ADMIN_ACL, becomeAdministrator, logIn, storeRule } from "../../../../support/core/rule-fixture.ts";

const { OK, NONODE } = ErrorCode;

describe("a rate limit", () => {
  it("slows a client down without an error, and in order", () => {
    const { harness, from } = limitedServer("address * requests=10");
    const client = from();
    const other = from("192.0.2.2");
    read(client, "/", 30);
    read(other, "/", 10);
    expect(client.frames.length).toBe(10);
    expect(other.frames.length).toBe(10);
    harness.advance(1050);
    expect(client.frames).toHaveLength(20);
    harness.advance(1000);
    const replies = Array.from({ length: 30 }, () => client.reply());
    expect(replies.map(({ xid, err }) => [xid, err])).toEqual(replies.map((_, at) => [at + 1, OK]));
  });

  it("leaves others a debt of one second at most, and the client that caused it a sixth of its timeout", () => {
    const { harness, from } = limitedServer("subtree /app bytes=100");
    const greedy = from();
    const other = from();
    read(greedy, "/app", 2);
    harness.advance(900);
    read(other, "/app/missing");
    expect(errors(greedy)).toEqual([OK]);
    expect(errors(other)).toEqual([]);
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

  it.each(["requests=5", "bytes=50000"])("saves up no more than one second of %s", (rate) => {
    const { harness, from } = limitedServer(`address * ${rate}`);
    const client = from();
    read(client, "/");
    harness.advance(10_000);
    read(client, "/app", 20);
    expect(client.frames).toHaveLength(1 + 5);
  });

  it("is shared round-robin by the addresses of a range", () => {
    const { harness, from } = limitedServer("address 192.0.2.0/28 requests=10");
    const clients = [from("192.0.2.1"), from("192.0.2.2"), from("192.0.2.16")];
    for (const client of clients) read(client, "/", 30);
    harness.advance(2050);
    expect(clients.map(({ frames }) => frames.length)).toEqual([20, 10, 30]);
  });

  it("follows an identity across addresses, and is not consumed with a wrong password", () => {
    const { from } = limitedServer("identity digest:ann requests=5");
    const clients = ["ann:wrong-s3cr3t", "ann:s3cr3t", "ann:s3cr3t", "bob:s3cr3t"].map((login, at) => {
      const client = from(`192.0.2.${at}`);
      client.callRecord(OpCode.auth, AuthPacket, { type: 0, scheme: "digest", auth: bytes(login) }, Xid.auth);
      read(client, "/", 8);
      return client;
    });
    expect(clients.map(({ frames }) => frames.length)).toEqual([5, 5, 0, 8]);
  });

  it("covers a subtree and each operation of a multi in it, but no sibling with a longer name", () => {
    const { from } = limitedServer("subtree /app requests=3");
    const client = from();
    const check = (path: string) => ({ type: OpCode.check, path, version: -1 });
    zk.multi(client, [check("/apple"), check("/app"), check("/app/x")]);
    read(client, "/apple", 10);
    read(client, "/app", 2);
    expect(client.frames).toHaveLength(11);
  });

  it("is lifted immediately when its rule is removed", () => {
    const { harness, from, limit } = limitedServer("address * requests=1");
    const client = from();
    read(client, "/", 5);
    limit("");
    read(client, "/missing");
    harness.advance(10);
    expect(errors(client)).toEqual([OK, OK, OK, OK, OK, NONODE]);
  });

  it("drops the waiting requests of a connection that closes", () => {
    const { harness, from } = limitedServer("address * requests=1");
    const client = from();
    read(client, "/");
    client.request(OpCode.create, zk.createBody("/dropped"));
    harness.drop(client.id);
    harness.advance(2000);
    expect(harness.machine.database.tree.lookup("/dropped")).toBe(-1);
  });
});

describe.each([
  "address * LIMIT",
  "subtree /app LIMIT",
  "address * LIMIT; subtree /app requests=99",
  "address * requests=99; subtree /app LIMIT",
  "subtree / LIMIT; subtree /app requests=99",
  "address * requests=99; address 127.0.0.0/8 LIMIT",
])("under %s", (rules) => {
  const connect = (limit: string) => limitedServer(rules.replace("LIMIT", limit)).harness.connect();
  const multiRead = bulkMulti([{ type: OpCode.getData, path: "/app", watch: false }]);

  it.each(["requests=3", "bytes=25000"])("%s admits three reads, also in the form of a multi", (limit) => {
    expect(reads(connect(limit), 9)).toBe(3);
    expect(answered(connect(limit), 9, OpCode.multiRead, multiRead)).toBe(3);
  });

  it("a common request that has room is admitted without being decoded and copied", () => {
    const client = connect("requests=9 watches=9");
    const admit = vi.spyOn(ClientLimits.prototype, "admit");
    onTestFinished(() => admit.mockRestore());
    expect(reads(client, 2)).toBe(2);
    expect(reads(client, 2, "/elsewhere")).toBe(2);
    expect(reads(client, 1, "")).toBe(1);
    expect(admit).not.toHaveBeenCalled();
  });
});

it("a subtree whose name is not ASCII is limited, and its siblings are not", () => {
  const client = limitedServer("subtree /größe requests=2").harness.connect();
  expect(reads(client, 5, "/größer")).toBe(5);
  expect(reads(client, 5, "/größe/a")).toBe(2);
});

it.each([0, 2, 4, 6])("a read that is cut off after %i bytes counts for its client, and fails", (bytes) => {
  const client = limitedServer("address * requests=2; subtree /app requests=1").harness.connect();
  expect(answered(client, 5, OpCode.getData, about("/app").subarray(0, bytes))).toBe(2);
  expect(client.reply().err).toBe(ErrorCode.MARSHALLINGERROR);
});

it("pings and their replies use no bytes", () => {
  const client = limitedServer("address * bytes=50").harness.connect();
  for (let at = 0; at < 20; at++) client.call(OpCode.ping, undefined, Xid.ping);
  expect(reads(client, 1)).toBe(1);
});

describe("a rate", () => {
  it("still applies after a connection has broken before its reply", () => {
    const { harness } = limitedServer("address * bytes=25000");
    const broken = harness.connect();
    const client = harness.connect();
    harness.autoPersist = false;
    broken.request(OpCode.multi, bulkMulti([createOp("/a")]));
    harness.drop(broken.id);
    harness.autoPersist = true;
    harness.advance(2000);
    harness.connect().call(OpCode.whoAmI);
    expect(reads(client, 9)).toBe(3);
  });

  it("of a stored rule is not used up by an administrator's requests or replies", () => {
    const { harness, setup } = limitedServer("");
    storeRule(becomeAdministrator(setup), "subtree /app bytes=25000");
    expect(reads(setup, 9)).toBe(9);
    expect(reads(harness.connect(), 9)).toBe(3);
  });

  it("does not delay the release of a lock whose parent only its owner may change", () => {
    const { harness, limit } = limitedServer("");
    const owner = logIn(harness.connect(), "root");
    zk.create(owner, "/locks", { acl: ADMIN_ACL });
    zk.create(owner, "/locks/a", EPHEMERAL);
    limit("address * requests=1");
    reads(owner, 3);
    expect(answered(owner, 1, OpCode.delete, DeleteRequest.encode({ path: "/locks/a", version: -1 }))).toBe(
      3,
    );
  });
});

describe("clients that come and go leave nothing behind", () => {
  /** Connects, sends one request, and returns the account of the address. */
  function visit(harness: CoreHarness, peerAddress = "192.0.2.1") {
    const client = harness.connect(30_000, { peerAddress });
    reads(client, 1);
    return { client, account: membershipOf(harness.machine.connections.get(client.id)!)!.allowances[0]! };
  }

  it("in the account of an address that stays in use, which is cleaned once a second", () => {
    const { harness } = limitedServer("address * requests=99");
    const { account } = visit(harness);
    visit(harness).client.call(OpCode.closeSession);
    const sizesAfter = (ms: number) => {
      harness.advance(ms);
      visit(harness, "192.0.2.2");
      return [account.connections.size, account.sessions.size];
    };
    expect(sizesAfter(999)).toEqual([2, 2]);
    expect(sizesAfter(1)).toEqual([1, 1]);
  });

  it("in the account of an address that has left", () => {
    const { harness } = limitedServer("address * requests=99");
    const { client, account } = visit(harness);
    harness.drop(client.id);
    harness.advance(2000);
    expect(visit(harness).account).not.toBe(account);
  });
});

it("each identity has its own allowance under *, from its login on, and an anonymous client has none", () => {
  const { harness } = limitedServer("identity * requests=3");
  const ann = harness.connect();
  const bob = harness.connect();
  expect(lookups(ann, 9)).toBe(9);
  logIn(ann, "ann");
  logIn(bob, "bob");
  expect(lookups(ann, 9)).toBe(3);
  expect(lookups(bob, 9)).toBe(3);
});

it("a client cannot escape its debt by reconnecting", () => {
  const { harness } = limitedServer("address * bytes=1000");
  const first = harness.connect();
  harness.advance(900);
  zk.setData(first, "/", new Uint8Array(5000));
  first.call(OpCode.closeSession);
  harness.advance(200);
  expect(lookups(harness.connect(), 1)).toBe(0);
});

it("a client that stays connected keeps sharing its allowance with later ones", () => {
  const { harness } = limitedServer("address * requests=4");
  const first = harness.connect();
  lookups(first, 1);
  harness.advance(3000);
  expect(lookups(first, 3)).toBe(3);
  expect(lookups(harness.connect(), 3)).toBe(1);
});
