import { expect, test } from "vitest";
import { OPEN_ACL_ID, READ_ACL } from "../../../../src/core/tree/acl-cache.ts";
import type { DataTree } from "../../../../src/core/tree/data-tree.ts";
import { BULK_DELETION_MIN } from "../../../../src/core/tree/observed-rows.ts";
import { ZERO_STAT } from "../../../../src/core/tree/system-znodes.ts";
import type { DataTreeOptions } from "../../../../src/core/tree/tree-types.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { CONTAINER_OWNER, ttlOwner } from "../../../../src/protocol/ephemeral-owner.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import type { StatPersisted } from "../../../../src/protocol/records/data.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { streamOf } from "../../../support/data/snapshot-stream.ts";
import {
  apply,
  createBody,
  digestNow,
  dump,
  logged,
  newDatabase,
  newTree,
  session,
} from "../../../support/data/tree.ts";
import { create } from "../../../support/wire/requests.ts";

const STATS: Partial<StatPersisted>[] = [
  ...["mzxid", "pzxid", "mtime", "version", "cversion", "aversion"].map((field) => ({ [field]: 7 })),
  ...[
    session(1),
    new Int64(2 << 24, 1),
    new Int64(0, 1),
    new Int64(200 << 24, 0),
    CONTAINER_OWNER,
    ttlOwner(5),
  ].map((ephemeralOwner) => ({ ephemeralOwner })),
];

/** A tree with a child of /a for each stat, which differs from that of a new znode only in the given fields. */
function treeWith(stats: readonly Partial<StatPersisted>[], options: Partial<DataTreeOptions> = {}) {
  const tree = newTree(options);
  for (const path of ["/a", "/a/first"]) tree.loader.node(path, null, OPEN_ACL_ID, ZERO_STAT);
  for (const [at, stat] of stats.entries())
    tree.loader.node(`/a/${at}`, null, OPEN_ACL_ID, { ...ZERO_STAT, ...stat });
  return tree;
}

function reloaded(tree: DataTree, options: Partial<DataTreeOptions> = {}) {
  const database = newDatabase(options);
  new SnapshotDecoder(database, { isBare: true }).take(Buffer.from(streamOf(tree.snapshotSource([]))));
  database.snapshotLoaded(ZXID_ZERO);
  return database;
}

test.each([true, false])(
  "each field and each kind of owner survives a snapshot, with digests: %s",
  (hasDigest) => {
    const tree = treeWith(STATS, { hasDigest });
    const loaded = reloaded(tree, { hasDigest }).tree;
    expect([dump(loaded), loaded.treeDigest().key, loaded.approximateDataBytes]).toEqual([
      dump(tree),
      tree.treeDigest().key,
      tree.approximateDataBytes,
    ]);
    expect(
      [...loaded.ephemeralOwners()].map((id) => [loaded.ephemeralsOf(id), loaded.ephemeralPathCharsOf(id)]),
    ).toEqual([6, 7, 8, 9].map((at) => [[`/a/${at}`], 4]));
    expect([loaded.containers.size, loaded.ttlZnodes.size]).toEqual([1, 1]);
  },
);

test("all TTL znodes are reported if extended types are off", () => {
  const tree = treeWith(Array(3).fill({ ephemeralOwner: ttlOwner(5) }));
  expect(reloaded(tree, { hasExtendedTypes: false }).reports).toEqual([
    { kind: "ttlOwnersWithoutExtendedTypes", count: 3, example: "/a/0" },
  ]);
});

test.each([
  [[-1, 999_999_999], 0],
  [[1e9], 1e9],
  [[1e9, 2e9, 1.5e9], 2e9],
  [[-2], 2 ** 31 - 1],
])("of the loaded sequence counters %j, %i is reported", (counters, highest) => {
  const tree = treeWith(counters.map((cversion) => ({ cversion })));
  expect([tree.highSequenceCounter, reloaded(tree).tree.highSequenceCounter]).toEqual([highest, highest]);
});

test("a high counter wraps in the stat, and is forgotten with its znode", () => {
  const tree = treeWith(Array(BULK_DELETION_MIN).fill({ cversion: 2 ** 30, ephemeralOwner: session(1) }));
  expect(tree.stat(tree.lookup("/a/0")).cversion).toBe(-(2 ** 31));
  tree.removeEphemerals(session(1), NO_CHANGE_SINK);
  expect(tree.highCounters()).toEqual([]);
});

test("unused ACLs of a snapshot are dropped, and new ones get ids above all of its own", () => {
  const tree = newTree();
  const only = (perms: number) => [{ ...READ_ACL[0]!, perms }];
  for (const [id, perms] of [
    [9, 2],
    [7, 4],
    [5, 4],
  ] as const)
    tree.loader.acl(id, only(perms));
  tree.loader.node("/a", null, 5, ZERO_STAT);
  tree.loader.finish();
  const ids = [4, 2].map((perms) => {
    apply(tree, 1, createBody(`/n${perms}`, null, { acl: only(perms) }));
    return tree.aclId(tree.lookup(`/n${perms}`));
  });
  expect(ids).toEqual([5, 10]);
});

test("a snapshot's digest is unknown while the tree is fuzzy, and known as soon as that ends", () => {
  const database = newDatabase();
  database.beginFuzziness();
  database.applyTxn(logged(5, createBody("/a")), NO_CHANGE_SINK);
  expect(database.tree.digests.last().zxid).toBe(0);
  database.endFuzziness();
  expect(database.tree.digests.last()).toEqual({ zxid: 5, ...digestNow(database.tree) });
});

test("a log that ends within a fuzzy snapshot cannot validate the tree", () => {
  const server = new CoreHarness();
  submit(server.connect(), create("/a"), create("/b"));
  const { tree } = server.machine.database;
  const database = reloaded(tree);
  database.digest(tree.digests.last());
  const verdicts = server.log.map((entry) => {
    database.replay(entry.bytes);
    return database.validateLastTxn();
  });
  expect(verdicts).toEqual(["unknown", "unknown", "agrees"]);
});
