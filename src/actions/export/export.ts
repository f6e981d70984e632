import { forEachInParallel } from "../../base/concurrency.ts";
import { nextTurn } from "../../base/pacing.ts";
import { type Client, type GetResult, KeeperError, type Stat } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { isCode } from "../../protocol/is-code.ts";
import { ZOOKEEPER_PATH } from "../../protocol/path.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";
import type { ChildLister } from "../walk/list-children.ts";
import { absence, dataBatches, pacedWalkWith, type WidthLimit } from "../walk/paced-walk.ts";
import { walk } from "../walk/walk.ts";
import type { WalkStep } from "../walk/walk-step.ts";
import { aclToEntries, exportedZnode } from "../znode-values.ts";
import { AclReader, type AclSource, type Described } from "./acl-reader.ts";
import {
  type ExportedZnode,
  type Lifetime,
  relativePath,
  type SubtreeExport,
  sortedByPath,
} from "./export-format.ts";
import { lifetimeOf } from "./lifetimes.ts";

/** How often a znode is read while its ACL keeps changing. */
const READS_MAX = 100;

/** How many groups of values are read at a time. */
export const DATA_READS_MAX = 8;

/** The calls that an export needs. */
export interface ExportSource extends ChildLister, AclSource {}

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
  const acls = new AclReader(client, root);
  const visited = await walk(client, root, { signal, includes: (path) => isExported(root, path) });
  const found: Described[] = [];
  for (const read of await acls.read([...visited.keys()], signal)) {
    if (read instanceof Error) throw read;
    if (read?.isEphemeral) onEphemeral?.(read.path);
    else if (read !== undefined) found.push(read);
  }
  const znodes: ExportedZnode[] = [];
  let done = visited.size - found.length;
  let unreadBytes = found.reduce((sum, { stat }) => sum + stat.dataLength, 0);
  const readValues = async (batch: readonly Described[]): Promise<void> => {
    signal.throwIfAborted();
    for (const [at, read] of (await readZnodes(client, root, batch, acls)).entries()) {
      if (read instanceof Error) throw read;
      unreadBytes -= batch[at]!.stat.dataLength;
      if (read !== undefined) {
        znodes.push(read.znode);
        onZnode?.(read.znode, unreadBytes);
      }
      progress(++done, visited.size);
    }
  };
  await forEachInParallel(dataBatches(found), readValues, DATA_READS_MAX);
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
  // The admin permission shows a znode's ACL but not its data. The walk only notices that if there are children.
  const denied = new Set<string>();
  const onDenied = (path: string): void => void denied.add(path);
  const acls = new AclReader(client, root);
  const visit = async (paths: readonly string[]) =>
    (await acls.read(paths)).map((read) => (read instanceof Error ? "NOAUTH" : (read ?? "NONODE")));
  for await (const step of pacedWalkWith<Described>(client, root, visit, { ...width, onDenied })) {
    for (const { path, isEphemeral } of step.found) if (isEphemeral) onEphemeral?.(path);
    const kept = step.found.filter(({ path, isEphemeral }) => !isEphemeral && isExported(root, path));
    if (kept.length === 0) yield { ...step, found: [], denied: denied.size };
    for (const batch of dataBatches(kept)) {
      const found: ReadZnode[] = [];
      for (const [at, read] of (await readZnodes(client, root, batch, acls)).entries()) {
        if (read instanceof Error) onDenied(batch[at]!.path);
        else if (read !== undefined) found.push(read);
      }
      yield { ...step, found, denied: denied.size };
      await nextTurn();
    }
  }
}

/** Adds their data to znodes whose ACLs have been read. A result is undefined if the znode is gone, or its denial. */
async function readZnodes(
  client: ExportSource,
  root: string,
  znodes: readonly Described[],
  acls: AclReader,
): Promise<(ReadZnode | Error | undefined)[]> {
  const [lifetimes, values] = await acls.readValues(znodes);
  const results: (Promise<ReadZnode | Error | undefined> | ReadZnode | Error | undefined)[] = [];
  for (const [at, { path, acl, stat: earlier }] of znodes.entries()) {
    const value = values[at]!;
    if (!value.isOk) results.push(absence(value.error) === "NOAUTH" ? value.error : undefined);
    else if (!hasSameAcl(value.stat, earlier)) results.push(readZnode(client, root, path).catch(denial));
    else results.push(readOf(root, path, value, acl, lifetimes[at]!));
  }
  return Promise.all(results);
}

function denial(error: unknown): Error {
  if (isCode(error, "NOAUTH")) return error as Error;
  throw error;
}

function readOf(
  root: string,
  path: string,
  { data, stat }: GetResult,
  acl: readonly string[],
  lifetime: Lifetime,
): ReadZnode {
  return {
    znode: Object.assign(exportedZnode(relativePath(root, path), data, acl, counterOf(stat)), lifetime),
    stat,
  };
}

/** Reads a znode alone, which works while it changes. */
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
        return readOf(root, path, { data, stat }, aclToEntries(guarded.acl), lifetime);
    }
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw error;
  }
  const hint = "its ACL kept changing while it was read";
  const codeNumber = ErrorCode.BADVERSION;
  throw new KeeperError({ code: "BADVERSION", codeNumber, path, op: "getACL", zxid: ZXID_NONE, hint });
}

/** Data and ACL take two requests. Data with the ACL of another time could be open to everybody in a copy. */
export function hasSameAcl(a: Stat, b: Pick<Described["stat"], "czxid" | "aversion">): boolean {
  return a.czxid === b.czxid && a.aversion === b.aversion;
}
