import { ErrorCode } from "../../protocol/error-code.ts";
import { readOperation } from "./define.ts";

/**
 * Replies with the request's path. The actual waiting for the leader happens in the pipeline stages. A standalone
 * server has nothing to wait for and treats a sync like a read (client-protocol 8.3).
 */
export const sync = readOperation("sync", (context, reader) => {
  const path = reader.readString();
  context.body.writeString(path);
  return ErrorCode.OK;
});
