// A recursive delete has no begin marker, because any client can make one. Its extent is inferred from its session's txns.

import { parentOf } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Archive } from "../replay/archive.ts";
import { recordOf } from "../replay/reach.ts";
import {
  commonAncestor,
  isChangedBy,
  isWithin,
  type LoggedOperation,
  PATHS_MAX,
  tooManyPaths,
} from "./logged-operation.ts";
import {
  deletedPaths,
  MARKED_PAUSE_MS,
  markerOf,
  PAUSE_MS,
  pathsOf,
  sessionTxns,
  stoppedRootOf,
  txnOf,
} from "./session-txns.ts";

/** Bounds the search behind a session that does nothing but delete, such as the consumer of a queue. */
const UNRELATED_TXNS_MAX = 10_000;

/** The marker with which a session has recorded that its deletion of `root` was stopped. */
interface Stop {
  readonly root: string;
  readonly zxid: Zxid;
}

/**
 * Clients delete a subtree leaves first, so this is the deletion of a znode, or the marker that says that it was
 * stopped, with the run of deletes below that znode before.
 */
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
  let stop: Stop | undefined;
  for await (const { zxid, body } of sessionTxns(archive, record, 1, () => PAUSE_MS)) {
    const stopped = stoppedRootOf(body);
    // A root that this run has deleted cannot be the one that the marker has found.
    if (stopped !== undefined && stopped !== root && isWithin(scope, stopped)) stop = { root: stopped, zxid };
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
      stop = undefined;
    }
  }
  if (stop !== undefined) return stoppedDelete(archive, record, stop);
  const changed = { paths: new Set(root === undefined ? paths : [root]), areSubtrees: true };
  let first = own.zxid;
  unrelated = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, -1, () => PAUSE_MS)) {
    if (pathsOf(body).length === 0) continue;
    const deleted = deletedPaths(body);
    if (deleted?.some((path) => changed.paths.has(path))) break;
    if (deleted === undefined && pathsOf(body).some((path) => isChangedBy(changed, path))) break;
    // A deletion that goes level by level and stops midway has deleted in other branches in between.
    if (deleted?.some((path) => isChangedBy(changed, path))) [first, txns, unrelated] = [zxid, txns + 1, 0];
    else if (++unrelated > UNRELATED_TXNS_MAX) break;
  }
  return { first, last, txns, changed };
}

/** The rest of the subtree still exists, and others may write to it, so the operation has only the deleted znodes. */
async function stoppedDelete(archive: Archive, record: LogRecord, stop: Stop): Promise<LoggedOperation> {
  const own = txnOf(record);
  const found = { first: own.zxid, last: own.zxid, txns: 1 };
  const paths = new Set(pathsOf(own.body));
  for (const direction of [-1, 1] as const) {
    let unrelated = 0;
    for await (const { zxid, body } of sessionTxns(archive, record, direction, () => PAUSE_MS)) {
      if (zxid >= stop.zxid) break;
      const within = pathsOf(body).filter((path) => isWithin(path, stop.root));
      if (within.length === 0) {
        if (++unrelated > UNRELATED_TXNS_MAX) break;
        continue;
      }
      if (deletedPaths(body) === undefined || within.includes(stop.root)) break;
      found[direction < 0 ? "first" : "last"] = zxid;
      found.txns++;
      if (paths.size <= PATHS_MAX) for (const path of within) paths.add(path);
    }
  }
  if (paths.size > PATHS_MAX) throw tooManyPaths(own.zxid, found);
  return { ...found, changed: { paths, areSubtrees: false, removed: paths } };
}

/**
 * Finds out whether the session of a deletion has deleted other znodes of a scope just before or after it. They may
 * belong to a recursive delete that has paused, or that was stopped without a marker. Resolves with a path above all of
 * them and the deletion, or with undefined.
 */
export async function subtreeOfOtherDeletes(
  archive: Archive,
  zxid: Zxid,
  { first, last, changed }: LoggedOperation,
  scope: Scope,
): Promise<string | undefined> {
  const record = (await recordOf(archive, zxid))!;
  let subtree: string | undefined;
  for (const direction of [-1, 1] as const)
    for await (const { zxid, deleted } of deletionsBeside(archive, record, direction)) {
      const isBeyond = zxid < first || zxid > last;
      // From here on the deletes are those of an earlier znode with the same path.
      if (isBeyond && direction < 0 && deleted.some((path) => changed!.paths.has(path))) break;
      const others = deleted.filter(
        (path) =>
          isInScope(scope, path) && (isBeyond ? !changed!.paths.has(path) : !isChangedBy(changed!, path)),
      );
      if (others.length > 0) subtree = commonAncestor([...others, ...(subtree ? [subtree] : changed!.paths)]);
    }
  return subtree;
}

/**
 * Yields the deletes that a record's session has made below the same top-level znode, nearest first. They end at a
 * long pause, at a marker, and at another kind of write among the deleted znodes.
 */
async function* deletionsBeside(
  archive: Archive,
  record: LogRecord,
  direction: 1 | -1,
): AsyncGenerator<{ readonly zxid: Zxid; readonly deleted: readonly string[] }> {
  const parents = pathsOf(txnOf(record).body).map((path) =>
    parentOf(path) === "/" ? path : parentOf(path)!,
  );
  let subtree = commonAncestor(parents);
  let count = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, direction, () => MARKED_PAUSE_MS)) {
    if (markerOf(body) !== undefined || ++count > UNRELATED_TXNS_MAX) return;
    const deleted = deletedPaths(body);
    if (deleted === undefined && pathsOf(body).some((path) => isWithin(path, subtree))) return;
    const wider = commonAncestor([subtree, ...(deleted ?? [])]);
    if (!deleted?.length || wider === "/") continue;
    subtree = wider;
    yield { zxid, deleted };
  }
}
