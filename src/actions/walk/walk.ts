import { batches } from "../../base/batches.ts";
import { IN_FLIGHT_MAX } from "../../base/concurrency.ts";
import { Fifo } from "../../base/fifo.ts";
import type { WatchCallback } from "../../client/index.ts";
import { LIST_MANY } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { CONFIG_PATH, childOf, parentOf } from "../../protocol/path.ts";
import { RULES_PATH } from "../../protocol/rules.ts";
import { type ChildLister, listChildren } from "./list-children.ts";

const STEP = { count: IN_FLIGHT_MAX, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };
/** On Apache each of these is a request, so this stays well below `pendingCallsMax`. */
const BULK_PATHS_MAX = 2 * IN_FLIGHT_MAX;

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
  /** The size of its data when it was listed, or 0 if it may not be read or the walk has not asked for sizes. */
  readonly dataLength: number;
}

export interface WalkOptions {
  /** Do not go deeper than this many levels below the root. */
  readonly depthMax?: number;
  readonly signal?: AbortSignal;
  /** A znode that it rejects is not read, and neither is its subtree. */
  readonly includes?: (path: string) => boolean;
  /** Called for a znode that may not be read. Without this callback, the walk rejects with the error. */
  readonly onDenied?: (path: string) => void;
  /** Sizes take a request for each znode, and so do watches. Names alone are read in bulk. */
  readonly readsSizes?: boolean;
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
  const { signal, includes, onDenied, depthMax = Number.POSITIVE_INFINITY } = options;
  const visit = async (paths: readonly string[]): Promise<void> => {
    signal?.throwIfAborted();
    for (const [at, listing] of (await listingsOf(client, paths, options)).entries()) {
      const path = paths[at]!;
      const depth = path === root ? 0 : visited.get(parentOf(path)!)!.depth + 1;
      if (listing instanceof Error) {
        if (depth > 0 && isCode(listing, "NONODE")) continue;
        if (depth === 0 || !isCode(listing, "NOAUTH") || onDenied === undefined) throw listing;
        onDenied(path);
      }
      const { children: names = [], stat } = listing instanceof Error ? {} : listing;
      const children = withoutRules(path, names).sort(byCodeUnit);
      visited.set(path, { path, depth, children, dataLength: stat?.dataLength ?? 0 });
      if (depth < depthMax) traversal.descend(path, children);
    }
  };
  const isBulk = usesBulk(client, options);
  for (const paths of traversal.batches(isBulk ? BULK_PATHS_MAX : IN_FLIGHT_MAX))
    await Promise.all([...batches(includes ? paths.filter(includes) : paths, STEP)].map(visit));
  return new Map([...visited].sort(([a, x], [b, y]) => x.depth - y.depth || byCodeUnit(a, b)));
}

function usesBulk(client: ChildLister, { watch, readsSizes }: WalkOptions): boolean {
  return client[LIST_MANY] !== undefined && watch === undefined && !readsSizes;
}

type Listing = { readonly children: readonly string[]; readonly stat?: { readonly dataLength: number } };

async function listingsOf(
  client: ChildLister,
  paths: readonly string[],
  options: WalkOptions,
): Promise<(Listing | Error)[]> {
  if (usesBulk(client, options))
    return (await client[LIST_MANY]!(paths)).map((list) => (list.isOk ? list : list.error));
  return Promise.all(
    paths.map((path) => listChildren(client, path, options.watch?.(path)).catch((error: Error) => error)),
  );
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
