// Input: requests of live sessions, on an ensemble member.
// Output: every request goes to the next stage. A txn that changes nothing is inserted before a resumed session's first
// sync or write, unless that is a write whose own txn shows the move.
import { ANY_VERSION } from "../../../protocol/any-version.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { writeMultiRequest } from "../../../protocol/multi.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { multi } from "../../operations/multi.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { ownRequest } from "../sources/own-request.ts";
import type { Stage } from "../stage.ts";

/** The cxid of that txn is this minus the server's id, so that no server takes another's txn for its own. */
const XID_BASE = -1000;

/** Whether a txn with this cxid records a move. */
export function isMoveCxid(cxid: number): boolean {
  return cxid <= XID_BASE;
}

/** Whether this server has made the request to record a move. */
export function isMoveRecord({ connection, operation, xid }: Request): boolean {
  return connection === null && operation === multi && isMoveCxid(xid);
}

/**
 * Records in the history that a session has moved here (decision 45). A client that reconnects and syncs expects that
 * its unanswered writes have taken effect or never will. Its previous server may still hold them, and would submit
 * them to a new leader, which does not know of the move. Any txn of the session from elsewhere prevents that,
 * unless that server takes it for the result of a write that it holds. This can happen if the client restarts its xids
 * on each connection, as kazoo does.
 */
export class RecordMove implements Stage {
  readonly #context: Context;
  readonly #next: Stage;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#next = next;
  }

  take(request: Request): void {
    const { session } = request;
    if (session?.isMoveUnrecorded === true && request.connection !== null) this.#record(request, session);
    this.#next.take(request);
  }

  #record(request: Request, session: TrackedSession): void {
    const isSync = request.operation.type === OpCode.sync;
    if (request.xid === 0 || request.xid === 1) session.hasRestartedXids = true;
    if (request.rejection !== ErrorCode.OK || !(isSync || request.needsTxn)) return;
    session.isMoveUnrecorded = false;
    if (!isSync && !session.hasRestartedXids) return;
    const { options, turn } = this.#context;
    // Unlike an empty multi, a check makes the leader verify that this server owns the session.
    const record = ownRequest(
      turn,
      multi,
      session,
      (body) => writeMultiRequest(body, [{ type: OpCode.check, path: "/", version: ANY_VERSION }]),
      XID_BASE - options.serverId,
    );
    record.ids = request.ids;
    this.#next.take(record);
  }
}
