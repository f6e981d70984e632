import { Int64 } from "../protocol/int64.ts";
import { type SessionIdLike, sessionId } from "./argument-schemas.ts";

/**
 * Converts any supported form of session id to an Int64.
 * @throws MisuseError if the id is invalid
 */
export function sessionIdOf(id: SessionIdLike, call: string): Int64 {
  sessionId.check(id, call, "id");
  if (typeof id === "bigint") return Int64.fromBigInt(id);
  if ("hi" in id) return new Int64(id.hi, id.lo);
  const view = new DataView(id.buffer, id.byteOffset);
  return new Int64(view.getInt32(0), view.getInt32(4));
}
