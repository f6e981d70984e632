import { ErrorCode } from "../../protocol/error-code.ts";
import { isWatcherType } from "../watch/watch-types.ts";
import { noWatcher } from "./check-watches.ts";
import { readOperation } from "./define.ts";

/** Removes every matching watch of this connection on exactly this path; no event is sent (client-protocol 5.7). */
export const removeWatches = readOperation("removeWatches", (context, reader) => {
  const path = reader.readString();
  const type = reader.readInt();
  if (path === null || !isWatcherType(type)) return ErrorCode.MARSHALLINGERROR;
  return context.watches.remove(context.connection, path, type) ? ErrorCode.OK : noWatcher(context, path);
});
