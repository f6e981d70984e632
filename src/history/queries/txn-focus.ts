import { parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Held } from "../replay/partial-tree.ts";
import { heldFor } from "../replay/replay.ts";

/** The few znodes that the undo of one operation has to look at, however large the tree is. */
export interface TxnFocus {
  readonly changed: ReadonlySet<string | undefined>;
  /** The changed paths and their ancestors. */
  readonly paths: ReadonlySet<string>;
  readonly held: Held;
}

/** The focus for the paths that an operation has changed. */
export function focusOn(scope: Scope, listed: readonly string[]): TxnFocus {
  const changed = new Set<string | undefined>(listed.filter((path) => isInScope(scope, path)));
  const paths = new Set<string>();
  for (const path of changed) {
    for (let at = path; at !== undefined && !paths.has(at); at = parentOf(at)) paths.add(at);
  }
  if (paths.has(QUOTA_PATH)) return { changed, paths, held: heldFor(scope, true) };
  // A znode with children cannot be deleted, so they must be counted.
  const keeps = (path: string) => paths.has(path) || changed.has(parentOf(path));
  return { changed, paths, held: { ...scope, keeps, keepsData: (path) => changed.has(path) } };
}
