import { ErrorCode } from "../../protocol/error-code.ts";
import { readOperation } from "./define.ts";

/** Lists the session's ephemeral znodes by path prefix. A null, blank or "/" prefix lists all (client-protocol 3.2). */
export const getEphemerals = readOperation("getEphemerals", (context, reader) => {
  const prefix = reader.readString();
  const isAll = prefix === null || prefix.trim() === "" || prefix === "/";
  const all = context.tree.ephemeralsOf(context.session);
  const paths = isAll ? all : all.filter((path) => path.startsWith(prefix));
  const { body } = context;
  body.writeInt(paths.length);
  for (const path of paths) body.writeString(path);
  return ErrorCode.OK;
});
