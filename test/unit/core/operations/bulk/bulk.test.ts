import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { REMOVALS_MAX } from "../../../../../src/core/pipeline/txns/txn-budget.ts";
import {
  BULK_READS,
  BULK_WRITES,
  decodeOffer,
  OFFER_PATH_PREFIX,
} from "../../../../../src/protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import {
  CheckStatRequest,
  ChildrenPageRequest,
  ChildrenPageResponse,
  FilteredListRequest,
  ListWithDataRequest,
  ListWithDataResponse,
  SubtreeRequest,
} from "../../../../../src/protocol/operations/bulk/reads.ts";
import { Stat } from "../../../../../src/protocol/records/data.ts";
import {
  DeleteRequest,
  GetChildren2Response,
  GetChildrenResponse,
} from "../../../../../src/protocol/records/proto.ts";
import { ANY_STAT, bulkMulti, createOp, removeOp } from "../../../../support/core/bulk-requests.ts";
import { bytes, text, zk } from "../../../../support/core/core-client.ts";
import {
  CoreHarness,
  type HarnessClient,
  type HarnessOptions,
  OPEN_ACL,
} from "../../../../support/core/core-harness.ts";

const { OK, NONODE, NOAUTH, NOTEMPTY, NODEEXISTS, BADVERSION, BADARGUMENTS, MARSHALLINGERROR } = ErrorCode;
const allBut = (perms: number) => [{ perms: 31 & ~perms, id: { scheme: "world", id: "anyone" } }];
const NO_READ = allBut(1);
const NO_CREATE = allBut(4);
const NO_DELETE = allBut(8);

function start(paths: readonly string[] = [], options: HarnessOptions = {}) {
  const server = new CoreHarness(options);
  const client = server.connect();
  for (const path of paths) zk.created(client, path, { data: bytes(path) });
  return { server, client };
}

const remove = (client: HarnessClient, path: string, limit = 1000) =>
  client.callRecord(OpCode.removeRecursive, SubtreeRequest, { path, limit }).err;
const createIfNotExists = (client: HarnessClient, path: string, options = {}) =>
  zk.create(client, path, { ...options, opcode: OpCode.createIfNotExists });

/** Returns the header of each result, as `type:err`. */
function multi(client: HarnessClient, ...ops: Parameters<typeof bulkMulti>[0]): string[] {
  const { err, body } = client.call(OpCode.multi, bulkMulti(ops));
  expect(err).toBe(OK);
  const results: string[] = [];
  for (let type = body.readInt(); !body.readBoolean(); type = body.readInt()) {
    results.push(`${type}:${body.readInt()}`);
    if (type === OpCode.error) body.readInt();
    if (type === OpCode.create || type === OpCode.createIfNotExists) body.readString();
  }
  return results;
}

function lastTxn(server: CoreHarness): string[] {
  const { body } = server.txns().at(-1)!;
  const parts = body.type === OpCode.multi ? body.txns : [body];
  return parts.map((part) => `${part.type} ${"path" in part ? part.path : ""}`.trim());
}

function expectValidDigests(server: CoreHarness): void {
  expect(server.digestMismatches).toEqual([]);
  expect(server.machine.database.tree.treeDigest()).toEqual(
    server.txns().findLast(({ digest }) => digest)!.digest!.treeDigest,
  );
}

describe("removeRecursive", () => {
  it("is logged as Apache's deletes, children first, and fires their watches", () => {
    const { server, client } = start(["/a", "/a/b", "/a/b/c", "/a/d"]);
    const watcher = server.connect();
    zk.getData(watcher, "/a/b/c", true);
    expect(remove(client, "/a")).toBe(OK);
    expect(lastTxn(server)).toEqual(["2 /a/b/c", "2 /a/d", "2 /a/b", "2 /a"]);
    expect(watcher.event().path).toBe("/a/b/c");
    expectValidDigests(server);
  });

  it("succeeds without effect if the znode or its parent is missing", () => {
    const { server, client } = start();
    expect([remove(client, "/x"), remove(client, "/x/y")]).toEqual([OK, OK]);
    expect(lastTxn(server)).toEqual([]);
  });

  it("deletes nothing above the limit, or without DELETE on any znode", () => {
    const { client } = start(["/a", "/a/b", "/a/b/c"]);
    expect([0, 1, 2].map((limit) => remove(client, "/a", limit))).toEqual([NOTEMPTY, NOTEMPTY, NOTEMPTY]);
    zk.setAcl(client, "/a/b/c", NO_DELETE);
    expect(remove(client, "/a")).toBe(NOAUTH);
    zk.setAcl(client, "/a/b/c", OPEN_ACL);
    zk.setAcl(client, "/a", NO_DELETE);
    expect(remove(client, "/a/b")).toBe(NOAUTH);
    zk.setAcl(client, "/a", OPEN_ACL);
    expect([zk.exists(client, "/a/b/c"), remove(client, "/a", 3)]).toEqual([OK, OK]);
  });

  it.each(["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/redactions", "/a/", "a", ""])(
    "rejects %j",
    (path) => {
      expect(remove(start(["/a"]).client, path)).toBe(BADARGUMENTS);
    },
  );

  it("keeps the txn within the server's own limits, for the sum of a multi", () => {
    const { client } = start(["/a", "/b", "/long"]);
    for (const top of ["/a", "/b"])
      multi(client, ...Array.from({ length: REMOVALS_MAX / 2 }, (_, i) => createOp(`${top}/${i}`)));
    expect(multi(client, removeOp("/a"), removeOp("/b"))).toEqual(["-1:0", `-1:${NOTEMPTY}`]);
    expect(remove(client, "/a", -1)).toBe(OK);
    for (let i = 0; i < 11; i++) zk.created(client, `/long/${i}${"x".repeat(100_000)}`);
    expect(remove(client, "/long")).toBe(NOTEMPTY);
  });

  it("equals the same operations on a model, whatever is outstanding or earlier in the multi", async () => {
    const path = fc
      .array(fc.constantFrom("a", "b"), { minLength: 1, maxLength: 3 })
      .map((names) => `/${names.join("/")}`);
    const step = fc.record({ path, type: fc.constantFrom(502, 502, 502, 503, 505) });
    const request = fc.record({ steps: fc.array(step, { maxLength: 5 }), persists: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(request, { minLength: 5, maxLength: 25, size: "max" }), (requests) => {
        const { server, client } = start(["/a", "/a/a", "/b"]);
        let model = new Set(["/a", "/a/a", "/b"]);
        server.autoPersist = false;
        for (const { steps, persists } of requests) {
          const next = new Set(model);
          const succeeds = steps.every(({ path, type }) => {
            const below = [...next].filter((other) => other.startsWith(`${path}/`));
            if (type === 502) return next.add(path) && (path.length === 2 || next.has(path.slice(0, -2)));
            if (type === 503 || below.length === 0) for (const gone of [path, ...below]) next.delete(gone);
            return true;
          });
          if (succeeds) model = next;
          const ops = steps.map(({ path, type }) => {
            if (type === 502) return createOp(path, OpCode.createIfNotExists);
            return type === 503 ? removeOp(path) : { type: OpCode.tryRemove, path, version: -1 };
          });
          client.request(OpCode.multi, bulkMulti(ops));
          if (persists) server.persist();
        }
        server.persist();
        server.settle();
        const { tree } = server.machine.database;
        expect(tree.nodeCount - 4).toBe(model.size);
        for (const each of model) expect(tree.lookup(each)).toBeGreaterThan(0);

        expectValidDigests(server);
      }),
    );
  });
});

describe("createIfNotExists and tryRemove", () => {
  it("creates a missing znode, and leaves an existing one and its parent as they are", () => {
    const { server, client } = start();
    const opcode = OpCode.createIfNotExists;
    expect(zk.created(client, "/a", { opcode, data: bytes("first") })).toBe("/a");
    expect(lastTxn(server)).toEqual(["1 /a"]);
    const parent = zk.stat(client, "/");
    expect(zk.created(client, "/a", { opcode, data: bytes("second"), acl: [] })).toBe("/a");
    expect([text(zk.data(client, "/a").data), zk.stat(client, "/"), lastTxn(server)]).toEqual([
      "first",
      parent,
      [],
    ]);
  });

  it("checks the parent, the ACL and the flags", () => {
    const { client } = start(["/a", "/a/b"]);
    zk.setAcl(client, "/a", NO_CREATE);
    expect(createIfNotExists(client, "/e", { flags: 1 })).toBe(OK);
    expect(["/x/y", "/a/b", "/e/x"].map((path) => createIfNotExists(client, path))).toEqual([
      NONODE,
      NOAUTH,
      ErrorCode.NOCHILDRENFOREPHEMERALS,
    ]);
    for (const flags of [2, 3, 5, 7, -1])
      expect(createIfNotExists(client, "/s", { flags })).toBe(BADARGUMENTS);
  });

  it("obeys a hard quota, which a recursive delete frees", () => {
    const { client } = start(["/q", "/q/a", "/zookeeper/quota/q"], { server: { enforcesQuota: true } });
    zk.created(client, "/zookeeper/quota/q/zookeeper_limits", {
      data: bytes("count=-1,bytes=-1=;countHardLimit=2"),
    });
    zk.created(client, "/zookeeper/quota/q/zookeeper_stats", { data: bytes("count=0,bytes=0") });
    expect([createIfNotExists(client, "/q/a"), createIfNotExists(client, "/q/b")]).toEqual([
      OK,
      ErrorCode.QUOTAEXCEEDED,
    ]);
    expect([remove(client, "/q/a"), createIfNotExists(client, "/q/b")]).toEqual([OK, OK]);
  });

  it("removes only a leaf with a matching version, and fails only without permission", () => {
    const { client } = start(["/a", "/a/b"]);
    const tryRemove = (path: string, version = -1) =>
      client.callRecord(OpCode.tryRemove, DeleteRequest, { path, version }).err;
    expect([tryRemove("/a"), tryRemove("/a/b", 3), tryRemove("/x/y"), zk.exists(client, "/a/b")]).toEqual([
      OK,
      OK,
      OK,
      OK,
    ]);
    zk.setAcl(client, "/a", NO_DELETE);
    expect(tryRemove("/a/b")).toBe(NOAUTH);
    zk.setAcl(client, "/a", OPEN_ACL);
    expect([tryRemove("/a/b", 0), zk.exists(client, "/a/b")]).toEqual([OK, NONODE]);
  });

  it("audits only the znodes that were actually created and deleted", () => {
    const { server, client } = start([], { server: { auditEnabled: true } });
    for (const path of ["/a", "/a", "/a/b"]) createIfNotExists(client, path);
    remove(client, "/a", 1);
    remove(client, "/a");
    expect(
      server.eventsOf("audit").map(({ operation, znode, result }) => `${operation} ${znode} ${result}`),
    ).toEqual([
      "create /a success",
      "create /a/b success",
      "delete /a failure",
      "delete /a/b success",
      "delete /a success",
    ]);
  });
});

describe("a multi with Keeper's operations", () => {
  const ops = [
    createOp("/a", OpCode.createIfNotExists),
    createOp("/a/new"),
    removeOp("/a"),
    removeOp("/a"),
    { type: OpCode.checkNotExists, path: "/a", version: -1 },
    createOp("/a", OpCode.createIfNotExists),
  ] as const;

  it("has one result per operation, and only Apache's txns", () => {
    const { server, client } = start(["/a", "/a/b"]);
    expect(multi(client, ...ops)).toEqual(["502:0", "1:0", "503:0", "503:0", "501:0", "502:0"]);
    expect(lastTxn(server)).toEqual([
      "13 /a",
      "1 /a/new",
      "2 /a/new",
      "2 /a/b",
      "2 /a",
      "13 /a",
      "13 /a",
      "1 /a",
    ]);
    expectValidDigests(server);
  });

  it("reports a failure at its position, and has no effect", () => {
    const { client } = start(["/a", "/a/b"]);
    const results = multi(client, ...ops, createOp("/a"), removeOp("/a"));
    expect(results).toEqual([...Array(6).fill("-1:0"), `-1:${NODEEXISTS}`, "-1:-2"]);
    expect(zk.children(client, "/a")).toEqual(["b"]);
  });

  it("evaluates the checks in the same way alone and inside a multi", () => {
    const { client } = start(["/a", "/a/b", "/a/c", "/secret"]);
    zk.delete(client, "/a/c");
    zk.setAcl(client, "/secret", NO_READ);
    const { ephemeralOwner: _, ...stat } = zk.stat(client, "/a");
    const exact = { ...stat, ownerHi: 0, ownerLo: 0 };
    const differing = Object.entries(exact).map(([field, value]) => ({ ...ANY_STAT, [field]: value + 1 }));
    const cases = [
      ["/x", -1, undefined, OK],
      ["/a", 1, undefined, OK],
      ["/a", 0, undefined, NODEEXISTS],
      ["/secret", 1, undefined, NOAUTH],
      ["/a", 0, exact, OK],
      ["/a", -1, ANY_STAT, OK],
      ["/a", 1, exact, BADVERSION],
      ["/x", -1, ANY_STAT, NONODE],
      ["/secret", -1, ANY_STAT, NOAUTH],
      ...differing.map((pattern) => ["/a", -1, pattern, BADVERSION] as const),
    ] as const;
    for (const [path, version, pattern, err] of cases) {
      const op = pattern
        ? { type: OpCode.checkStat, path, version, stat: pattern }
        : { type: OpCode.checkNotExists, path, version };
      const body = CheckStatRequest.encode({ path, version, stat: pattern ?? ANY_STAT });
      expect(client.call(op.type, body).err).toBe(err);
      expect(multi(client, op)).toEqual([err === OK ? `${op.type}:0` : `-1:${err}`]);
    }
  });

  it("has no effect if it is truncated at any byte", () => {
    const { client } = start(["/a", "/a/b"]);
    const whole = bulkMulti(ops);
    for (let length = 0; length < whole.length; length++)
      expect(client.call(OpCode.multi, whole.subarray(0, length)).err).toBe(MARSHALLINGERROR);
    expect(zk.children(client, "/a")).toEqual(["b"]);
  });
});

describe("lists", () => {
  const listWithData = (client: HarnessClient, path: string, withStat = true, withData = true) =>
    client.callRecord(OpCode.listWithData, ListWithDataRequest, {
      path,
      watch: true,
      filter: 0,
      withStat,
      withData,
    });

  it("filters by ephemerals, and then needs READ on every child", () => {
    const { client } = start(["/a", "/a/p"]);
    zk.created(client, "/a/e", { flags: 1 });
    const list = (filter: number) => {
      const { err, body } = client.callRecord(OpCode.filteredList, FilteredListRequest, {
        path: "/a",
        watch: false,
        filter,
      });
      return err === OK ? GetChildren2Response.read(body).children : err;
    };
    expect([0, 1, 2, 3].map(list)).toEqual([["p", "e"], ["p"], ["e"], BADARGUMENTS]);
    zk.setAcl(client, "/a/p", NO_READ);
    expect([list(0), list(2), listWithData(client, "/a").err]).toEqual([["p", "e"], NOAUTH, NOAUTH]);
  });

  it("returns the vectors that were requested, and sets a child watch", () => {
    const { client } = start(["/a", "/a/b"]);
    const both = ListWithDataResponse.read(listWithData(client, "/a").body);
    expect([both.children, both.stats, both.data!.map(text)]).toEqual([
      ["b"],
      [zk.stat(client, "/a/b")],
      ["/a/b"],
    ]);
    expect(ListWithDataResponse.read(listWithData(client, "/a", false, false).body)).toMatchObject({
      stats: [],
      data: [],
    });
    expect(zk.checkWatches(client, "/a", 1)).toBe(OK);
  });

  it("lists descendants level by level, without unreadable subtrees, up to the limit", () => {
    const { client } = start(["/a", "/a/b", "/a/b/c", "/a/d", "/a/s", "/a/s/t"]);
    zk.setAcl(client, "/a/s", NO_READ);
    const list = (path: string, limit: number) => {
      const { err, body } = client.callRecord(OpCode.listRecursive, SubtreeRequest, { path, limit });
      return err === OK ? GetChildrenResponse.read(body).children : err;
    };
    expect([list("/a", -1), list("/a", 1), list("/a/s", 9), list("/x", 9)]).toEqual([
      ["/a/b", "/a/d", "/a/b/c"],
      ["/a/b"],
      NOAUTH,
      NONODE,
    ]);
  });

  it("fails, and sets no watch, if the reply is larger than the client accepts", () => {
    const { client } = start(["/a"]);
    zk.created(client, "/a/b", { data: new Uint8Array(2000) });
    expect([...decodeOffer(zk.data(client, `${OFFER_PATH_PREFIX}2000`).data)]).toEqual([
      ...BULK_READS,
      ...BULK_WRITES,
    ]);
    const { err, body } = listWithData(client, "/a");
    expect([err, body.remaining, zk.checkWatches(client, "/a", 1)]).toEqual([
      MARSHALLINGERROR,
      0,
      ErrorCode.NOWATCHER,
    ]);
  });
});

describe("pages of children", () => {
  function pages(client: HarnessClient, maxReturned: number, watch = false): (string | null)[][] {
    const all: (string | null)[][] = [];
    for (let minCzxid = 0, czxidOffset = 0; minCzxid !== -1;) {
      if (watch) expect(zk.checkWatches(client, "/a", 1)).toBe(ErrorCode.NOWATCHER);
      const request = { path: "/a", maxReturned, minCzxid, czxidOffset, watch };
      const page = ChildrenPageResponse.read(
        client.callRecord(OpCode.getChildrenPaginated, ChildrenPageRequest, request).body,
      );
      all.push([...page.children!]);
      [minCzxid, czxidOffset] = [page.nextCzxid, page.nextOffset];
    }
    return all;
  }

  it("continue inside the children of one multi, and only the last sets the watch", () => {
    const { client } = start(["/a", "/a/z"]);
    multi(client, ...["1", "2", "3", "4"].map((name) => createOp(`/a/${name}`)));
    zk.created(client, "/a/b");
    expect(pages(client, 2, true)).toEqual([
      ["z", "1"],
      ["2", "3"],
      ["4", "b"],
    ]);
    expect(zk.checkWatches(client, "/a", 1)).toBe(OK);
  });

  it("end before jute.maxbuffer", () => {
    const names = ["x", "y", "z"].map((letter) => letter.repeat(400));
    const { client } = start(["/a", ...names.map((name) => `/a/${name}`)], {
      server: { frameBytesMax: 1000 },
    });
    expect(pages(client, 2 ** 31 - 1)).toEqual([names.slice(0, 2), names.slice(2)]);
  });

  it("need READ and a positive size", () => {
    const { client } = start(["/a"]);
    zk.setAcl(client, "/a", NO_READ);
    const errOf = (path: string, maxReturned: number) =>
      client.callRecord(OpCode.getChildrenPaginated, ChildrenPageRequest, {
        path,
        maxReturned,
        minCzxid: 0,
        czxidOffset: 0,
        watch: false,
      }).err;
    expect([errOf("/a", 1), errOf("/x", 1), errOf("/", 0)]).toEqual([NOAUTH, NONODE, BADARGUMENTS]);
  });
});

describe("Keeper's discovery", () => {
  const ON = { server: { hasKeeperDiscovery: true } };
  const reads = bulkMulti([
    { type: OpCode.exists, path: "/x", watch: true },
    { type: OpCode.getData, path: "/y", watch: true },
    { type: OpCode.exists, path: "/a", watch: false },
    { type: OpCode.filteredList, path: "/a", watch: true, filter: 0 },
  ]);

  it("is off by default", () => {
    const { client } = start();
    expect(["feature_flags", "api_version"].map((name) => zk.getData(client, `/keeper/${name}`))).toEqual([
      NONODE,
      NONODE,
    ]);
  });

  it("announces the flags without putting them into the tree", () => {
    const { client } = start([], ON);
    expect([...zk.data(client, "/keeper/feature_flags").data!]).toEqual([0xff, 0xf6]);
    expect(text(zk.data(client, "/keeper/max_request_size").data)).toBe("1048575");
    expect(zk.children(client, "/")).toEqual(["zookeeper"]);
  });

  it("switches only the connection that has read the flags to Keeper's multiRead", () => {
    const { server, client } = start(["/a"], ON);
    zk.getData(client, "/keeper/feature_flags");
    expect(server.connect().call(OpCode.multiRead, reads).err).toBe(MARSHALLINGERROR);
    const { body } = client.call(OpCode.multiRead, reads);
    const header = () => [body.readInt(), body.readBoolean(), body.readInt()];
    expect([header(), header(), header()]).toEqual([
      [3, false, NONODE],
      [4, false, NONODE],
      [3, false, OK],
    ]);
    expect(Stat.read(body).dataLength).toBe(2);
    expect([header(), GetChildren2Response.read(body).children, header()]).toEqual([
      [12, false, OK],
      [],
      [-1, true, -1],
    ]);
    const watched = [
      ["/x", 2],
      ["/y", 2],
      ["/a", 2],
      ["/a", 1],
    ] as const;
    expect(watched.map(([path, type]) => zk.checkWatches(client, path, type) === OK)).toEqual([
      true,
      false,
      false,
      true,
    ]);
  });
});
