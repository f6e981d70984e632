import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import { Fifo } from "../../base/fifo.ts";
import type { WatchCallback } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { CONFIG_PATH, childOf, parentOf } from "../../protocol/path.ts";
import { RULES_PATH } from "../../protocol/rules.ts";
import { type ChildLister, listChildren } from "./list-children.ts";

/** The order of every walk: batches of paths, parents before their children. */
export class Traversal {
  readonly #root: string;
  readonly #families = new Fifo<{ readonly parent: string; readonly names: string[] }>();

  constructor(root: string) {
    this.#root = root;
  }

  /** Adds the children of a visited znode to the later batches. */
  descend(parent: string, names: readonly string[]): void {
    const listed = withoutRules(parent, names);
    if (listed.length > 0) this.#families.push({ parent, names: listed });
  }

  *batches(pathsMax: number = IN_FLIGHT_MAX): Iterable<readonly string[]> {
    for (let paths = [this.#root]; paths.length > 0; paths = this.#nextPaths(pathsMax)) yield paths;
  }

  /** Sibling groups take turns, so that one huge znode does not keep a search from the rest of the tree. */
  #nextPaths(pathsMax: number): string[] {
    const paths: string[] = [];
    while (paths.length < pathsMax) {
      const family = this.#families.shift();
      if (family === undefined) break;
      for (const name of family.names.splice(paths.length - pathsMax))
        paths.push(childOf(family.parent, name));
      if (family.names.length > 0) this.#families.push(family);
    }
    return paths;
  }
}

/** Apache members list the znode of the rules, whose children only administrators may read. */
function withoutRules(parent: string, names: readonly string[]): string[] {
  return parent === CONFIG_PATH ? names.filter((name) => childOf(parent, name) !== RULES_PATH) : [...names];
}

/** A znode visited by {@link walk}, with the sorted names of its children. */
export interface WalkEntry {
  readonly path: string;
  /** 0 for the root of the walk. */
  readonly depth: number;
  readonly children: readonly string[];
  /** The size of its data when it was listed, or 0 if it may not be read. */
  readonly dataLength: number;
  readonly isEphemeral?: true;
}

export interface WalkOptions {
  /** Do not go deeper than this many levels below the root. */
  readonly depthMax?: number;
  readonly signal?: AbortSignal;
  /** A znode that it rejects is not read, and neither is its subtree. */
  readonly includes?: (path: string) => boolean;
  /** Called for a znode that may not be read. Without this callback, the walk rejects with the error. */
  readonly onDenied?: (path: string) => void;
  /** Returns the callback for a child watch, which is then set on every znode. */
  readonly watch?: (path: string) => WatchCallback;
}

/**
 * Lists a subtree with concurrent requests and resolves with a map keyed by path, level by level. The root must
 * exist. Other znodes that are deleted during the walk are skipped.
 */
export async function walk(
  client: ChildLister,
  root: string,
  options: WalkOptions = {},
): Promise<Map<string, WalkEntry>> {
  const visited = new Map<string, WalkEntry>();
  const traversal = new Traversal(root);
  const visit = async (path: string): Promise<void> => {
    options.signal?.throwIfAborted();
    if (options.includes?.(path) === false) return;
    const depth = path === root ? 0 : visited.get(parentOf(path)!)!.depth + 1;
    const listing = await listingOf(client, path, depth === 0, options);
    if (listing === undefined) return;
    visited.set(path, { path, depth, ...listing });
    if (depth < (options.depthMax ?? Number.POSITIVE_INFINITY)) traversal.descend(path, listing.children);
  };
  for (const paths of traversal.batches()) await inParallel(paths, visit, IN_FLIGHT_MAX);
  return new Map([...visited].sort(([a, x], [b, y]) => x.depth - y.depth || byCodeUnit(a, b)));
}

async function listingOf(
  client: ChildLister,
  path: string,
  isRoot: boolean,
  { watch, onDenied }: WalkOptions,
): Promise<Pick<WalkEntry, "children" | "dataLength" | "isEphemeral"> | undefined> {
  try {
    const { children, stat } = await listChildren(client, path, watch?.(path));
    return {
      children: withoutRules(path, children).sort(byCodeUnit),
      dataLength: stat.dataLength,
      ...(!stat.ephemeralOwner.isZero() && { isEphemeral: true }),
    };
  } catch (error) {
    if (isRoot) throw error;
    if (isCode(error, "NONODE")) return undefined;
    if (!isCode(error, "NOAUTH") || onDenied === undefined) throw error;
    onDenied(path);
    return { children: [], dataLength: 0 };
  }
}

/** The paths of a walk in the order of `ls -R`: a znode's children all together, then the subtree of each. */
export function levelOrder(visited: ReadonlyMap<string, WalkEntry>, root: string): string[] {
  const out = [root];
  for (const { paths } of listings(visited, root)) for (const path of paths) out.push(path);
  return out;
}

/** The znodes of a walk in the order in which `ls -R` lists them, each with the paths of its children. */
export function* listings(
  visited: ReadonlyMap<string, WalkEntry>,
  root: string,
): Iterable<{ readonly path: string; readonly paths: readonly string[] }> {
  // Use an explicit stack, because recursion could overflow on a deep tree.
  const waiting = [root];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const parent = path;
    const paths = (visited.get(parent)?.children ?? []).map((name) => childOf(parent, name));
    const present = paths.filter((child) => visited.has(child));
    yield { path, paths: present };
    for (const child of present.toReversed()) waiting.push(child);
  }
}

/** Compares strings by UTF-16 code unit, as Java does. */
export function byCodeUnit(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
