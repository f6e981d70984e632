import type { Client } from "../client/index.ts";
import { addSize, keepLargest, type Size, SUMMED_ZNODES_MAX } from "../protocol/children-scan.ts";
import { childOf } from "../protocol/path.ts";
import type { ActionOptions } from "./operation.ts";
import type { UsageReport, UsageRow } from "./usage-report.ts";
import { TreeScan } from "./walk/tree-scan.ts";

/** Without `levels`, a subtree with this share of all znodes or bytes is broken down, to at most this depth. */
const EXPANDED_SHARE = 0.1;
const DEPTH_MAX = 64;
/** Below the first level, children with a smaller share appear only as a few examples. */
const LISTED_SHARE = 0.01;
const EXAMPLES = 3;
const WIDE_CHILDREN_MIN = 1000;

export interface UsageOptions extends ActionOptions {
  /** Breaks down every listed subtree to this depth. By default the large ones are broken down. */
  readonly levels?: number | undefined;
  /** The most children that are listed for one znode. */
  readonly top?: number | undefined;
}

interface Subtree extends Size {
  readonly path: string;
  readonly children: number;
  /** Its largest children, and the size of all. Small subtrees are read again if they need one, to save memory. */
  breakdown?: { readonly largest: Subtree[]; readonly total: Size } | undefined;
}

/**
 * Counts the znodes and bytes of a subtree and of its largest parts. Concurrent writes may or may not be included.
 * @throws KeeperError if `path` is missing or may not be read
 */
export async function measureUsage(
  client: Client,
  path: string,
  options: UsageOptions,
): Promise<UsageReport> {
  const { levels, top = 20, signal } = options;
  const { stat } = await client.get(path);
  const root: Subtree = { path, znodes: 1, bytes: stat.dataLength, children: stat.numChildren };
  const scan = new TreeScan(client, top, options);
  const widest = await addDescendants(scan, root, top);
  const shareOf = ({ znodes, bytes }: Size): number =>
    Math.max(znodes / root.znodes, bytes / (root.bytes || 1));
  const again = new TreeScan(client, top, { signal });
  const subtrees: UsageRow[] = [];
  const stack = [{ ...root, depth: 0 }];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { breakdown: _, ...row } = next;
    const isLarge = levels !== undefined || shareOf(row) >= EXPANDED_SHARE;
    if (row.children === 0 || !isLarge || row.depth >= (levels ?? DEPTH_MAX)) {
      subtrees.push(row);
      continue;
    }
    if (next.breakdown === undefined) await addDescendants(again, next, top);
    const { largest, total: others } = next.breakdown!;
    const listsAll = row.depth === 0 || (levels ?? options.top) !== undefined;
    const listed = largest.filter((child, at) => listsAll || at < EXAMPLES || shareOf(child) >= LISTED_SHARE);
    for (const child of listed.toReversed()) {
      addSize(others, { znodes: -child.znodes, bytes: -child.bytes });
      stack.push({ ...child, depth: row.depth + 1 });
    }
    subtrees.push(others.znodes > 0 ? { ...row, others } : row);
  }
  return {
    subtrees,
    widest:
      widest.children < WIDE_CHILDREN_MIN ? undefined : { path: widest.path, children: widest.children },
    unreadable: scan.denied,
  };
}

/** A subtree that still awaits its last page, or the totals of some children. */
interface Pending {
  readonly subtree: Subtree;
  readonly parent: Pending | undefined;
  awaited: number;
}

/** Adds the descendants to the size of `root`, and sets its breakdown. Returns the znode with the most children. */
async function addDescendants(scan: TreeScan, root: Subtree, top: number): Promise<Subtree> {
  const pending = new Map<string, Pending>();
  let widest = root;
  const begin = (subtree: Subtree, parent?: Pending): void => {
    subtree.breakdown = { largest: [], total: { znodes: 0, bytes: 0 } };
    pending.set(subtree.path, { subtree, parent, awaited: 1 });
    if (parent !== undefined) parent.awaited++;
    if (subtree.children > widest.children) widest = subtree;
  };
  const complete = (child: Subtree, { subtree: { breakdown } }: Pending): void => {
    if (child.znodes <= SUMMED_ZNODES_MAX) child.breakdown = undefined;
    addSize(breakdown!.total, child);
    keepLargest(breakdown!.largest, child, top);
  };
  begin(root);
  for await (const { parent, page, isLast } of scan.steps(root.path)) {
    const owner = pending.get(parent);
    // A znode that is deleted and created again during the scan can be read twice.
    if (owner === undefined) continue;
    addSize(owner.subtree.breakdown!.total, page.rest);
    for (const { name, znodes, bytes, children, isPartial } of page.entries) {
      const child = { path: childOf(parent, name), znodes, bytes, children };
      if (!isPartial) complete(child, owner);
      else if (!pending.has(child.path)) begin(child, owner);
    }
    if (!isLast) continue;
    pending.delete(parent);
    for (
      let done: Pending | undefined = owner;
      done !== undefined && --done.awaited === 0;
      done = done.parent
    ) {
      addSize(done.subtree, done.subtree.breakdown!.total);
      if (done.parent !== undefined) complete(done.subtree, done.parent);
    }
  }
  return widest;
}
