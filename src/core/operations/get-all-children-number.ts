import { ErrorCode } from "../../protocol/error-code.ts";
import { parentOf } from "../../protocol/path.ts";
import { UNLISTED_PATHS } from "../access/rules/unlisted.ts";
import { Perms } from "../auth/perms.ts";
import { isInSubtree } from "../tree/subtree-counter.ts";
import { readOperation } from "./define.ts";

/**
 * Counts a znode's descendants at all depths, excluding itself and those that a rule hides. READ permission is checked
 * only on that znode.
 */
export const getAllChildrenNumber = readOperation("getAllChildrenNumber", (context, reader) => {
  const path = reader.readString();
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  const { tree } = context;
  const node = tree.lookup(path);
  if (node < 0) return ErrorCode.NONODE;
  if (!context.allows(node, Perms.READ)) return ErrorCode.NOAUTH;
  let count = tree.countDescendants(node);
  const hiddenTops = context.access.hiddenBelow(path || "/");
  for (const unlisted of UNLISTED_PATHS) {
    const contains = (top: string): boolean => isInSubtree(parentOf(unlisted)!, top);
    const top = tree.lookup(unlisted);
    if (top < 0 || !contains(path || "/") || hiddenTops.some(contains)) continue;
    count -= 1 + (hiddenTops.includes(unlisted) ? 0 : tree.countDescendants(top));
  }
  for (const hidden of hiddenTops) {
    const top = tree.lookup(hidden);
    if (top >= 0) count -= tree.countDescendants(top);
  }
  context.body.writeInt(count);
  return ErrorCode.OK;
});
