import { parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Held } from "../replay/partial-tree.ts";
import { heldFor } from "../replay/replay.ts";
import { checkDepth } from "./depth-limit.ts";
import { type Changed, isChangedBy } from "./operation.ts";

/** The znodes that the undo of one operation has to look at, however large the tree is. */
export interface TxnFocus {
  readonly isEmpty: boolean;
  isChanged(path: string): boolean;
  /** Accepts the changed paths and their ancestors, whose ACLs decide whether the viewer may learn of them. */
  visits(path: string): boolean;
  /** The changed paths whose undo would also revert the write of another client. */
  readonly shared: ReadonlySet<string>;
  readonly held: Held;
}

/** The focus for the part of a scope that an operation has changed. */
export function focusOn(scope: Scope, changed: Changed, shared: ReadonlySet<string>): TxnFocus {
  const isChanged = (path: string): boolean => isInScope(scope, path) && isChangedBy(changed, path);
  const ancestors = new Set<string>();
  const tops = [scope.path, ...changed.paths].filter(isChanged);
  for (const path of tops) {
    checkDepth(path, scope.path);
    for (let at: string | undefined = path; at !== undefined && !ancestors.has(at); at = parentOf(at))
      ancestors.add(at);
  }
  const visits = (path: string): boolean => ancestors.has(path) || isChanged(path);
  // A znode with children cannot be deleted, so they must be counted.
  const keeps = (path: string): boolean =>
    visits(path) || (!changed.isDataOnly && isChanged(parentOf(path) ?? path));
  const selection = {
    ancestors: [...ancestors].filter((path) => !isChanged(path)),
    tops,
    depth: changed.areSubtrees ? Infinity : changed.isDataOnly ? 0 : 1,
  };
  const held = ancestors.has(QUOTA_PATH)
    ? heldFor(scope, true)
    : { ...scope, keeps, keepsData: isChanged, selection };
  return { isEmpty: ancestors.size === 0, isChanged, visits, shared, held };
}
