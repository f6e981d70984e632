// Input: a global session that has just been resumed on an ensemble member, from `handshakes.ts`.
// Output: a write that changes nothing, ahead of the session's first request.
import { ANY_VERSION } from "../../../protocol/any-version.ts";
import { MoveIntent } from "../../../protocol/move-wire.ts";
import { writeMultiRequest } from "../../../protocol/multi.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { isMoveCxid, moveCxidOf } from "../../move/cxids.ts";
import { multi } from "../../operations/multi.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { ownRequest } from "./own-request.ts";

/** Whether this server has made the request to record a move. */
export function isMoveRecord({ connection, operation, xid }: Request): boolean {
  return connection === null && operation === multi && isMoveCxid(xid);
}

/**
 * Builds the request that records in the history that a session has moved to `connection` (decision 45). A client that
 * has reconnected expects that its pending writes have taken effect or never will. Its previous server may still
 * hold them, and would submit them to a new leader, which does not know of the move. This txn prevents that.
 */
export function moveRecord({ options, turn }: Context, { session, ids, move }: Connection): Request {
  // Unlike an empty multi, a check makes the leader verify that this server owns the session.
  const record = ownRequest(
    turn,
    multi,
    session,
    (body) => writeMultiRequest(body, [{ type: OpCode.check, path: "/", version: ANY_VERSION }]),
    moveCxidOf(move?.intent ?? MoveIntent.none, options.serverId),
  );
  record.ids = ids;
  return record;
}
