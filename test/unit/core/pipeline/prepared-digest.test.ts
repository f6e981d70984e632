import { expect, it } from "vitest";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SetDataRequest } from "../../../../src/protocol/records/proto.ts";
import { decodeTxn } from "../../../../src/protocol/txn.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { apply, digestFromScratch, newDatabase, setAclBody } from "../../../support/data/tree.ts";

/** The server that prepares a write checksums its value once. The digest must be as sharp as if it did so twice. */

function written() {
  const harness = new CoreHarness();
  const client = harness.connect();
  zk.created(client, "/a", { data: bytes("parent") });
  zk.created(client, "/a/b", { data: bytes("x".repeat(500)) });
  zk.setData(client, "/a/b", null);
  zk.setData(client, "/", bytes("root"));
  zk.setData(client, "/a", bytes("value"));
  return { harness, client, tree: harness.machine.database.tree };
}

function mismatchesInReplay(entries: readonly Uint8Array[]): number {
  const database = newDatabase();
  for (const entry of entries) database.applyTxn(decodeTxn(entry), NO_CHANGE_SINK);
  return database.tree.digests.mismatches;
}

it("gives the digest that the stored values and the log give", () => {
  const { harness, tree } = written();
  expect(tree.treeDigest()).toEqual(digestFromScratch(tree));
  expect(mismatchesInReplay(harness.log.map((entry) => entry.bytes))).toBe(0);
});

it("reveals a log whose value differs", () => {
  const entries = written().harness.log.map((entry) => Buffer.from(entry.bytes));
  entries.at(-1)!.write("V", entries.at(-1)!.indexOf("value"));
  expect(mismatchesInReplay(entries)).toBe(1);
});

it("reveals a znode that has changed between the preparation of a write and its commit", () => {
  const { harness, client, tree } = written();
  harness.autoPersist = false;
  client.request(OpCode.setData, SetDataRequest.encode({ path: "/a", data: bytes("next"), version: -1 }));
  apply(tree, harness.lastZxid, setAclBody("/a", null, 7));
  harness.persist();
  expect(harness.digestMismatches).toHaveLength(1);
});
