import { setMaxListeners } from "node:events";
import type { Client } from "../client/index.ts";
import { DELETE_ALL_IF_SAME } from "../protocol/children-scan.ts";
import { CONFIG_PATH, isSystemPath } from "../protocol/path.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { ActionError } from "./action-error.ts";
import { isWithin, serverPathOf } from "./inspect.ts";
import { type ActionOptions, trackWrites } from "./operation.ts";
import { checkRules } from "./permissions.ts";
import { absence, pacedWalk } from "./walk/paced-walk.ts";

export interface DeleteOptions extends ActionOptions {
  /** Only checks and counts. */
  readonly dryRun?: boolean | undefined;
  /** Also deletes leaves that the caller may not read. */
  readonly includesUnreadable?: boolean;
  /** The most znodes that one txn deletes. */
  readonly batchSize?: number | undefined;
  /** Identifies the root that was read. The deletion stops with BADVERSION once another client has replaced it. */
  readonly czxid?: Zxid;
}

/** @throws {@link ActionError} for the root, and for the znodes that the servers depend on */
export function checkDeletable(client: Client, path: string): void {
  const onServer = serverPathOf(client, path);
  if (path === "/" || isSystemPath(onServer) || isWithin(onServer, CONFIG_PATH))
    throw new ActionError(`${path} cannot be deleted, because it belongs to the servers.`, "BADARGUMENTS");
}

/**
 * Deletes a znode and everything below it, and resolves with their number. The last write deletes the root, which
 * the server accepts only if nothing is left below it.
 * @throws ActionError or KeeperError if one of them may not be read or deleted. Nothing has been deleted then.
 * @throws IncompleteError
 */
export async function deleteSubtree(client: Client, path: string, options: DeleteOptions): Promise<number> {
  const { signal, dryRun = false, batchSize, onProgress, czxid } = options;
  // Each concurrent request listens to the signal, and Node would warn of a leak at the eleventh.
  setMaxListeners(0, signal);
  checkDeletable(client, path);
  await checkRules(client, "delete", path, () => pathsIn(client, path, signal));
  const remove = (report: (done: number, total: number) => void): Promise<void> => {
    const settings = {
      signal,
      dryRun,
      batchSize,
      requireReadable: !options.includesUnreadable,
      onProgress: report,
    };
    if (czxid === undefined) return client.deleteAll(path, settings);
    return client[DELETE_ALL_IF_SAME](path, settings, czxid);
  };
  const writes = { path, verb: "deleted", onProgress, isRecursiveDelete: true };
  if (!dryRun) return (await trackWrites(client, writes, remove)).done;
  let size = 0;
  await remove((done, total) => {
    size = total;
    onProgress?.(done, total);
  });
  return size;
}

async function pathsIn(client: Client, root: string, signal: AbortSignal): Promise<string[]> {
  const paths: string[] = [];
  try {
    for await (const { found } of pacedWalk(client, root)) {
      signal.throwIfAborted();
      for (const { path } of found) paths.push(path);
    }
  } catch (error) {
    // The deletion decides what a missing or unreadable root means.
    absence(error);
  }
  return paths;
}
