import { expect, test } from "vitest";
import { IntField } from "../../../../src/core/tree/node-rows.ts";
import { NO_CHANGE_SINK, NO_NODE } from "../../../../src/core/tree/tree-types.ts";
import { ZnodeStore } from "../../../../src/core/tree/znode-store.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { bytes, text } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import {
  apply,
  createBody,
  digestFromScratch,
  dump,
  newTree,
  session,
  setDataBody,
} from "../../../support/data/tree.ts";
import { closeSession, create, multi } from "../../../support/wire/requests.ts";

test("a large session ends correctly after a compaction", () => {
  const tree = newTree();
  const commit = (body: TxnBody, owner = 0) =>
    apply(tree, tree.lastProcessedZxid + 1, body, { session: session(owner) });
  const end = (owner: number) => {
    commit({ type: OpCode.closeSession, paths2Delete: null }, owner);
    while (tree.compaction.isDue) tree.compaction.step();
  };
  const dataOf = (at: number) => (at % 80 === 0 ? null : String(at).padEnd(at % 3 ? 100 : 200));
  for (let at = 0; at < 16_000; at++) {
    const data = dataOf(at);
    commit(
      createBody(`/e${at}`, data === null ? null : bytes(data), { ephemeral: true }),
      at % 40 === 0 ? 1 : 2,
    );
  }
  end(2);
  const paths = tree.ephemeralsOf(session(1));
  const rows = paths.map((path) => tree.lookup(path));
  expect(rows.map((row) => text(tree.data(row)))).toEqual(paths.map((path) => dataOf(Number(path.slice(2)))));
  const digest = rows.reduce((sum, row) => sum + tree.nodeDigest(row), 0);
  expect([...tree.ephemeralRunsOf(session(1), new Set())]).toEqual([
    { parent: tree.lookup("/"), count: 400, digest },
  ]);
  const left = rows.reduce(
    (sum, row) => sum - tree.dataLength(row) - tree.pathOf(row).length,
    tree.approximateDataBytes,
  );
  end(1);
  expect([tree.approximateDataBytes, tree.childNames(tree.lookup("/")).length]).toEqual([left, 1]);
  expect(tree.treeDigest().key).toBe(digestFromScratch(tree).key);
});

test("a server frees the znodes of a large session in its next ticks", () => {
  const server = new CoreHarness();
  const { compaction } = server.machine.database.tree;
  submit(server.connect(), multi(...Array(3000).fill(create("/e", { flags: 3 }))), closeSession);
  expect(compaction.isDue).toBe(true);
  server.advance(20);
  expect(compaction.isDue).toBe(false);
});

test.each([0, 100_000])(
  "packed ephemerals are retired in one run, beside %i rows without an extension",
  (plain) => {
    const store = new ZnodeStore();
    const { rows } = store;
    const all = Array.from({ length: 16_000 }, (_, at) => {
      const row = store.addChild(store.root, String(at), 0, String(at).length);
      rows.setInt(row, IntField.ownerLo, 1);
      return row;
    });
    for (let at = 0; at < plain; at++) rows.allocate();
    for (const [at, row] of all.entries())
      if (at % 40 > 0) store.removeLeaf(row, String(at), 0, String(at).length);
    expect(rows.isSparse).toBe(true);
    while (rows.isSparse) rows.pack();
    expect(
      store.retireLeaves(
        all.filter((_, at) => at % 40 === 0),
        0,
        new Set(),
      ).count,
    ).toBe(400);
    expect(store.firstChild(store.root)).toBe(NO_NODE);
  },
);

test("the end of a session limits the backlog of a tree that nothing compacts", () => {
  const tree = newTree({ hasDigest: false });
  for (let at = 0; at < 201_000; at++)
    apply(tree, 1, createBody(`/${at}`, null, { ephemeral: true }), { session: session(at === 0 ? 2 : 1) });
  tree.removeEphemerals(session(1), NO_CHANGE_SINK);
  const { usedBytes } = tree.memory();
  tree.removeEphemerals(session(2), NO_CHANGE_SINK);
  expect(usedBytes - tree.memory().usedBytes).toBeGreaterThan(100_000);
});

test("null data stays null when the slab of its former value is emptied", () => {
  const tree = newTree();
  const paths = Array.from({ length: 1000 }, (_, at) => `/${at}`);
  for (const path of paths) apply(tree, 1, createBody(path, bytes(path.padEnd(4000))));
  for (const [at, path] of paths.entries()) if (at % 10 > 0) apply(tree, 2, setDataBody(path, null, 1));
  const [before, { reservedBytes }] = [dump(tree), tree.memory()];
  while (tree.compaction.isDue) tree.compaction.step();
  expect(dump(tree)).toEqual(before);
  expect(tree.memory().reservedBytes).toBeLessThan(reservedBytes / 2);
});
