import { expect, test, vi } from "vitest";
import { READ_ACL } from "../../../../src/core/tree/acl-cache.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { CONFIG_PATH } from "../../../../src/protocol/path.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { bytes } from "../../../support/core/core-client.ts";
import { loadStream, streamOf } from "../../../support/data/snapshot-stream.ts";
import {
  createBody,
  deleteBody,
  dump,
  logged,
  newDatabase,
  session,
  setAclBody,
  setDataBody,
} from "../../../support/data/tree.ts";

function start(hasDigest = true) {
  const database = newDatabase({ hasDigest });
  const commit = (body: TxnBody, sink = NO_CHANGE_SINK) =>
    database.applyTxn(logged(database.lastProcessedZxid + 1, body, session(1)), sink);
  for (const path of ["/a", "/b", "/a/e", "/b/e"])
    commit(createBody(path, null, { acl: READ_ACL, ephemeral: path.endsWith("e") }));
  const grow = vi.fn();
  const source = database.tree.exactSnapshotSource([], grow);
  database.observers.add((txn, sink) => source.beforeTxn(txn, sink));
  return { database, tree: database.tree, commit, source, grow };
}

const CHANGES: TxnBody[] = [
  createBody("/a/new"),
  createBody("/new"),
  deleteBody("/b/e"),
  setDataBody("/b", bytes("y"), 1),
  setAclBody("/b", null, 1),
  { type: OpCode.multi, txns: [deleteBody("/a/e"), createBody("/a/e"), deleteBody("/b/e")] },
  { type: OpCode.closeSession, paths2Delete: null },
];

test.each(CHANGES)("a snapshot shows neither a later txn of type $type nor a later configuration", (body) => {
  const { tree, commit, source } = start();
  const [before, treeDigest] = [dump(tree), tree.treeDigest()];
  commit(body);
  tree.setConfiguration(bytes("version=5"), tree.lastProcessedZxid, 1);
  const loaded = newDatabase();
  loadStream(streamOf(source), loaded);
  expect(dump(loaded.tree)).toEqual(before);
  expect([source.lastProcessedZxid(), source.digest()]).toMatchObject([4, { zxid: 4, treeDigest }]);
});

test.each(CHANGES)("watchers see a txn of type $type as without a snapshot", (body) => {
  const [during, without] = [true, false].map((isObserved) => {
    const { database, commit } = start();
    if (!isObserved) database.observers.clear();
    const sink = { created: vi.fn(), deleted: vi.fn(), dataChanged: vi.fn(), childrenChanged: vi.fn() };
    commit(body, sink);
    return Object.values(sink).map(({ mock }) => mock.calls);
  });
  expect(during).toEqual(without);
});

test("a snapshot has no digest if digests are off", () => {
  expect(start(false).source.digest()).toBeUndefined();
});

test("the memory of znodes that have been written is used again", () => {
  const { commit, source, grow } = start();
  const out = new JuteWriter();
  while (!Buffer.from(out.bytes()).includes(CONFIG_PATH)) source.writeNext(out, 1);
  grow.mockClear();
  commit(deleteBody("/b/e"));
  expect(grow).not.toHaveBeenCalled();
});
