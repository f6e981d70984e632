// What data without a lineage reveals about its origin.
import { decodeTxn } from "../../../protocol/txn.ts";
import { ZXID_ZERO } from "../../../protocol/zxid.ts";
import type { Database } from "../../tree/database.ts";
import { CONFIG_PATH } from "../../tree/path.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import { type Lineage, type RootSample, SAMPLED_MAX } from "./lineage.ts";

const samples = new WeakMap<Database, RootSample>();

/**
 * The newest txn whose time recovered data reveals. If the data ends with a snapshot, that is the last change of a
 * znode, and finding it takes a walk of the tree.
 */
export function newestTxnOf({ committed, tree }: Database): Lineage["inherited"] {
  const last = [...committed].at(-1);
  if (last !== undefined) return { zxid: last.zxid, wallMs: decodeTxn(last.bytes).header.time };
  // Every server sets the time of this znode locally.
  const config = tree.lookup(CONFIG_PATH);
  let newest: Lineage["inherited"];
  const pending = [tree.lookup("/")];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    const [zxid, wallMs] = [tree.mzxid(node), tree.mtime(node)];
    if (node !== config && zxid > ZXID_ZERO && wallMs > (newest?.wallMs ?? 0)) newest = { zxid, wallMs };
    for (const next of [tree.nextSibling(node), tree.firstChild(node)])
      if (next !== NO_NODE) pending.push(next);
  }
  return newest;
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
    if (czxid <= ZXID_ZERO) continue;
    if (++children > SAMPLED_MAX && czxid >= oldest.at(-1)!.czxid) continue;
    oldest = [...oldest, { czxid, ctime: tree.ctime(node) }]
      .sort((a, b) => a.czxid - b.czxid)
      .slice(0, SAMPLED_MAX);
  }
  // The stored cversion counts creates only.
  samples.set(database, { zxid, oldest, hasDeleted: tree.cversion(root) !== children });
  return samples.get(database)!;
}
