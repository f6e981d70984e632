import { parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Held } from "../replay/partial-tree.ts";
import { heldFor } from "../replay/replay.ts";
import { checkDepth } from "./depth-limit.ts";
import { type Changed, isChangedBy } from "./logged-operation.ts";

/** The znodes that a query has to look at, however large the tree is. */
export interface Focus {
  /** Whether it covers one operation, whose undo is then all or nothing, instead of a period. */
  readonly isOperation: boolean;
  readonly isEmpty: boolean;
  isChanged(path: string): boolean;
  /** Accepts the changed paths and their ancestors, whose ACLs decide whether the viewer may learn of them. */
  visits(path: string): boolean;
  /** The changed paths whose undo would also revert the write of another client. */
  readonly shared: ReadonlySet<string>;
  /** The znodes that the operation has deleted, also outside the scope. */
  readonly removed?: ReadonlySet<string> | undefined;
  readonly held: Held;
}

/** The focus for the part of a scope that an operation has changed. */
export function focusOnOperation(scope: Scope, changed: Changed, shared: ReadonlySet<string>): Focus {
  return {
    ...withQuotaUsage(scope, focusOn(scope, changed)),
    isOperation: true,
    shared,
    removed: changed.removed,
  };
}

/** The usage of a quota is in no txn, so it is only known if the whole tree is held. */
export function withQuotaUsage(scope: Scope, focus: Focus): Focus {
  return focus.visits(QUOTA_PATH) ? { ...focus, held: heldFor(scope, true) } : focus;
}

/** The focus for the changed znodes of a scope. It also has the top of the scope, whose ACL the viewer must pass. */
export function focusOn(scope: Scope, changed: Changed): Focus {
  const isChanged = (path: string): boolean => isInScope(scope, path) && isChangedBy(changed, path);
  const ancestors = new Set<string>();
  const tops = [scope.path, ...changed.paths].filter(isChanged);
  for (const path of [scope.path, ...tops]) {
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
  const held = { ...scope, keeps, keepsData: isChanged, selection };
  return { isOperation: false, isEmpty: tops.length === 0, isChanged, visits, shared: new Set(), held };
}
