// A recursive delete has no markers, because any client can make one. Its extent is inferred from its session's txns.

import { parentOf } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Archive } from "../replay/archive.ts";
import { recordOf } from "../replay/reach.ts";
import {
  type Changed,
  commonAncestor,
  isChangedBy,
  isWithin,
  type LoggedOperation,
  PATHS_MAX,
  tooManyPaths,
} from "./logged-operation.ts";
import { deletedPaths, markerOf, PAUSE_MS, pathsOf, sessionTxns, txnOf } from "./session-txns.ts";

/** Bounds the search behind a session that does nothing but delete, such as the consumer of a queue. */
const UNRELATED_TXNS_MAX = 10_000;
/** A txn with this many deletes is taken for a batch of a recursive delete. Smaller ones are usual in applications. */
const BATCH_DELETES_MIN = 100;

/** Clients delete a subtree leaves first, so this is the deletion of a znode with the run of deletes below it before. */
export async function recursiveDelete(
  archive: Archive,
  record: LogRecord,
): Promise<LoggedOperation | undefined> {
  const own = txnOf(record);
  const paths = deletedPaths(own.body);
  if (paths === undefined) return undefined;
  let root = paths.find((top) => paths.every((path) => isWithin(path, top)));
  let last = own.zxid;
  let txns = 1;
  // A later root must lie above every delete so far.
  let scope = commonAncestor(paths);
  let count = 1;
  let unrelated = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, 1, () => PAUSE_MS)) {
    if (pathsOf(body).length === 0) continue;
    const deleted = deletedPaths(body);
    if (deleted === undefined || commonAncestor([scope, ...deleted]) === "/") {
      // An application may write a heartbeat or release a lock in the same session.
      if (pathsOf(body).some((path) => isWithin(path, scope) || parentOf(path) === parentOf(paths[0]!)))
        break;
      if (++unrelated > UNRELATED_TXNS_MAX) break;
      continue;
    }
    scope = commonAncestor([scope, ...deleted]);
    count++;
    // A second deletion of the root belongs to a later znode.
    if (scope !== root && deleted.includes(scope)) {
      root = scope;
      last = zxid;
      txns = count;
    }
  }
  const changed = { paths: new Set(root === undefined ? paths : [root]), areSubtrees: true };
  let first = own.zxid;
  // A deletion that was stopped has not reached its root, so only its batches show what belongs to it.
  if (root === undefined && isUnfinishedBatch(paths)) {
    for (const direction of [-1, 1] as const)
      for await (const { zxid, deleted } of deletionsBeside(archive, record, direction)) {
        if (!isUnfinishedBatch(deleted) || deleted.some((path) => changed.paths.has(path))) break;
        first = Math.min(first, zxid) as Zxid;
        last = Math.max(last, zxid) as Zxid;
        txns++;
        if (changed.paths.size <= PATHS_MAX) for (const path of deleted) changed.paths.add(path);
      }
    if (changed.paths.size > PATHS_MAX) throw tooManyPaths(own.zxid, { first, last, txns });
  }
  unrelated = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, -1, () => PAUSE_MS)) {
    if (zxid >= first || pathsOf(body).length === 0) continue;
    const deleted = deletedPaths(body);
    if (deleted?.some((path) => changed.paths.has(path))) break;
    if (deleted === undefined && pathsOf(body).some((path) => isChangedBy(changed, path))) break;
    // A deletion that goes level by level and stops midway has deleted in other branches in between.
    if (deleted?.some((path) => isChangedBy(changed, path))) [first, txns, unrelated] = [zxid, txns + 1, 0];
    else if (++unrelated > UNRELATED_TXNS_MAX) break;
  }
  return { first, last, txns, changed };
}

/**
 * Finds out whether the session of a deletion has deleted other znodes of a scope just before or after it. They may
 * belong to a recursive delete that was stopped. Resolves with a path above both, or with undefined.
 */
export async function subtreeOfOtherDeletes(
  archive: Archive,
  zxid: Zxid,
  changed: Changed,
  scope: Scope,
): Promise<string | undefined> {
  const record = (await recordOf(archive, zxid))!;
  for (const direction of [-1, 1] as const)
    for await (const { deleted } of deletionsBeside(archive, record, direction)) {
      const other = deleted.find((path) => isInScope(scope, path) && !isChangedBy(changed, path));
      if (other !== undefined) return commonAncestor([other, ...changed.paths]);
    }
  return undefined;
}

/** Whether a txn deletes many znodes of a subtree, but not its root. */
function isUnfinishedBatch(deleted: readonly string[]): boolean {
  return deleted.length >= BATCH_DELETES_MIN && !deleted.includes(commonAncestor(deleted));
}

/**
 * Yields the deletes that a record's session has made below the same top-level znode, nearest first. They end at a
 * pause, at a marker, and at another kind of write among the deleted znodes.
 */
async function* deletionsBeside(
  archive: Archive,
  record: LogRecord,
  direction: 1 | -1,
): AsyncGenerator<{ readonly zxid: Zxid; readonly deleted: readonly string[] }> {
  let subtree = commonAncestor(pathsOf(txnOf(record).body).map((path) => parentOf(path)!));
  let count = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, direction, () => PAUSE_MS)) {
    if (markerOf(body) !== undefined || ++count > UNRELATED_TXNS_MAX) return;
    const deleted = deletedPaths(body);
    if (deleted === undefined && pathsOf(body).some((path) => isWithin(path, subtree))) return;
    const wider = commonAncestor([subtree, ...(deleted ?? [])]);
    if (!deleted?.length || wider === "/") continue;
    subtree = wider;
    yield { zxid, deleted };
  }
}
