import { ErrorCode } from "../../protocol/error-code.ts";
import { Perms } from "../auth/perms.ts";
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
  for (const hidden of context.access.hiddenBelow(path === "" ? "/" : path)) {
    const top = tree.lookup(hidden);
    if (top >= 0) count -= tree.countDescendants(top);
  }
  context.body.writeInt(count);
  return ErrorCode.OK;
});
