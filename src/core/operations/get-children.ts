import { ErrorCode } from "../../protocol/error-code.ts";
import { writeListedNames, writeListedStat } from "../access/rules/unlisted.ts";
import { Perms } from "../auth/perms.ts";
import { readOperation } from "./define.ts";
import type { ReadOperation } from "./operation.ts";

function childrenOperation(name: "getChildren" | "getChildren2", hasStat: boolean): ReadOperation {
  return readOperation(name, (context, reader) => {
    const path = reader.readString();
    const watch = reader.readBoolean();
    if (path === null) return ErrorCode.MARSHALLINGERROR;
    if (!context.mayRead(path)) return ErrorCode.NOAUTH;
    const { tree, body } = context;
    const node = tree.lookup(path);
    if (node < 0) return ErrorCode.NONODE;
    if (!context.allows(node, Perms.READ)) return ErrorCode.NOAUTH;
    const start = body.length;
    const count = writeListedNames(tree, node, path, body);
    const lengths = 4 * (1 + count);
    context.countRead(path, body.length - start - lengths);
    if (hasStat) writeListedStat(tree, node, path, body);
    if (watch) context.watches.addChildWatch(context.connection, path);
    return ErrorCode.OK;
  });
}

/** Replies with the names of a znode's children, in no particular order. */
export const getChildren = childrenOperation("getChildren", false);
/** Like {@link getChildren}, but also replies with the parent's Stat. */
export const getChildren2 = childrenOperation("getChildren2", true);
