import { ErrorCode } from "../../protocol/error-code.ts";
import { AddWatchMode } from "../watch/watch-types.ts";
import { readOperation } from "./define.ts";

/** Adds a persistent watch. The path need not exist or be valid. The reply is the int 0 (client-protocol 3.2). */
export const addWatch = readOperation("addWatch", (context, reader) => {
  const path = reader.readString();
  const mode = reader.readInt();
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  if (mode === AddWatchMode.persistent) context.watches.addPersistent(context.connection, path);
  else if (mode === AddWatchMode.persistentRecursive) context.watches.addRecursive(context.connection, path);
  else return ErrorCode.MARSHALLINGERROR;
  context.body.writeInt(ErrorCode.OK);
  return ErrorCode.OK;
});
