import { ErrorCode } from "../../protocol/error-code.ts";
import { isWatcherType } from "../watch/watch-types.ts";
import { readOperation } from "./define.ts";
import type { ReadContext } from "./operation.ts";

/** Checks whether this connection has a watch of the given type on a path (client-protocol 5.7). */
export const checkWatches = readOperation("checkWatches", (context, reader) => {
  const path = reader.readString();
  const type = reader.readInt();
  if (path === null || !isWatcherType(type)) return ErrorCode.MARSHALLINGERROR;
  return context.watches.contains(context.connection, path, type) ? ErrorCode.OK : noWatcher(context, path);
});

/**
 * The result for a watch that the connection does not have. While a rule hides the path, the client has not been told
 * that its watch has fired, and must not learn of the change in this way.
 */
export function noWatcher({ access }: ReadContext, path: string): ErrorCode {
  return access.hiddenSince(path) === undefined ? ErrorCode.NOWATCHER : ErrorCode.OK;
}
