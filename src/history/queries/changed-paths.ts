import { parentOf } from "../../protocol/path.ts";
import { isInScope } from "../history-types.ts";

/** The znodes that an operation has changed. */
export interface Changed {
  readonly paths: ReadonlySet<string>;
  /** Whether each path stands for its whole subtree. */
  readonly areSubtrees: boolean;
}

/** Whether a path is one of them. */
export function isChangedBy({ paths, areSubtrees }: Changed, path: string): boolean {
  if (!areSubtrees) return paths.has(path);
  // The usual case, whose cost must not grow with the square of the depth.
  if (paths.size === 1) return isInScope({ path: paths.values().next().value!, depth: Infinity }, path);
  for (let at: string | undefined = path; at !== undefined; at = parentOf(at)) if (paths.has(at)) return true;
  return false;
}
