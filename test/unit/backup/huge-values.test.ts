// A server sends one chunk of a backup in each turn of its event loop, so no chunk may grow with a value.
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { decodeTxns, encodeTxns } from "../../../src/backup/format/txn-stream.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../src/backup/snapshot-stream.ts";
import { NO_CHANGE_SINK } from "../../../src/core/tree/tree-types.ts";
import { zx } from "../../support/data/storage.ts";
import { createBody, logged, newDatabase } from "../../support/data/tree.ts";

const MIB = 2 ** 20;
const VALUES = [randomBytes(5 * MIB), randomBytes(4 * MIB), randomBytes(3)];

const longest = (chunks: readonly Uint8Array[]): number => Math.max(...chunks.map(({ length }) => length));

test("a snapshot with huge znodes has chunks of at most 2 MiB, and decodes to the same tree", async () => {
  const database = newDatabase();
  for (const [at, value] of VALUES.entries())
    database.applyTxn(logged(at + 1, createBody(`/${at}`, value)), NO_CHANGE_SINK);

  const chunks = await Array.fromAsync(encodeSnapshot(database));

  expect(longest(chunks)).toBe(2 * MIB);
  const { tree } = await decodeSnapshot(Readable.from(chunks), zx(VALUES.length));
  expect(tree.treeDigest().key).toBe(database.tree.treeDigest().key);
});

test("huge txns have chunks of at most 2 MiB, and decode to the same bytes", async () => {
  const chunks = await Array.fromAsync(encodeTxns(Readable.from(VALUES)));

  expect(longest(chunks)).toBe(2 * MIB);
  const txns = await Array.fromAsync(decodeTxns(Readable.from(chunks), "the test"));
  expect(txns.map((txn, at) => VALUES[at]!.equals(txn))).toEqual([true, true, true]);
});
