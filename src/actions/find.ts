import { matchesGlob } from "../base/glob.ts";
import { wallMs } from "../base/real-time.ts";
import type { Client } from "../client/index.ts";
import type { Denied, ScannedChild, ScannedStat, ZnodeKind } from "../protocol/children-scan.ts";
import { childOf } from "../protocol/path.ts";
import { ActionError } from "./action-error.ts";
import type { ActionOptions } from "./operation.ts";
import { TreeScan } from "./walk/tree-scan.ts";

/** A znode matches if it meets all criteria that are given. */
export interface FindCriteria {
  /** A glob for the whole name. */
  readonly name?: string | undefined;
  /** Both the data and the last change of children must be known to be older. */
  readonly olderThanMs?: number | undefined;
  readonly newerThanMs?: number | undefined;
  readonly largerThanBytes?: number | undefined;
  readonly smallerThanBytes?: number | undefined;
  readonly kinds?: readonly ZnodeKind[] | undefined;
  /** A session, in hexadecimal with `0x`. */
  readonly owner?: string | undefined;
  /** Neither data nor children. */
  readonly isEmpty?: boolean | undefined;
  readonly isLeaf?: boolean | undefined;
  readonly levels?: number | undefined;
}

/** A znode as it was when it matched. */
export interface FoundZnode extends ScannedStat {
  readonly path: string;
  readonly bytes: number;
  readonly children: number;
}

export interface FindOptions extends ActionOptions {
  onFound(znodes: readonly FoundZnode[]): void;
}

/**
 * Reports the znodes below `root` that match, and resolves with what it could not read.
 * @throws KeeperError if `root` is missing or may not be read
 * @throws ActionError if the server does not reveal the wanted kinds
 */
export async function findZnodes(
  client: Client,
  root: string,
  criteria: FindCriteria,
  options: FindOptions,
): Promise<Denied> {
  await client.get(root);
  const nowMs = wallMs();
  const { olderThanMs, kinds = [] } = criteria;
  const cutoffMs = olderThanMs === undefined ? Number.POSITIVE_INFINITY : nowMs - olderThanMs;
  // A change of children has a zxid but no time. It is old only if an old txn follows it and no recent one precedes it.
  let lastOldZxid = 0;
  let firstRecentZxid = Number.POSITIVE_INFINITY;
  const undecided: FoundZnode[][] = [];
  const scan = new TreeScan(client, 0, options);
  for await (const { parent, page } of scan.steps(root, criteria.levels)) {
    if (!scan.hasScans && (kinds.includes("container") || kinds.includes("ttl")))
      throw new ActionError(
        "This server reports containers and TTL znodes as persistent. Select that kind instead.",
      );
    const found: FoundZnode[] = [];
    for (const entry of page.entries) {
      const { ctime, czxid, mtime, mzxid } = entry.stat!;
      if (ctime <= cutoffMs) lastOldZxid = Math.max(lastOldZxid, mtime <= cutoffMs ? mzxid : czxid);
      if (mtime > cutoffMs) firstRecentZxid = Math.min(firstRecentZxid, ctime > cutoffMs ? czxid : mzxid);
      else if (matches(entry, criteria, nowMs))
        found.push({
          path: childOf(parent, entry.name),
          bytes: entry.bytes,
          children: entry.children,
          ...entry.stat!,
        });
    }
    if (olderThanMs === undefined) options.onFound(found);
    else if (found.length > 0) undecided.push(found);
  }
  for (const found of undecided)
    options.onFound(found.filter(({ pzxid }) => pzxid <= lastOldZxid && pzxid < firstRecentZxid));
  return scan.denied;
}

function matches(
  { name, bytes, children, stat }: ScannedChild,
  wanted: FindCriteria,
  nowMs: number,
): boolean {
  const { kind, owner, mtime } = stat!;
  return (
    (!wanted.isEmpty || bytes + children === 0) &&
    (!wanted.isLeaf || children === 0) &&
    bytes > (wanted.largerThanBytes ?? -1) &&
    bytes < (wanted.smallerThanBytes ?? Number.POSITIVE_INFINITY) &&
    nowMs - mtime < (wanted.newerThanMs ?? Number.POSITIVE_INFINITY) &&
    (wanted.kinds?.includes(kind) ?? true) &&
    (wanted.owner === undefined || (owner !== undefined && BigInt(owner) === BigInt(wanted.owner))) &&
    (wanted.name === undefined || matchesGlob(wanted.name, name))
  );
}
