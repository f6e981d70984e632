import { expect, it } from "vitest";
import { MOVABLE_SESSION_CXID } from "../../../../src/core/move/cxids.ts";
import { Journal } from "../../../../src/core/move/journal.ts";
import { JournalIndex } from "../../../../src/core/move/journal-index.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { nextZxid, type Zxid } from "../../../../src/protocol/zxid.ts";

const MOVABLE = new Int64(1, 1);
const OTHER = new Int64(1, 2);
const ACL = [{ perms: 3, id: { scheme: "ip", id: "10.0.0.1" } }];

function journaled() {
  const database = new Database({ hasDigest: false, hasExtendedTypes: false, emulate353TTLNodes: false });
  const journal = new Journal(database.tree, [], 512 * 1024);
  database.journal = journal;
  /** Returns the zxid before the txn. */
  const apply = (clientId: Int64, body: TxnBody, cxid = 1): Zxid => {
    const before = database.lastProcessedZxid;
    const header = { clientId, cxid, zxid: nextZxid(before), time: 0, type: body.type };
    database.applyTxn({ header, body, digest: undefined }, NO_CHANGE_SINK);
    return before;
  };
  apply(MOVABLE, { type: OpCode.createSession, timeOut: 1000 }, MOVABLE_SESSION_CXID);
  for (const path of ["/a", "/b"])
    apply(OTHER, {
      type: OpCode.create,
      path,
      data: Buffer.from("first"),
      acl: ACL,
      ephemeral: false,
      parentCVersion: -1,
    });
  const set = (session: Int64, path: string, text: string): Zxid =>
    apply(session, { type: OpCode.setData, path, data: Buffer.from(text), version: 1 });
  return { tree: database.tree, journal, set };
}

it("copies replaced data only from a txn of a movable session on, and always the ACL", () => {
  const { tree, journal, set } = journaled();
  while (journal.after === 0) set(OTHER, "/a", "filler");
  const idle = set(OTHER, "/a", "second");
  const active = set(MOVABLE, "/a", "third");
  set(OTHER, "/b", "second");
  const index = new JournalIndex(journal, tree, idle);
  index.update();
  expect(index.znodeAt("/a", idle)).toEqual({ acl: ACL, stat: undefined, data: undefined });
  expect(["/a", "/b"].map((path) => String(index.dataAt(path, active)))).toEqual(["second", "first"]);
  expect(index.resultOf(index.recordsOf(MOVABLE, idle)[0]!)?.result.stat?.dataLength).toBe(5);
  expect(index.resultOf(index.recordsOf(OTHER, idle)[0]!)).toBeUndefined();
});

it("reuses its blocks for records of several KiB", () => {
  const { journal, set } = journaled();
  const writers = new Set<unknown>();
  for (let i = 0; i < 1000; i++) {
    set(MOVABLE, "/a", "x".repeat(10_000));
    for (const { writer } of journal.blocks) writers.add(writer);
  }
  expect(writers.size).toBeLessThan(20);
});
