import { type ChangeSink, NO_NODE, type NodeRef } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

/** Fewer znodes are simply deleted one by one. */
export const BULK_DELETION_MIN = 256;

/**
 * Finds the znodes that are known by their path to a watch, a quota or a counter. All others can be deleted without
 * building their path, which takes several times as long as the deletion. Returns undefined if that gains nothing.
 *
 * @param count how many znodes will be deleted
 */
export function observedRows(
  store: ZnodeStore,
  sink: ChangeSink,
  otherPaths: readonly Iterable<string>[],
  count: number,
): ReadonlySet<NodeRef> | undefined {
  if (count < BULK_DELETION_MIN || sink.watched === undefined || sink.watched.pathCount > count)
    return undefined;
  const rows = new Set<NodeRef>();
  for (const paths of [sink.watched.paths(), ...otherPaths])
    for (const path of paths) rows.add(store.lookup(path));
  rows.delete(NO_NODE);
  return rows;
}
