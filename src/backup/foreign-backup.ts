// ZooKeeper has no id for an ensemble, so only its znodes and its log can show that a backup is its own.
import type { DataTree } from "../core/tree/data-tree.ts";
import type { Database } from "../core/tree/database.ts";
import { NO_NODE, type NodeRef } from "../core/tree/tree-types.ts";
import { decodeTxn, type LoggedTxn } from "../protocol/txn.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { type Checkpoint, checkpointOf, digestText, type Position } from "./checkpoint.ts";
import { FIELD_BYTES_MAX } from "./snapshot-stream.ts";
import type { Source } from "./source.ts";

const ZNODES_PER_TURN = 4096;

type Log = Pick<Source, "txns">;

/** The running server whose data a backup would replace. */
export interface RestoreTarget {
  /** It may change whenever `nextTurn` lets other work run. */
  readonly current: Database;
  readonly log: Log;
  nextTurn(): Promise<void>;
}

/**
 * Whether a server has znodes, and nothing shows that `backup` is of its ensemble.
 *
 * @param lastWrite the newest write that a znode of the backup records, if known. Unlike the digest, it also identifies
 * a snapshot that was taken during writes, or whose sessions have been ended.
 */
export async function isForeign(
  backup: Database,
  { current, log, nextTurn }: RestoreTarget,
  lastWrite?: Position,
): Promise<boolean> {
  if (!hasZnodes(current.tree) || (await sharesTopZnode(backup.tree, current.tree, nextTurn))) return false;
  if (lastWrite !== undefined && (await loggedAt(log, lastWrite.zxid))?.header.time === lastWrite.timeMs)
    return false;
  return !(await hasLogged(log, checkpointOf(backup, 0)));
}

/** The top-level znodes that clients have made. */
function* topZnodes(tree: DataTree): Generator<NodeRef> {
  for (let row = tree.firstChild(tree.lookup("/")); row !== NO_NODE; row = tree.nextSibling(row))
    if (tree.czxid(row) > 0) yield row;
}

function hasZnodes(tree: DataTree): boolean {
  return !topZnodes(tree).next().done;
}

/** Whether a top-level znode of both trees stems from the same create. */
async function sharesTopZnode(
  backup: DataTree,
  current: DataTree,
  nextTurn: () => Promise<void>,
): Promise<boolean> {
  let compared = 0;
  for (const row of topZnodes(backup)) {
    const own = current.child(current.lookup("/"), backup.nameOf(row));
    if (
      own !== NO_NODE &&
      current.czxid(own) === backup.czxid(row) &&
      current.ctime(own) === backup.ctime(row)
    )
      return true;
    if (++compared % ZNODES_PER_TURN === 0) await nextTurn();
  }
  return false;
}

/**
 * Whether the server's log proves that a backup is its own, by the txn that ends the backup or that created its oldest znode.
 * A tree without znodes is the same in every ensemble, so it proves nothing.
 */
async function hasLogged(log: Log, { oldest, zxid, digest }: Checkpoint): Promise<boolean> {
  if (oldest === null) return false;
  const last = (await loggedAt(log, zxid))?.digest;
  if (last !== undefined && digestText(last.treeDigest) === digest) return true;
  return (await loggedAt(log, oldest.czxid as Zxid))?.header.time === oldest.ctime;
}

async function loggedAt(log: Log, zxid: Zxid): Promise<LoggedTxn | undefined> {
  try {
    for await (const bytes of log.txns((zxid - 1) as Zxid, zxid)) {
      const txn = decodeTxn(bytes, FIELD_BYTES_MAX);
      if (txn.header.zxid === zxid) return txn;
    }
  } catch (error) {
    if (!(error instanceof BackupRejectedError)) throw error;
  }
  return undefined;
}
