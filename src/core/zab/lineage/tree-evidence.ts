// What a database reveals about its history, without a lineage (`lineage.ts`). Servers use it to compare their data
// where the epochs do not suffice, for example if Apache has written it. The *last change* is the last txn that has
// changed a znode. docs/internals/repair.md#the-evidence explains what each fact proves.
import { decodeTxn } from "../../../protocol/txn.ts";
import { counterOf, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { hasInitialAcl } from "../../operations/set-initial-acl.ts";
import { isUsed } from "../../tree/changes-znodes.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { Database } from "../../tree/database.ts";
import { CONFIG_PATH } from "../../tree/path.ts";
import { NO_NODE, type NodeRef } from "../../tree/tree-types.ts";
import { type ChangeBounds, type Lineage, type RootSample, SAMPLED_MAX } from "./lineage.ts";

const samples = new WeakMap<Database, RootSample>();

/**
 * Returns the zxid and the time of the newest txn that the recovered data shows. If no log follows the snapshot, that
 * is the last modification of a znode, and finding it takes a walk of the tree.
 */
export function newestTxnOf({ committed, tree }: Database): Lineage["inherited"] {
  const last = [...committed].at(-1);
  if (last !== undefined)
    return { zxid: last.zxid, wallMs: decodeTxn(last.bytes, last.bytes.length).header.time };
  // Every server sets the time of the configuration znode locally, so that time is not a txn's.
  const config = tree.lookup(CONFIG_PATH);
  let newest: Lineage["inherited"];
  visitZnodes(tree, (node) => {
    const zxid = tree.mzxid(node);
    const wallMs = tree.mtime(node);
    if (node !== config && zxid > ZXID_ZERO && wallMs > (newest?.wallMs ?? 0)) newest = { zxid, wallMs };
  });
  return newest;
}

/**
 * Bounds the last change of a database that no txn has changed since its snapshot. The zxids in the stats are only the
 * lower bound, because a setACL or a restore leaves none.
 *
 * @param recorded the bounds in a commit record (`lineage-tracker.ts`) that covers the snapshot. An operator may have
 * replaced the data beside that record, so they apply only if the tree agrees.
 */
export function lastChangeInSnapshot(
  { tree, snapshotZxid }: Database,
  recorded?: ChangeBounds,
): ChangeBounds {
  const config = tree.lookup(CONFIG_PATH);
  const max = snapshotZxid || tree.lastProcessedZxid;
  // The leader sets the root's ACL for `admin.initialAdministrator`, which does not count as a change. A client could
  // have set the same ACL, but only the commit record would show that.
  const claimedRoot = !recorded?.max && hasInitialAcl(tree) ? tree.lookup("/") : NO_NODE;
  let mzxid = 0;
  let pzxid = 0;
  let isChanged = false;
  visitZnodes(tree, (node) => {
    isChanged ||= (node !== claimedRoot && tree.aversion(node) > 0) || tree.cversion(node) !== 0;
    // Every server sets the mzxid of the configuration znode locally, to the version of its configuration. That is a
    // txn only after a reconfig, and a reconfig is a change only in a tree that clients have used.
    if (node !== config || (counterOf(tree.mzxid(node)) !== 0 && isUsed(tree)))
      mzxid = Math.max(mzxid, tree.mzxid(node));
    // A pzxid above the snapshot's zxid comes from the end of a session, whose deletes do not count as changes.
    if (tree.pzxid(node) <= max) pzxid = Math.max(pzxid, tree.pzxid(node));
  });
  if (!isChanged && mzxid === 0 && pzxid === 0) return { min: ZXID_ZERO, max: ZXID_ZERO };
  if (recorded !== undefined && recorded.max >= Math.max(1, mzxid) && recorded.max <= max) return recorded;
  return { min: Math.min(Math.max(mzxid, pzxid), max) as Zxid, max };
}

function visitZnodes(tree: DataTree, visit: (node: NodeRef) => void): void {
  const pending = [tree.lookup("/")];
  for (let first = pending.pop(); first !== undefined; first = pending.pop()) {
    for (let node = first; node !== NO_NODE; node = tree.nextSibling(node)) {
      visit(node);
      if (tree.firstChild(node) !== NO_NODE) pending.push(tree.firstChild(node));
    }
  }
}

/** Finds the oldest children of the root. The result is kept until the next txn, because every vote carries it. */
export function rootSampleOf(database: Database): RootSample {
  const { tree, lastProcessedZxid: zxid } = database;
  if (samples.get(database)?.zxid === zxid) return samples.get(database)!;
  const root = tree.lookup("/");
  let oldest: RootSample["oldest"] = [];
  let children = 0;
  for (let node = tree.firstChild(root); node !== NO_NODE; node = tree.nextSibling(node)) {
    const czxid = tree.czxid(node);
    // The znodes that every server begins with say nothing about the origin of the data.
    if (czxid <= ZXID_ZERO) continue;
    if (++children > SAMPLED_MAX && czxid >= oldest.at(-1)!.czxid) continue;
    oldest = [...oldest, { czxid, ctime: tree.ctime(node) }]
      .sort((a, b) => a.czxid - b.czxid)
      .slice(0, SAMPLED_MAX);
  }
  // The stored cversion counts only creates, so it exceeds the number of children if one has been deleted.
  samples.set(database, { zxid, oldest, hasDeleted: tree.cversion(root) !== children });
  return samples.get(database)!;
}
