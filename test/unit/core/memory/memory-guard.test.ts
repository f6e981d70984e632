import { describe, expect, it } from "vitest";
import { fixedBudget } from "../../../../src/core/memory/memory-budget.ts";
import { PARENTS_MAX } from "../../../../src/core/memory/reserve.ts";
import { CommittedLog } from "../../../../src/core/tree/committed-log.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../support/core/core-harness.ts";

const { OK, APIERROR, RUNTIMEINCONSISTENCY } = ErrorCode;
const LIMIT = 200_000;
const KIB = new Uint8Array(1024);
const TINY = { data: new Uint8Array(1) };
const EPHEMERAL = { flags: 1 };

function start(limit = LIMIT, heapBytesMax = Number.POSITIVE_INFINITY) {
  const budget = { ...fixedBudget(limit), heapBytesMax };
  const options = { hasDigest: true, hasExtendedTypes: false, emulate353TTLNodes: false, budget };
  const mismatches: unknown[] = [];
  const database = new Database({ ...options, onDigestMismatch: (each) => mismatches.push(each) });
  const harness = new CoreHarness({ database });
  const client = harness.connect();
  /** Creates znodes until one is rejected, and returns their number. */
  const fill = (prefix = "/n", data = KIB): number => {
    for (let count = 0; count < 100_000; count++) {
      const err = zk.create(client, `${prefix}${count}`, { data });
      if (err === OK) continue;
      expect(err).toBe(APIERROR);
      return count;
    }
    throw new Error("nothing was rejected");
  };
  const notices = () => harness.eventsOf("peerNotice").map(({ message }) => message.split(":")[0]);
  return { harness, client, fill, notices, mismatches, tree: database.tree, guard: harness.machine.memory };
}

const create = (path: string, data = KIB) => ({ type: OpCode.create, path, data, acl: OPEN_ACL, flags: 0 });
const remove = (path: string) => ({ type: OpCode.delete, path, version: -1 });
const aclOf = (id: number) => [...OPEN_ACL, { perms: 1, id: { scheme: "digest", id: `user${id}:hash` } }];

describe("a full tree", () => {
  it("has reached its limit after a warning, and rejects every kind of bulk growth", () => {
    const { client, fill, guard, notices, harness } = start();
    fill();
    expect(guard.read().bytes).toBeGreaterThan(LIMIT - 2000);
    expect(guard.read().bytes).toBeLessThanOrEqual(LIMIT);
    expect(notices()).toEqual(["the tree is short of memory", expect.stringContaining("the tree is full")]);
    expect(zk.create(client, "/tiny", TINY)).toBe(APIERROR);
    expect(zk.setData(client, "/n0", new Uint8Array(1025))).toBe(APIERROR);
    expect(zk.setAcl(client, "/n0", aclOf(1))).toBe(APIERROR);
    expect(client.call(OpCode.createIfNotExists, zk.createBody("/absent", TINY)).err).toBe(APIERROR);
    expect(harness.machine.stats.counters.tree_memory_rejected_writes).toBe(5);
  });

  it("serves reads, deletes, writes that do not grow, quotas and sessions", () => {
    const { client, fill, harness } = start();
    fill();
    expect(zk.getData(client, "/n0")).toBe(OK);
    expect(zk.setData(client, "/n0", KIB)).toBe(OK);
    expect(zk.setData(client, "/n1", null)).toBe(OK);
    expect(zk.setAcl(client, "/n2", OPEN_ACL)).toBe(OK);
    expect(zk.delete(client, "/n3")).toBe(OK);
    expect(client.call(OpCode.createIfNotExists, zk.createBody("/n4")).err).toBe(OK);
    expect(zk.create(client, "/zookeeper/quota/n0")).toBe(OK);
    expect(harness.connect().call(OpCode.closeSession).err).toBe(OK);
  });

  it("accepts growth again only after 5 % has been freed", () => {
    const { client, fill, notices } = start();
    fill();
    for (let i = 0; i < 5; i++) zk.delete(client, `/n${i}`);
    expect(zk.create(client, "/tiny", TINY)).toBe(APIERROR);
    for (let i = 5; i < 10; i++) zk.delete(client, `/n${i}`);
    expect(zk.create(client, "/tiny", TINY)).toBe(OK);
    expect(notices().at(-1)).toBe("the tree accepts all writes again");
  });

  it("checks a multi by its net growth, and rolls back a rejected one", () => {
    const { client, fill, mismatches } = start();
    fill();
    expect(zk.multi(client, [create("/m0"), remove("/n0")])).toMatchObject([{ path: "/m0" }, {}]);
    const errors = [OK, OK, APIERROR, RUNTIMEINCONSISTENCY].map((err) => ({ type: OpCode.error, err }));
    const ops = [remove("/n1"), create("/m1"), create("/m2"), create("/m3")];
    expect(zk.multi(client, ops)).toMatchObject(errors);
    expect(zk.exists(client, "/m1")).toBe(ErrorCode.NONODE);
    expect(zk.delete(client, "/n1")).toBe(OK);
    expect(mismatches).toEqual([]);
  });

  it("bounds the extensions that writes of the same size add to rows", () => {
    const { client, fill, guard } = start();
    const count = fill("/n", new Uint8Array(4));
    for (let i = 0; i < count; i++) zk.setData(client, `/n${i}`, new Uint8Array(4));
    expect(guard.read().bytes).toBeGreaterThan(LIMIT);
    expect(guard.read().bytes).toBeLessThanOrEqual(LIMIT * 1.05);
  });
});

describe("the reserve", () => {
  type Client = ReturnType<typeof start>["client"];
  const lock = (client: Client, path: string) => [
    zk.create(client, path),
    zk.create(client, `${path}/lock-`, { data: new Uint8Array(40), flags: 3 }),
  ];
  const countAccepted = (write: (index: number) => number): number => {
    let count = 0;
    while (count < 100_000 && write(count) === OK) count++;
    return count;
  };

  it("takes locks and registrations, but no large ephemerals", () => {
    const { client, fill } = start();
    fill();
    for (let i = 0; i < 2 * PARENTS_MAX; i++) expect(lock(client, `/locks${i}`)).toEqual([OK, OK]);
    expect(zk.create(client, "/service", { data: KIB, ...EPHEMERAL })).toBe(OK);
    expect(zk.setData(client, "/service", new Uint8Array(2048))).toBe(OK);
    expect(zk.setData(client, "/service", new Uint8Array(8192))).toBe(APIERROR);
    expect(zk.create(client, "/large", { data: new Uint8Array(8192), ...EPHEMERAL })).toBe(APIERROR);
    const election = { ...create("/controller"), ...EPHEMERAL };
    expect(zk.multi(client, [election, create("/bulk")])).toMatchObject([{ err: APIERROR }, {}]);
    expect(zk.multi(client, [election])).toMatchObject([{ path: "/controller" }]);
  });

  it("survives floods of empty znodes and of ephemerals", () => {
    const { harness, client, fill } = start();
    fill();
    expect(countAccepted((i) => zk.create(client, `/empty${i}`))).toBe(PARENTS_MAX);
    expect(countAccepted((i) => zk.create(client, `/e${i}`, EPHEMERAL))).toBeLessThan(2000);
    expect(lock(harness.connect(), "/locks")).toEqual([OK, OK]);
  });

  it("is bounded, and deleted ephemerals return to it", () => {
    const { harness, client, fill, guard } = start();
    fill();
    const data = new Uint8Array(3000);
    countAccepted((i) => zk.create(harness.connect(), `/e${i}`, { data, ...EPHEMERAL }));
    expect(guard.read().bytes).toBeLessThan(LIMIT + 1.01 * 2 ** 20);
    zk.delete(client, "/e0");
    expect(zk.create(client, "/next", EPHEMERAL)).toBe(OK);
  });

  it("exists in a tree that is far above its limit", () => {
    const { client, fill, guard } = start(3_000_000);
    fill("/n", new Uint8Array(20_000));
    guard.memberReported(2, LIMIT);
    expect(lock(client, "/locks")).toEqual([OK, OK]);
  });
});

it("counts writes that are not applied yet", () => {
  const { harness, client, guard } = start();
  zk.create(client, "/first");
  harness.autoPersist = false;
  for (let i = 0; i < 400; i++) client.request(OpCode.create, zk.createBody(`/n${i}`, { data: KIB }));
  harness.persist();
  expect(guard.read().bytes).toBeGreaterThan(LIMIT * 0.9);
  expect(guard.read().bytes).toBeLessThanOrEqual(LIMIT);
});

it("rejects one large write without marking a tree that has room as full", () => {
  const { client } = start();
  expect(zk.create(client, "/large", { data: new Uint8Array(LIMIT) })).toBe(APIERROR);
  expect(zk.create(client, "/small", { data: KIB })).toBe(OK);
});

it("accepts growth again after scattered deletes, and bounds the free slots that they leave", () => {
  const limit = 30_000_000;
  const { client, fill, tree } = start(limit);
  const count = fill("/a", new Uint8Array(8000));
  for (let i = 0; i < count; i++) if (i % 8 > 0) zk.delete(client, `/a${i}`);
  expect(fill("/b", new Uint8Array(5000))).toBeGreaterThan(1000);
  expect(tree.memory().usedBytes).toBeLessThan(limit * 0.6);
  expect(tree.memory().reservedBytes).toBeLessThan(limit / 0.9 + 5 * 2 ** 20);
});

it("limits ACLs by the heap", () => {
  const { client, guard, tree } = start(1e9, 1_000_000);
  let count = 0;
  while (count < 5000 && zk.create(client, `/n${count}`, { acl: aclOf(count) }) === OK) count++;
  expect(tree.memory().heapBytes / 1_000_000).toBeCloseTo(1, 1);
  expect(guard.read().cause).toContain("heap");
});

it("counts nothing for znodes that are gone", () => {
  const { harness, client, tree } = start(1e9);
  zk.create(client, "/p");
  zk.setData(client, "/p", null);
  const { usedBytes, heapBytes } = tree.memory();
  const other = harness.connect();
  for (let i = 0; i < 60; i++) {
    zk.create(other, `/p/${i}`, { data: new Uint8Array(i * 200), acl: aclOf(i % 7), flags: 1 });
    zk.setData(other, `/p/${i}`, new Uint8Array(i * 300));
  }
  other.call(OpCode.closeSession);
  expect(tree.memory()).toMatchObject({ usedBytes, heapBytes });
});

it("applies a member's lower limit until it leaves", () => {
  const { harness, fill, guard } = start(1e9);
  guard.memberReported(2, LIMIT);
  expect(fill()).toBeLessThan(200);
  expect(guard.read().cause).toBe("the memory of server 2");
  guard.memberLeft(2);
  expect(zk.create(harness.connect(), "/more", { data: KIB })).toBe(OK);
});

it("the free slots of a member limit the leader's tree by no more than their size", () => {
  const limit = 30_000_000;
  const member = start(limit);
  const leader = start(limit);
  const data = new Uint8Array(8000);
  for (let i = 0; i < 1280; i++) zk.create(member.client, `/a${i}`, { data });
  // One znode is left in each slab. The leader has restarted since, so it has the same znodes and no free slots.
  for (let i = 0; i < 1280; i++) {
    if (i % 32 > 0) zk.delete(member.client, `/a${i}`);
    else zk.create(leader.client, `/a${i}`, { data });
  }
  const { bytes, capacityBytes } = member.guard.read();
  leader.guard.memberReported(2, capacityBytes);
  const large = new Uint8Array(1_000_000);
  expect(leader.fill("/b", large)).toBe(Math.floor((limit - bytes) / large.length));
});

it("the committed log evicts old txns above its size limit, and keeps the newest", () => {
  const log = new CommittedLog(10, { bufferBytesMax: 2500 });
  for (let zxid = 1; zxid <= 25; zxid++) log.appendOwned(zxid as Zxid, KIB, (zxid - 1) as Zxid);
  expect([log.zxidBefore, ...[...log].map(({ zxid }) => zxid)]).toEqual([23, 24, 25]);
  log.appendOwned(26 as Zxid, new Uint8Array(5000), 25 as Zxid);
  expect([log.zxidBefore, log.zxidMin, log.count]).toEqual([25, 26, 1]);
});
