import { decodeTxn } from "../../../protocol/txn.ts";
import { ZXID_ZERO } from "../../../protocol/zxid.ts";
import type { Database } from "../../tree/database.ts";
import { CONFIG_PATH } from "../../tree/path.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import type { Lineage } from "./lineage.ts";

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
