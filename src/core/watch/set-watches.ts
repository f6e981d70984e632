import type { Zxid } from "../../protocol/zxid.ts";
import type { ConnectionId } from "../connection-id.ts";
import type { DataTree } from "../tree/data-tree.ts";
import type { WatchManager } from "./watch-manager.ts";
import { WatchEventCode } from "./watch-types.ts";

/** The path lists of a setWatches or setWatches2 request. For setWatches, the persistent lists are empty. */
export interface WatchPaths {
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly child: readonly string[];
  readonly persistent: readonly string[];
  readonly persistentRecursive: readonly string[];
}

/**
 * Restores the watches that a client had before it reconnected (client-protocol 5.8). If a znode changed after
 * `relativeZxid`, the last zxid the client saw, its watch fires immediately through `emit` instead. These events come
 * in the order data, exist, child. They carry zxid -1, and `emit` must check READ. Persistent watches never fire here.
 * It yields each path after handling it.
 *
 * @param hiddenSince the txn since which the events of a path have been kept from the client, if any
 */
export function* restoreWatches(
  tree: DataTree,
  watches: WatchManager,
  connection: ConnectionId,
  relativeZxid: Zxid,
  paths: WatchPaths,
  emit: (type: WatchEventCode, path: string) => void,
  hiddenSince?: (path: string) => Zxid | undefined,
): Generator<string, void> {
  const isUnseen = (zxid: number, path: string): boolean =>
    zxid > relativeZxid || zxid > (hiddenSince?.(path) ?? relativeZxid);
  for (const path of paths.data) {
    const node = tree.lookup(path);
    if (node < 0) emit(WatchEventCode.NodeDeleted, path);
    else if (isUnseen(tree.mzxid(node), path)) emit(WatchEventCode.NodeDataChanged, path);
    else watches.addDataWatch(connection, path);
    yield path;
  }
  for (const path of paths.exist) {
    if (tree.lookup(path) >= 0) emit(WatchEventCode.NodeCreated, path);
    else watches.addDataWatch(connection, path);
    yield path;
  }
  for (const path of paths.child) {
    const node = tree.lookup(path);
    if (node < 0) emit(WatchEventCode.NodeDeleted, path);
    else if (isUnseen(tree.pzxid(node), path)) emit(WatchEventCode.NodeChildrenChanged, path);
    else watches.addChildWatch(connection, path);
    yield path;
  }
  for (const path of paths.persistent) {
    watches.addPersistent(connection, path);
    yield path;
  }
  for (const path of paths.persistentRecursive) {
    watches.addRecursive(connection, path);
    yield path;
  }
}
