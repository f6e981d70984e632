// Input: requests from `AwaitTurn`. A write arrives once its txn is committed and all earlier txns are applied.
// Output: every request goes to `Respond`. First its txn, if any, changes the tree and fires watches
// (`replies/watch-events.ts`).
import { invariant } from "../../../base/invariant.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { MoveIntent } from "../../../protocol/move-wire.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import { intentOfCxid, isMoveCxid } from "../../move/cxids.ts";
import { OWNER_THIS_SERVER, type TrackedSession } from "../../session/session-tracker.ts";
import type { TxnResult } from "../../tree/tree-types.ts";
import { AuditTrail } from "../accounting/audit-trail.ts";
import { countExpired, countWritten } from "../accounting/write-counts.ts";
import type { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { forbidMove } from "../move/forbid-move.ts";
import { isMoveRecord } from "../sources/move-record.ts";
import type { Stage } from "../stage.ts";

/** Applies committed txns to the tree, and starts or ends the sessions that they create or close. */
export class Apply implements Stage {
  readonly #context: Context;
  readonly #next: Stage;
  readonly #audit: AuditTrail;
  /** Whether applied txns are kept in the in-memory committed log. Any ensemble member may need it to sync learners. */
  readonly #keepsCommitted: boolean;

  constructor(context: Context, next: Stage) {
    const { options, accessControl, outbox, role } = context;
    this.#context = context;
    this.#next = next;
    this.#audit = new AuditTrail(options, accessControl, outbox);
    this.#keepsCommitted = role !== "standalone";
  }

  take(request: Request): void {
    const { txn } = request;
    if (txn === null) {
      this.#next.take(request);
      return;
    }
    const { sessions, stats, turn } = this.#context;
    const { header, body } = txn;
    stats.observer?.reached("commit", request);
    this.#apply(request, txn);
    stats.observer?.reached("apply", request);
    if (body.type === OpCode.createSession)
      sessions.trackGlobal(header.clientId, body.timeOut, turn.elapsedMs);
    if (request.session !== null) this.#noteOwner(request, request.session, request.result!);
    this.#next.take(request);
    // Ending the session closes its connection, so this must come after the reply is written (client-protocol 7.2).
    if (body.type === OpCode.closeSession && request.session !== null)
      this.#endSession(request, request.session);
  }

  /** During a hold, the connection of an ended session keeps its withheld replies. Only a client's own close may. */
  #endSession({ connection }: Request, session: TrackedSession): void {
    const { connections } = this.#context;
    const current = connections.byId.get(session.connection);
    if (current !== undefined && current !== connection) connections.disconnect(current);
    this.#context.endSession(session);
  }

  /** Tracks whether the session's client is still at this server, as far as its txns show (decision 45). */
  #noteOwner({ owner, connection, txn }: Request, session: TrackedSession, { err, parts }: TxnResult): void {
    const isOwn = owner === OWNER_THIS_SERVER;
    if (err === ErrorCode.OK) noteOrder(session, isOwn, txn!.header.cxid, parts);
    if (err === ErrorCode.SESSIONMOVED) {
      // `Respond` closes the connection for a client's own request, but a move record has none.
      const { connections } = this.#context;
      const current = isOwn && connection === null ? connections.byId.get(session.connection) : undefined;
      if (current !== undefined) connections.close(current);
    } else if (!isOwn) {
      session.hasWrittenElsewhere = true;
      if (isMoveCxid(txn!.header.cxid)) this.#movedElsewhere(session, txn!.header.cxid);
    } else if (err === ErrorCode.OK && parts?.length !== 0 && !session.hasMovedElsewhere) {
      // Two txns prove nothing: an empty multi, which a leader accepts from any server, and one after a recorded move,
      // which may be the other server's with the same cxid.
      session.hasWrittenElsewhere = false;
    }
  }

  #movedElsewhere(session: TrackedSession, cxid: number): void {
    const { connections, outbox } = this.#context;
    session.hasMovedElsewhere = true;
    const current = connections.byId.get(session.connection);
    // Another program has resumed the session, so the one that is connected here must not take it back unnoticed.
    if (current !== undefined && intentOfCxid(cxid) !== MoveIntent.move) forbidMove(outbox, current);
  }

  #apply(request: Request, txn: LoggedTxn): void {
    const { changes, database, stats, turn, watchEvents } = this.#context;
    const { header, body } = txn;
    const { zxid } = header;
    const previous = database.lastProcessedZxid;
    invariant(zxid > previous, () => `txn ${zxid} was applied before`);
    countExpired(stats, database.tree, body);
    const isAudited = request.owner === OWNER_THIS_SERVER && !isMoveRecord(request);
    if (isAudited) this.#audit.applying(request, body, database.tree);
    watchEvents.startTxn(zxid, body);
    const result = database.applyTxn(txn, watchEvents);
    request.result = result;
    if (this.#keepsCommitted) database.committed.appendOwned(zxid, request.entry!.bytes, previous);
    invariant(database.lastProcessedZxid === zxid, () => `applying ${zxid} did not advance the tree`);
    changes.release(request.changeCount);
    stats.counters.outstanding_changes_removed += request.changeCount;
    stats.summaries.propagation_latency.add(Math.max(0, turn.wallMs - header.time));
    countWritten(stats, body);
    if (isAudited) this.#audit.applied(request, body, result);
  }
}

/** A leader accepts an empty multi from any server, so that is no write. */
function noteOrder(session: TrackedSession, isOwn: boolean, cxid: number, parts: TxnResult["parts"]): void {
  if (isOwn) {
    if (session.connectionOrder === "unknown" && isMoveCxid(cxid)) session.connectionOrder = "current";
  } else if (session.connectionOrder === "current" && cxid > 0 && parts?.length !== 0)
    session.connectionOrder = "superseded";
}
