// What each kind of write claims from the guard.
import { expect, it } from "vitest";
import {
  MANY_EPHEMERALS,
  type ReserveClaim,
  SMALL_ZNODE_BYTES,
} from "../../../../src/core/memory/reserve.ts";
import { TxnGrowth } from "../../../../src/core/memory/txn-growth.ts";
import { ChangeRecord } from "../../../../src/core/pipeline/txns/outstanding-changes.ts";
import { EXTENSION_BYTES, OWNED_ZNODE_BYTES, payloadBytes } from "../../../../src/core/tree/memory-costs.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import { newTree } from "../../../support/data/tree.ts";
import type { Overrides } from "../../../support/override.ts";
import { override } from "../../../support/override.ts";

const session = Int64.fromBigInt(7n);
const LARGE = 2 * SMALL_ZNODE_BYTES;

/** Each entry of an ACL takes one byte. */
function start(ephemerals = 0) {
  const claims: (ReserveClaim & { bytes: number })[] = [];
  const guard = {
    hasCredit: () => false,
    admits: (bytes: number, claim: ReserveClaim) => claims.push({ ...claim, bytes }) > 0,
  };
  const tree = { addedAclBytes: (acl: readonly unknown[]) => acl.length, ephemeralCountOf: () => ephemerals };
  return {
    claims,
    growth: new TxnGrowth(override(newContext().memory, guard), override(newTree(), tree), { session }),
  };
}

function bytesOf(write: (growth: TxnGrowth) => unknown): number {
  const { growth } = start();
  write(growth);
  return growth.bytes;
}

const UNCHANGED = {
  path: "/n",
  dataLength: 100,
  version: 0,
  aversion: 0,
  cversion: 0,
  ephemeralOwner: Int64.ZERO,
};
const node = (fields: Overrides<ChangeRecord> = {}) =>
  override(new ChangeRecord("/n", 0), { ...UNCHANGED, isEphemeral: false, ...fields });
const lock = node({ ephemeralOwner: session, isEphemeral: true });
const aclOf = (bytes: number) => Array(bytes);
const PLAIN_BYTES = bytesOf((growth) => growth.hasRoomForCreate("/n", 0, [], "permanent"));
const LOCK_BYTES = PLAIN_BYTES + OWNED_ZNODE_BYTES;
const createLock = (growth: TxnGrowth, bytes = LOCK_BYTES) =>
  growth.hasRoomForCreate("/n", 0, aclOf(bytes - LOCK_BYTES), "ephemeral");

it.each<[string, (growth: TxnGrowth) => unknown, string, number]>([
  ["an empty znode", (growth) => growth.hasRoomForCreate("/n", 0, [], "permanent"), "parent", 1],
  ["an empty container", (growth) => growth.hasRoomForCreate("/n", 0, [], "container"), "parent", 1],
  ["an empty TTL znode", (growth) => growth.hasRoomForCreate("/n", 0, [], "ttl"), "bulk", 0],
  ["the largest small ephemeral", (growth) => createLock(growth, SMALL_ZNODE_BYTES), "coordination", 0],
  ["a larger ephemeral", (growth) => createLock(growth, SMALL_ZNODE_BYTES + 1), "bulk", 0],
  ["a quota", (growth) => growth.hasRoomForCreate("/zookeeper/q", 9, [], "permanent"), "coordination", 0],
  [
    "a large system znode",
    (growth) => growth.hasRoomForCreate("/zookeeper/q", LARGE, [], "permanent"),
    "maintenance",
    0,
  ],
  ["more data", (growth) => growth.hasRoomForData(node(), 200), "bulk", 0],
  ["more data in an ephemeral", (growth) => growth.hasRoomForData(lock, 200), "coordination", 0],
  ["a first change of the same size", (growth) => growth.hasRoomForData(node(), 100), "maintenance", 0],
  ["a new ACL", (growth) => growth.hasRoomForAcl(node(), aclOf(9)), "bulk", 0],
  ["a new ACL of an ephemeral", (growth) => growth.hasRoomForAcl(lock, aclOf(9)), "coordination", 0],
  ["a first change to a known ACL", (growth) => growth.hasRoomForAcl(node(), []), "maintenance", 0],
])("%s is a write of its class", (_, write, writeClass, parents) => {
  const { growth, claims } = start();
  write(growth);
  expect(claims).toEqual([{ writeClass, parents, session, bytes: growth.bytes }]);
});

it("charges names, data, owners and the first change of a row", () => {
  expect([
    bytesOf((growth) => growth.hasRoomForCreate("/parent/n", 100, aclOf(9), "ttl")),
    bytesOf((growth) => growth.hasRoomForData(node(), 200)),
    bytesOf((growth) => growth.hasRoomForData(node(), 0)),
    bytesOf((growth) => growth.hasRoomForData(node({ cversion: 1 }), 100)),
    bytesOf((growth) => growth.hasRoomForAcl(node(), aclOf(9))),
  ]).toEqual([
    LOCK_BYTES + payloadBytes(100) + 9,
    payloadBytes(200) - payloadBytes(100) + EXTENSION_BYTES,
    -payloadBytes(100),
    0,
    9 + EXTENSION_BYTES,
  ]);
});

it("does not ask about a write that adds nothing", () => {
  const { growth, claims } = start();
  expect([growth.hasRoomForData(lock, 100), claims]).toEqual([true, []]);
});

it.each([
  [MANY_EPHEMERALS - 1, 1, "coordination"],
  [MANY_EPHEMERALS, 1, "manyEphemerals"],
  [0, 4, "coordination"],
  [0, 5, "manyEphemerals"],
])("a session with %i ephemerals that adds %i claims once, as %s", (ephemerals, count, writeClass) => {
  const { growth, claims } = start(ephemerals);
  growth.beginMulti();
  for (let at = 0; at < count; at++) createLock(growth, SMALL_ZNODE_BYTES);
  growth.hasRoomForAcl(node({ version: 1 }), []);
  growth.hasRoomForMulti();
  expect(claims).toMatchObject([{ writeClass }]);
});

it("credits a deleted znode only within a multi", () => {
  const emptyLock = node({ ephemeralOwner: session, dataLength: 0 });
  expect(bytesOf((growth) => growth.frees(emptyLock))).toBe(0);
  expect(bytesOf((growth) => [growth.beginMulti(), growth.frees(emptyLock)])).toBe(-LOCK_BYTES);
});

it("carries nothing over from a multi that has failed", () => {
  const { growth, claims } = start();
  growth.beginMulti();
  growth.hasRoomForCreate("/n", 0, [], "permanent");
  growth.hasRoomForData(node(), LARGE);
  growth.reset();
  createLock(growth);
  expect(claims).toEqual([{ writeClass: "coordination", parents: 0, session, bytes: LOCK_BYTES }]);
});
