import { ErrorCode } from "../../protocol/error-code.ts";
import { writeListedStat } from "../access/rules/unlisted.ts";
import { Perms } from "../auth/perms.ts";
import { readOperation } from "./define.ts";

/**
 * Replies with a znode's Stat. A missing znode gives NONODE, but the watch is still set. A znode that the client may
 * not read gives NOAUTH and no watch (client-protocol 3.2).
 */
export const exists = readOperation("exists", (context, reader) => {
  const path = reader.readString();
  const watch = reader.readBoolean();
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (path.includes("\0")) return ErrorCode.BADARGUMENTS;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  const node = context.tree.lookup(path);
  if (node >= 0 && !context.allows(node, Perms.READ)) return ErrorCode.NOAUTH;
  if (watch) context.watches.addDataWatch(context.connection, path);
  if (node < 0) return ErrorCode.NONODE;
  writeListedStat(context.tree, node, path, context.body);
  context.countRead(path, 0);
  return ErrorCode.OK;
});
