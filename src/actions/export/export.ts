import { inParallelBySize } from "../../base/concurrency.ts";
import { type AclResult, type Client, type GetResult, KeeperError, type Stat } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { isCode } from "../../protocol/is-code.ts";
import { ZOOKEEPER_PATH } from "../../protocol/path.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";
import { inspect } from "../inspect.ts";
import type { ChildLister } from "../walk/list-children.ts";
import { absence, pacedWalk, type WidthLimit, withData } from "../walk/paced-walk.ts";
import { walk } from "../walk/walk.ts";
import type { WalkStep } from "../walk/walk-step.ts";
import { exportedZnode } from "../znode-values.ts";
import {
  type ExportedZnode,
  type Lifetime,
  relativePath,
  type SubtreeExport,
  sortedByPath,
} from "./export-format.ts";

/** How often a znode is read while its ACL keeps changing. */
const READS_MAX = 100;

/** The calls that an export needs. */
export interface ExportSource extends ChildLister {
  get(path: string): Promise<GetResult>;
  getAcl(path: string): Promise<AclResult>;
  /** For a source that is no server, and so cannot be asked with an inspection. */
  lifetimeOf?(path: string): Lifetime;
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
 * @param onZnode is called with each znode as it arrives, and may throw to stop the read
 */
export async function readSubtree(
  client: ExportSource,
  root: string,
  progress: ZnodeProgress,
  signal: AbortSignal,
  onZnode?: (znode: ExportedZnode, unreadBytes: number) => void,
  onEphemeral?: (path: string) => void,
): Promise<SubtreeExport> {
  const visited = await walk(client, root, { signal, includes: (path) => isExported(root, path) });
  for (const { path, isEphemeral } of visited.values()) if (isEphemeral) onEphemeral?.(path);
  const znodes: ExportedZnode[] = [];
  let done = 0;
  let unreadBytes = 0;
  for (const { dataLength, isEphemeral } of visited.values()) if (!isEphemeral) unreadBytes += dataLength;
  await inParallelBySize(
    visited.values(),
    ({ dataLength }) => dataLength,
    async ({ path, dataLength, isEphemeral }) => {
      signal.throwIfAborted();
      const read = await readZnode(client, root, path);
      if (!isEphemeral) unreadBytes -= dataLength;
      if (read !== undefined) {
        znodes.push(read.znode);
        onZnode?.(read.znode, unreadBytes);
      }
      progress(++done, visited.size);
    },
  );
  return { root, znodes: sortedByPath(znodes) };
}

/** A znode's data and ACL, as they were at one time. */
export interface ReadZnode {
  readonly znode: ExportedZnode;
  readonly stat: Stat;
}

/**
 * Reads what {@link readSubtree} reads, for a consumer that streams. Unreadable subtrees are counted, not an error.
 * @param onEphemeral called for each ephemeral znode that is left out
 */
export async function* readInSteps(
  client: Client,
  root: string,
  width: Partial<WidthLimit>,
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
    // These are read between the ACL and the data, so equal czxids show that all three are of one znode.
    const lifetimes = new Map([...kept.keys()].map((path) => [path, lifetimeOf(client, path)]));
    // If the connection breaks, the reads of the data report that.
    void Promise.allSettled(lifetimes.values());
    for await (const batch of withData(client, [...kept.values()], countLeaf)) {
      const found: ReadZnode[] = [];
      for (const { path, data, stat } of batch) {
        const walked = kept.get(path)!;
        const read = hasSameAcl(stat, walked.stat)
          ? {
              znode: {
                ...exportedZnode(relativePath(root, path), data, walked.acl, counterOf(stat)),
                ...(await lifetimes.get(path)),
              },
              stat,
            }
          : await readZnode(client, root, path).catch(absence);
        if (read === "NOAUTH") deniedLeaves++;
        else if (typeof read === "object") found.push(read);
      }
      yield { ...step, found, denied: step.denied + deniedLeaves };
    }
  }
}

async function readZnode(client: ExportSource, root: string, path: string): Promise<ReadZnode | undefined> {
  try {
    for (let attempt = 0; attempt < READS_MAX; attempt++) {
      const [{ data, stat }, lifetime, guarded] = await Promise.all([
        client.get(path),
        lifetimeOf(client, path),
        client.getAcl(path),
      ]);
      if (!isExported(root, path, stat)) return undefined;
      if (hasSameAcl(stat, guarded.stat))
        return {
          znode: {
            ...exportedZnode(relativePath(root, path), data, guarded.acl, counterOf(stat)),
            ...lifetime,
          },
          stat,
        };
    }
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw error;
  }
  const hint = "its ACL kept changing while it was read";
  const codeNumber = ErrorCode.BADVERSION;
  throw new KeeperError({ code: "BADVERSION", codeNumber, path, op: "getACL", zxid: ZXID_NONE, hint });
}

/** Apache's servers do not reveal it, so their containers and TTL znodes look persistent. */
async function lifetimeOf(source: ExportSource, path: string): Promise<Lifetime> {
  if (source.lifetimeOf !== undefined) return source.lifetimeOf(path);
  const { mode, ttlMs } = (await inspect(source, "znode", path)) ?? {};
  if (mode === "persistent-ttl") return { mode: "ttl", ttlMs };
  return mode === "container" ? { mode } : {};
}

/** Data and ACL take two requests. Data with the ACL of another time could be open to everybody in a copy. */
export function hasSameAcl(a: Stat, b: Stat): boolean {
  return a.czxid === b.czxid && a.aversion === b.aversion;
}
