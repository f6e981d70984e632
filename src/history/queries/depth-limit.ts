import { DEPTH_MAX, isTooDeep } from "../../protocol/path.ts";
import { InvalidQueryError } from "../history-errors.ts";

const SHOWN_LENGTH = 80;

/**
 * Rejects a znode that lies too deep for a query. The permission to see a znode depends on all its ancestors, so the
 * cost of a chain of nested znodes grows with the square of its length.
 *
 * @param top the path of the query. The caller may not be allowed to know the names below it.
 * @throws InvalidQueryError
 */
export function checkDepth(path: string, top: string): void {
  if (!isTooDeep(path)) return;
  const shown = top.length > SHOWN_LENGTH ? `${top.slice(0, SHOWN_LENGTH)}…` : top;
  throw new InvalidQueryError(
    `History covers at most ${DEPTH_MAX} levels of the tree, and ${shown} has a deeper znode. Query another subtree or period, or restore a backup`,
  );
}
