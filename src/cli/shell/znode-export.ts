import { KeeperError } from "../../client/errors.ts";
import {
  type ExportedZnode,
  relativePath,
  type SubtreeExport,
  sortedByPath,
} from "../../subtree/export-format.ts";
import { exportedZnode } from "../../subtree/znode-values.ts";
import type { ShellClient } from "./session/shell-client.ts";
import { inParallel, walk } from "./walk.ts";

/** Called after each znode has been processed. */
export type Progress = (done: number, total: number) => void;

/**
 * Reads a subtree for an export. It skips ephemeral znodes, which belong to their sessions, and znodes deleted during
 * the read. An export of `/` also skips `/zookeeper`, which belongs to the servers. It fails if a znode or its ACL may
 * not be read.
 */
export async function readSubtree(
  client: ShellClient,
  root: string,
  progress: Progress,
  signal: AbortSignal,
): Promise<SubtreeExport> {
  const met = await walk(client, root, { signal });
  const paths = [...met.keys()].filter((path) => root !== "/" || !/^\/zookeeper(\/|$)/.test(path));
  const znodes: ExportedZnode[] = [];
  let done = 0;
  await inParallel(paths, async (path) => {
    signal.throwIfAborted();
    const znode = await readZnode(client, path, relativePath(root, path));
    if (znode !== undefined) znodes.push(znode);
    progress(++done, paths.length);
  });
  return { root, znodes: sortedByPath(znodes) };
}

async function readZnode(
  client: ShellClient,
  path: string,
  name: string,
): Promise<ExportedZnode | undefined> {
  try {
    const [{ data, stat }, { acl }] = await Promise.all([client.get(path), client.getAcl(path)]);
    return stat.ephemeralOwner.isZero() ? exportedZnode(name, data, acl) : undefined;
  } catch (error) {
    if (error instanceof KeeperError && error.code === "NONODE") return undefined;
    throw error;
  }
}
