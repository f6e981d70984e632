import { inParallel } from "../base/concurrency.ts";
import type { AclResult, GetResult, Stat } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { ZOOKEEPER_PATH } from "../protocol/path.ts";
import { type ExportedZnode, relativePath, type SubtreeExport, sortedByPath } from "./export-format.ts";
import type { ChildLister } from "./list-children.ts";
import { walk } from "./walk.ts";
import { exportedZnode } from "./znode-values.ts";

/** The calls that an export needs. */
export interface ExportSource extends ChildLister {
  get(path: string): Promise<GetResult>;
  getAcl(path: string): Promise<AclResult>;
}

/** Whether the path is /zookeeper or lies below it. */
export function isServerPath(path: string): boolean {
  return `${path}/`.startsWith(`${ZOOKEEPER_PATH}/`);
}

/** Whether a znode belongs in an export of `root`. Without its Stat, only the path is judged. */
export function isExported(root: string, path: string, stat?: Stat): boolean {
  return !(root === "/" && isServerPath(path)) && (stat?.ephemeralOwner.isZero() ?? true);
}

/** Called after each znode has been processed. */
export type ZnodeProgress = (done: number, total: number) => void;

/**
 * Reads a subtree for an export. It skips ephemeral znodes, which belong to their sessions, and znodes deleted during
 * the read. An export of `/` also skips `/zookeeper`, which belongs to the servers. It fails if a znode or its ACL may
 * not be read.
 */
export async function readSubtree(
  client: ExportSource,
  root: string,
  progress: ZnodeProgress,
  signal: AbortSignal,
): Promise<SubtreeExport> {
  const met = await walk(client, root, { signal });
  const paths = [...met.keys()].filter((path) => isExported(root, path));
  const znodes: ExportedZnode[] = [];
  let done = 0;
  await inParallel(paths, async (path) => {
    signal.throwIfAborted();
    const znode = await readZnode(client, root, path);
    if (znode !== undefined) znodes.push(znode);
    progress(++done, paths.length);
  });
  return { root, znodes: sortedByPath(znodes) };
}

async function readZnode(
  client: ExportSource,
  root: string,
  path: string,
): Promise<ExportedZnode | undefined> {
  try {
    const [{ data, stat }, { acl }] = await Promise.all([client.get(path), client.getAcl(path)]);
    return isExported(root, path, stat) ? exportedZnode(relativePath(root, path), data, acl) : undefined;
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw error;
  }
}
