import { expect, test } from "vitest";
import { READ_ACL } from "../../../../src/core/tree/acl-cache.ts";
import { aclBytes, SET_ENTRIES_MAX } from "../../../../src/core/tree/memory-costs.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { bytes } from "../../../support/core/core-client.ts";
import {
  apply,
  containerBody,
  createBody,
  deleteBody,
  newDatabase,
  newTree,
  session,
  setDataBody,
  ttlBody,
} from "../../../support/data/tree.ts";

const SIZES = [null, 0, 1, 100, 4095, 8193];
const dataOf = (size: number | null) => (size === null ? null : new Uint8Array(size));

test.each(SIZES)("data of size %s takes the same memory whatever it replaces", (size) => {
  const used = SIZES.map((before) => {
    const tree = newTree();
    apply(tree, 1, createBody("/a", dataOf(before)));
    apply(tree, 2, setDataBody("/a", dataOf(size), 1));
    return [tree.memory().usedBytes, tree.approximateDataBytes];
  });
  expect(used).toEqual(SIZES.map(() => used[0]));
});

test.each<[string, (path: string) => TxnBody]>([
  ["ephemerals", (path) => createBody(path, null, { ephemeral: true })],
  ["containers", (path) => containerBody(path)],
  ["TTL znodes", (path) => ttlBody(path, 5)],
  ["ACLs", (path) => createBody(path, null, { acl: [{ perms: 1, id: { scheme: "sasl", id: path } }] })],
])(
  "%s count towards the capacity of a Set, and release their memory in any kind of deletion",
  (_, bodyOf) => {
    const tree = newTree();
    const before = [tree.memory().usedBytes, tree.approximateDataBytes];
    apply(tree, 1, createBody("/a"));
    for (let at = 0; at < 1000; at++) apply(tree, 2, bodyOf(`/a/${at}`), { session: session(1) });
    expect(tree.memory().structureFullness).toBeGreaterThanOrEqual(1000 / SET_ENTRIES_MAX);
    apply(tree, 3, deleteBody("/a/7"));
    expect(tree.ephemeralPathCharsOf(session(1))).toBe(tree.ephemeralsOf(session(1)).join("").length);
    // Replay over a fuzzy snapshot can delete a znode that has children.
    apply(tree, 4, deleteBody("/a"));
    expect([tree.memory().usedBytes, tree.approximateDataBytes]).toEqual(before);
  },
);

test("every entry of an ACL takes memory", () => {
  expect(aclBytes(Array(100).fill(READ_ACL[0]))).toBeGreaterThan(10 * aclBytes(READ_ACL));
});

test.each([
  [0, 1],
  [2, 2],
])("commitLogCount=%i keeps %i txns", (commitLogCount, count) => {
  const { committed } = newDatabase({ commitLogCount });
  for (const zxid of [1, 2, 3]) committed.append(zxid as Zxid, bytes("x"), ZXID_ZERO);
  expect(committed.count).toBe(count);
});
