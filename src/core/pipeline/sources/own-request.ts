import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { NO_IDS } from "../../auth/auth-scheme.ts";
import type { WriteOperation } from "../../operations/operation.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import { Request } from "../connections/connection.ts";
import type { Turn } from "../turn.ts";

/**
 * Builds an internal write request, encoded as if a client had sent it. It has no connection, so no reply is sent.
 *
 * @param session the session on whose behalf the request is made, or null
 * @param body a callback that writes the request's record
 */
export function ownRequest(
  turn: Turn,
  operation: WriteOperation,
  session: TrackedSession | null,
  body: (writer: JuteWriter) => void = () => {},
  xid = 0,
): Request {
  const writer = new JuteWriter(64);
  writer.writeInt(xid);
  writer.writeInt(operation.type);
  body(writer);
  return new Request(operation, null, session, xid, writer.take(0), NO_IDS, turn.elapsedMs);
}
