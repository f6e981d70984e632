// A redaction hides the earlier values of one path from everybody. It is recorded as a znode, not as an entry of the
// log, so it reaches every member with the tree, and no purge, gap or snapshot transfer can separate it from the value.
import { ErrorCode } from "../../protocol/error-code.ts";
import { childOf, isBelowZookeeper, ROOT_PATH, validatePath } from "../../protocol/path.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import { Perms } from "../auth/perms.ts";
import type { PrepareContext } from "../operations/operation.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { NO_NODE } from "../tree/tree-types.ts";

/** The parent of all markers. */
export const REDACTIONS_PATH = "/zookeeper/redactions";
const PREFIX = `${REDACTIONS_PATH}/`;

/** The znode that records the redaction of `path`. Values that are older than its mzxid are hidden. */
export function markerOf(path: string): string {
  return PREFIX + path.replaceAll("%", "%25").replaceAll("/", "%2F");
}

/** Whether this is {@link REDACTIONS_PATH} or lies below it. Such a znode cannot be deleted. */
export function isRedactionPath(path: string): boolean {
  return isBelowZookeeper(path) && (path === REDACTIONS_PATH || path.startsWith(PREFIX));
}

/** The values of `path` that were written before this zxid are redacted. ZXID_NONE if there is no redaction. */
export function redactedBefore(tree: DataTree, path: string): Zxid {
  if (tree.lookup(REDACTIONS_PATH) === NO_NODE) return ZXID_NONE;
  const marker = tree.lookup(markerOf(path));
  return marker === NO_NODE ? ZXID_NONE : (tree.mzxid(marker) as Zxid);
}

/**
 * Checks a create or a setData for which {@link isRedactionPath} holds. A redaction is irreversible, so it needs ADMIN
 * on the root and on the redacted znode, or on the nearest ancestor of one that is gone.
 *
 * @param isPersistent false for a znode that would disappear by itself
 */
export function checkMarkerWrite(
  context: PrepareContext,
  marker: string,
  data: Uint8Array | null,
  isPersistent: boolean,
): ErrorCode {
  const isParent = marker === REDACTIONS_PATH;
  const target = isParent ? ROOT_PATH : targetOf(marker);
  const isWellFormed = isParent || (validatePath(target) === undefined && markerOf(target) === marker);
  if (!isWellFormed || !isPersistent || (data?.length ?? 0) > 0) return ErrorCode.BADARGUMENTS;
  return mayAdminister(context, ROOT_PATH) && mayAdminister(context, target)
    ? ErrorCode.OK
    : ErrorCode.NOAUTH;
}

function targetOf(marker: string): string {
  return marker.slice(PREFIX.length).replaceAll("%2F", "/").replaceAll("%25", "%");
}

function mayAdminister({ changes, accessControl, ids }: PrepareContext, path: string): boolean {
  // The walk goes down from the root, so that a long path of missing znodes costs only one lookup.
  let nearest = ROOT_PATH;
  for (const name of path === ROOT_PATH ? [] : path.slice(1).split("/")) {
    const next = childOf(nearest, name);
    if (!changes.exists(next)) break;
    nearest = next;
  }
  return accessControl.allows(changes.find(nearest)!.acl, Perms.ADMIN, ids);
}
