import { markedCounter } from "../../protocol/counter-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { isInScope, type Scope } from "../history-types.ts";

/** The most paths of an operation that a query holds. */
export const PATHS_MAX = 250_000;

/** The txns that one call of a client has made. */
export interface LoggedOperation {
  readonly first: Zxid;
  readonly last: Zxid;
  /** How many of its txns change znodes. */
  readonly txns: number;
  /** Undefined if its txn does not list its paths. */
  readonly changed: Changed | undefined;
  /** Whether it is a deletion whose extent has been inferred, because no marker records its beginning. */
  readonly isInferred?: boolean;
}

/** The znodes that an operation has changed. */
export interface Changed {
  readonly paths: ReadonlySet<string>;
  /** Whether each path stands for its whole subtree. */
  readonly areSubtrees: boolean;
  /** True if it has only set their data. */
  readonly isDataOnly?: boolean;
  /** Those that it has deleted, and has not created too. It is absent for whole subtrees. */
  readonly removed?: ReadonlySet<string>;
}

/** The smallest subtree that has a scope and all changes of an operation. Undefined if the scope has them all. */
export function widerPathOf({ paths }: Changed, scope: Scope): string | undefined {
  const outside = [...paths].filter((path) => !isInScope(scope, path) && markedCounter(path) === undefined);
  return outside.length === 0 ? undefined : commonAncestor([scope.path, ...outside]);
}

/** Whether a path is one of them. */
export function isChangedBy({ paths, areSubtrees }: Changed, path: string): boolean {
  if (!areSubtrees) return paths.has(path);
  // The usual case, whose cost must not grow with the square of the depth.
  if (paths.size === 1) return isInScope({ path: paths.values().next().value!, depth: Infinity }, path);
  for (let at: string | undefined = path; at !== undefined; at = parentOf(at)) if (paths.has(at)) return true;
  return false;
}

/** The error for an operation on more than {@link PATHS_MAX} znodes. */
export function tooManyPaths(zxid: Zxid, { first, last, txns }: Omit<LoggedOperation, "changed">): Error {
  return new HistoryUnavailableError(
    `${zxidText(zxid)} is one of ${txns} txns of an operation on more than ${PATHS_MAX} znodes. Undo its subtree from ${zxidText((first - 1) as Zxid)} to ${zxidText(last)}`,
  );
}

export function isWithin(path: string, root: string): boolean {
  return path === root || path.startsWith(`${root}/`);
}

/** The deepest path that has all of these at or below it. */
export function commonAncestor([first = "/", ...others]: readonly string[]): string {
  let ancestor = first;
  for (const path of others)
    while (ancestor !== "" && !isWithin(path, ancestor))
      ancestor = ancestor.slice(0, ancestor.lastIndexOf("/"));
  return ancestor || "/";
}
