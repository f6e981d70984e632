// A redaction hides the earlier values of one path from everybody. It is recorded as a znode, not as an entry of the
// log, so it reaches every member with the tree, and no purge, gap or snapshot transfer can separate it from the value.
import { isBelowZookeeper } from "../../protocol/path.ts";
import { ZXID_NONE, type Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { NO_NODE } from "../tree/tree-types.ts";

/** The parent of all markers. */
export const REDACTIONS_PATH = "/zookeeper/redactions";
const PREFIX = `${REDACTIONS_PATH}/`;

/** The znode that records the redaction of `path`. Values that are older than its mzxid are hidden. */
export function markerOf(path: string): string {
  return PREFIX + path.replaceAll("%", "%25").replaceAll("/", "%2F");
}

/** The inverse of {@link markerOf}. */
export function targetOf(marker: string): string {
  return marker.slice(PREFIX.length).replaceAll("%2F", "/").replaceAll("%25", "%");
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
