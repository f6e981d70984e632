import { parentOf } from "../../protocol/path.ts";

/** The znodes that an operation has changed. */
export interface Changed {
  readonly paths: ReadonlySet<string>;
  /** Whether each path stands for its whole subtree. */
  readonly areSubtrees: boolean;
}

/** Whether a path is one of them. */
export function isChangedBy({ paths, areSubtrees }: Changed, path: string): boolean {
  if (!areSubtrees) return paths.has(path);
  for (let at: string | undefined = path; at !== undefined; at = parentOf(at)) if (paths.has(at)) return true;
  return false;
}
