// What a request is charged to, and what the accounts keep of clients that have left.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ClientLimits, membershipOf } from "../../../../../src/core/pipeline/fairness/client-limits.ts";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { JuteReader } from "../../../../../src/protocol/jute-reader.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import { DeleteRequest, GetDataRequest, SetDataRequest } from "../../../../../src/protocol/records/proto.ts";
import { bulkMulti, createOp } from "../../../../support/core/bulk-requests.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../../support/core/core-harness.ts";
import { ADMIN_ACL, becomeAdministrator, logIn, storeRule } from "../../../../support/core/rule-fixture.ts";

const EPHEMERAL = { flags: 1 };

function start(rules: string) {
  const harness = new CoreHarness();
  const setup = harness.connect(30_000, { peerAddress: "192.0.2.200" });
  zk.create(setup, "/app", { data: new Uint8Array(10_000) });
  const limit = (text: string) => {
    harness.machine.stats.limitRules = parseLimitRules(text);
  };
  limit(rules);
  return { harness, setup, limit };
}

/** Sends a request several times, and returns how many are answered at once. */
function answered(client: HarnessClient, count: number, type: number, body?: Uint8Array): number {
  client.flush();
  for (let at = 0; at < count; at++) client.request(type, body);
  return client.frames.length;
}
const about = (path: string, watch = false) => GetDataRequest.encode({ path, watch });
const reads = (client: HarnessClient, count: number, path = "/app") =>
  answered(client, count, OpCode.getData, about(path));
/** Sets a watch, and returns whether that is answered at once. */
function watches(client: HarnessClient, path: string): boolean {
  const count = answered(client, 1, OpCode.exists, about(path, true));
  client.flush();
  return count === 1;
}
const setData = SetDataRequest.encode({ path: "/", data: null, version: -1 });

describe.each([
  "address * LIMIT",
  "subtree /app LIMIT",
  "address * LIMIT; subtree /app requests=99",
  "address * requests=99; subtree /app LIMIT",
  "subtree / LIMIT; subtree /app requests=99",
  "address * requests=99; address 127.0.0.0/8 LIMIT",
])("under %s", (rules) => {
  const connect = (limit: string) => start(rules.replace("LIMIT", limit)).harness.connect();
  const multiRead = bulkMulti([{ type: OpCode.getData, path: "/app", watch: false }]);

  it.each(["requests=3", "bytes=25000"])("%s admits three reads, also in the form of a multi", (limit) => {
    expect([reads(connect(limit), 9), answered(connect(limit), 9, OpCode.multiRead, multiRead)]).toEqual([
      3, 3,
    ]);
  });

  it("a common request that has room is admitted without being decoded and copied", () => {
    const client = connect("requests=9 watches=9");
    const admit = vi.spyOn(ClientLimits.prototype, "admit");
    onTestFinished(() => admit.mockRestore());
    expect([reads(client, 2), reads(client, 2, "/elsewhere"), reads(client, 1, "")]).toEqual([2, 2, 1]);
    expect(admit).not.toHaveBeenCalled();
  });
});

it("a subtree whose name is not ASCII is limited, and its siblings are not", () => {
  const client = start("subtree /größe requests=2").harness.connect();
  expect([reads(client, 5, "/größer"), reads(client, 5, "/größe/a")]).toEqual([5, 2]);
});

it.each([0, 2, 4, 6])("a read that is cut off after %i bytes counts for its client, and fails", (bytes) => {
  const client = start("address * requests=2; subtree /app requests=1").harness.connect();
  expect(answered(client, 5, OpCode.getData, about("/app").subarray(0, bytes))).toBe(2);
  expect(client.reply().err).toBe(ErrorCode.MARSHALLINGERROR);
});

it("pings and their replies use no bytes", () => {
  const client = start("address * bytes=50").harness.connect();
  for (let at = 0; at < 20; at++) client.call(OpCode.ping, undefined, Xid.ping);
  expect(reads(client, 1)).toBe(1);
});

it("a large multi is not decoded again while it waits", () => {
  const { harness } = start("address * ephemerals=0");
  const client = harness.connect();
  client.request(OpCode.multi, bulkMulti([{ ...createOp("/lock"), ...EPHEMERAL }]));
  const readString = vi.spyOn(JuteReader.prototype, "readString");
  onTestFinished(() => readString.mockRestore());
  harness.advance(500);
  expect([client.frames.length, readString.mock.calls.length]).toEqual([0, 0]);
});

it("the top lists learn which rule has delayed which connection, and when", () => {
  const { harness } = start("address * requests=1");
  const client = harness.connect();
  const limited = vi.fn();
  harness.machine.stats.usage = { served() {}, failed() {}, limited };
  reads(client, 2);
  expect(limited.mock.calls.map(([{ id }, rule, nowMs]) => [id, rule, nowMs])).toEqual([
    [client.id, "address * requests=1", harness.now.elapsedMs],
  ]);
});

describe("a count limit", () => {
  it("counts watches that wait behind a write", () => {
    const { harness } = start("address * watches=2");
    const client = harness.connect();
    harness.autoPersist = false;
    client.request(OpCode.setData, setData);
    for (const path of ["/a", "/b", "/c"]) client.request(OpCode.exists, about(path, true));
    harness.persist();
    expect([client.frames.length, harness.machine.watches.watchCount]).toEqual([3, 2]);
  });

  it("that is set below the present use holds up only the requests that add to it", () => {
    const { harness, limit } = start("");
    const client = harness.connect();
    for (const path of ["/a", "/b"]) watches(client, path);
    limit("address * watches=1 ephemerals=5");
    expect(zk.create(client, "/lock", EPHEMERAL)).toBe(0);
    expect([watches(client, "/a"), watches(client, "/c")]).toEqual([true, false]);
  });

  it("that is removed no longer costs a count for its subtree", () => {
    const { harness, limit } = start("subtree /app watches=5 ephemerals=5");
    const client = harness.connect();
    const { database, watches: all } = harness.machine;
    const counted = () => [...all.bySubtree.tops, ...database.tree.ephemeralsBySubtree.tops];
    watches(client, "/app/a");
    zk.create(client, "/app/lock", EPHEMERAL);
    expect(counted()).toEqual(["/app", "/app"]);
    limit("");
    reads(client, 1);
    expect(counted()).toEqual([]);
  });

  it("gets back the watch that a broken connection was waiting to set, and its rate keeps working", () => {
    const { harness } = start("subtree /app watches=1 bytes=25000");
    const broken = harness.connect();
    const client = harness.connect();
    reads(client, 1, "/");
    harness.autoPersist = false;
    broken.request(OpCode.setData, setData);
    expect([watches(broken, "/app/a"), watches(client, "/app/b")]).toEqual([false, false]);
    harness.drop(broken.id);
    harness.advance(1100);
    expect([client.frames.length, reads(client, 9)]).toEqual([1, 3]);
  });

  it("counts an ephemeral whose data exceeds the default jute.maxbuffer", () => {
    const harness = new CoreHarness({ server: { fieldBytesMax: 4_000_000 } });
    harness.machine.stats.limitRules = parseLimitRules("address * ephemerals=0");
    const body = zk.createBody("/large", { ...EPHEMERAL, data: new Uint8Array(3_000_000) });
    expect(answered(harness.connect(), 1, OpCode.create, body)).toBe(0);
  });

  it("is not raised by a connection that has closed after its reply", () => {
    const { harness } = start("subtree /app ephemerals=1");
    const gone = harness.connect();
    zk.create(gone, "/app/first", EPHEMERAL);
    harness.drop(gone.id);
    harness.advance(2000);
    expect(answered(harness.connect(), 1, OpCode.create, zk.createBody("/app/second", EPHEMERAL))).toBe(0);
  });

  it("stops counting the watches of a client that logs in as an administrator", () => {
    const { harness, setup } = start("");
    storeRule(becomeAdministrator(setup), "address * watches=1");
    const root = harness.connect();
    const client = harness.connect();
    watches(root, "/a");
    expect([watches(logIn(root, "root"), "/b"), watches(client, "/c")]).toEqual([true, true]);
  });
});

describe("a rate", () => {
  it("still applies after a connection has broken before its reply", () => {
    const { harness } = start("address * bytes=25000");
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
    const { harness, setup } = start("");
    storeRule(becomeAdministrator(setup), "subtree /app bytes=25000");
    expect([reads(setup, 9), reads(harness.connect(), 9)]).toEqual([9, 3]);
  });

  it("does not delay the release of a lock whose parent only its owner may change", () => {
    const { harness, limit } = start("");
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
    const { harness } = start("address * requests=99");
    const { account } = visit(harness);
    visit(harness).client.call(OpCode.closeSession);
    const sizesAfter = (ms: number) => {
      harness.advance(ms);
      visit(harness, "192.0.2.2");
      return [account.connections.size, account.sessions.size];
    };
    expect([sizesAfter(999), sizesAfter(1)]).toEqual([
      [2, 2],
      [1, 1],
    ]);
  });

  it("in the account of an address that has left", () => {
    const { harness } = start("address * requests=99");
    const { client, account } = visit(harness);
    harness.drop(client.id);
    harness.advance(2000);
    expect(visit(harness).account).not.toBe(account);
  });
});

it("the error for a rule that is no limit quotes only its start", () => {
  expect(() => parseLimitRules(`subtree /${"a".repeat(900)} block`)).toThrow(
    /^the rule ".{200}" is no limit; add it with `menagerie rule add`$/,
  );
});
