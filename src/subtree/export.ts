import { inParallel } from "../base/concurrency.ts";
import type { AclResult, Client, GetResult, Stat } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { ZOOKEEPER_PATH } from "../protocol/path.ts";
import { type ExportedZnode, relativePath, type SubtreeExport, sortedByPath } from "./export-format.ts";
import type { ChildLister } from "./list-children.ts";
import { pacedWalk, type WidthLimit, withData } from "./paced-walk.ts";
import { walk } from "./walk.ts";
import type { WalkStep } from "./walk-step.ts";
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

/** A znode that {@link readInSteps} has read. */
export interface ReadZnode {
  readonly znode: ExportedZnode;
  /** Its `version` belongs to the data that was read, and its `czxid` and `aversion` to the ACL. */
  readonly stat: Stat;
}

/**
 * Reads what {@link readSubtree} reads, for a consumer that streams. Unreadable subtrees are counted, not an error.
 * @param onEphemeral called for each ephemeral znode that is left out
 */
export async function* readInSteps(
  client: Client,
  root: string,
  width: WidthLimit,
  onEphemeral?: (path: string) => void,
): AsyncIterable<WalkStep<ReadZnode>> {
  let deniedLeaves = 0;
  for await (const step of pacedWalk(client, root, width)) {
    for (const { path, stat } of step.found) if (!stat.ephemeralOwner.isZero()) onEphemeral?.(path);
    const kept = new Map(
      step.found.filter(({ path, stat }) => isExported(root, path, stat)).map((each) => [each.path, each]),
    );
    // The admin permission shows a znode's ACL but not its data. The walk only notices that if there are children.
    const countLeaf = (path: string): void => {
      if (kept.get(path)!.stat.numChildren === 0) deniedLeaves++;
    };
    if (kept.size === 0) yield { ...step, found: [], denied: step.denied + deniedLeaves };
    for await (const batch of withData(client, [...kept.values()], countLeaf)) {
      const found = batch.map(({ path, data, stat: { version } }) => {
        const { acl, stat } = kept.get(path)!;
        return { znode: exportedZnode(relativePath(root, path), data, acl), stat: { ...stat, version } };
      });
      yield { ...step, found, denied: step.denied + deniedLeaves };
    }
  }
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
