// Input: requests that are ready for their reply. A write carries the result of applying its txn.
// Output: the reply, if the client is still connected to this server. Reads are executed here, against the tree.
import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { readCost, writeCost } from "../fairness/request-cost.ts";
import { reportDisplaced } from "../move/forbid-move.ts";
import { Reads } from "../replies/reads.ts";
import type { Stage } from "../stage.ts";
import { LIMIT_EXCEEDED } from "./limit.ts";

/** The last stage of every chain: it executes reads and writes replies. */
export class Respond implements Stage {
  readonly #context: Context;
  readonly #reads: Reads;

  constructor(context: Context) {
    this.#context = context;
    this.#reads = new Reads(context);
  }

  take(request: Request): void {
    const { connection, operation, rejection, txn } = request;
    // There is no one to reply to: the request is internal or came from another server's client.
    if (connection === null) return;
    const { database, replies, stats } = this.#context;
    replies.lastError = ErrorCode.OK;
    const { visits } = database.tree;
    const isRejected = rejection !== ErrorCode.OK || txn?.body.type === OpCode.error;
    if (!isRejected) stats.countOperation(operation);
    // A client that closes its session relies on it no longer, and gets all its replies.
    if (operation.type === OpCode.closeSession && connection.graceMs === undefined) {
      connection.graceMs = Number.POSITIVE_INFINITY;
      connection.lingerMs = connection.sessionTimeoutMs;
    }
    const isClosed = connection.phase === "closed";
    if (isClosed) stats.counters.stale_replies++;
    else if (txn !== null) this.#replyToWrite(request, connection, txn, isRejected);
    else if (isRejected) this.#reject(request, connection);
    else if (operation.kind === "read") {
      this.#reads.run(request, connection, operation);
      this.#context.replyCounts.completed(request, connection, false);
      if (this.#context.outbox.isFull(connection)) this.#context.pressure.awaitOutput(connection, "served");
    } else this.#closeLocal(request, connection);
    if (operation.type !== OpCode.ping)
      connection.activity.replied(this.#context.turn.elapsedMs, connection.silenceLimitMs);
    const replyBytes = isClosed ? 0 : Math.max(0, stats.lastResponseBytes);
    const cost =
      txn === null
        ? readCost(request, replyBytes, database.tree.visits - visits)
        : writeCost(request, txn.body, this.#context.watchEvents.txnEvents);
    this.#charge(request, connection, replyBytes, cost);
    const error = replies.lastError || (request.result?.err ?? ErrorCode.OK);
    if (error !== ErrorCode.OK) stats.usage?.failed(request, connection, error, this.#context.turn.elapsedMs);
    stats.observer?.reached("reply", request);
  }

  #charge(request: Request, connection: Connection, replyBytes: number, cost: number): void {
    const { clientLimits, fairShare, stats, turn } = this.#context;
    fairShare.charge(request, connection, cost);
    clientLimits.completed(request, replyBytes);
    stats.usage?.served(request, connection, request.frame.length + replyBytes, cost, turn.elapsedMs);
  }

  /** Replies to a write whose txn has been applied. */
  #replyToWrite(
    request: Request,
    connection: Connection,
    { header, body }: LoggedTxn,
    isRejected: boolean,
  ): void {
    const { replyCounts, connectResponder, connections, database, replies, sessions } = this.#context;
    const { operation, result } = request;
    if (operation.kind !== "write" || result === null) return;
    if (body.type === OpCode.createSession) {
      const session = sessions.get(header.clientId);
      if (session !== undefined) connectResponder.opened(connection, session, "sessionCreated");
    } else if (result.err === ErrorCode.SESSIONMOVED || this.#isFenced(request, result.err)) {
      // The session has moved to another server, so a reply on this connection could only mislead the client
      // (client-protocol 2.5).
      reportDisplaced(this.#context.outbox, connection);
      connections.close(connection);
      return;
    } else {
      const writer = replies.begin(connection, request.xid, database.lastProcessedZxid);
      // A failed multi reports errors in its per-operation results. Its reply header stays OK (client-protocol 3.3).
      const err = result.type === OpCode.multi ? ErrorCode.OK : result.err;
      if (err === ErrorCode.OK) operation.respond(result, writer, body, request);
      replies.end(connection, err);
      this.#context.stats.observedWriters.add(connection, body);
    }
    replyCounts.completed(request, connection, isRejected);
  }

  /**
   * Whether a fence may have replaced the write (`session-fence.ts`). Clients do not reconnect after that
   * error, so all their later writes would fail too.
   */
  #isFenced({ session }: Request, err: number): boolean {
    if (err !== ErrorCode.BADARGUMENTS || this.#context.makesTxns || !session) return false;
    return session.hasWrittenElsewhere || session.connectionOrder === "superseded";
  }

  /** Replies to a request that an earlier stage rejected, with the error code in `request.rejection`. */
  #reject(request: Request, connection: Connection): void {
    const { replyCounts, database, replies, stats } = this.#context;
    const { rejection, xid, collected } = request;
    // A full tree has the same code, but its rejection is a txn. Our client tells them apart by the repeated zxid.
    const isLimit = rejection === LIMIT_EXCEEDED;
    // A blocked client has not seen the later txns, so its watches must fire for them if it reconnects.
    const zxid =
      isLimit || rejection === ErrorCode.NOAUTH ? connection.repliedZxid : database.lastProcessedZxid;
    if (collected === null) replies.headerOnly(connection, xid, zxid, rejection);
    else {
      replies.begin(connection, xid, zxid).writeRaw(collected.body);
      replies.end(connection, collected.err);
    }
    if (isLimit || rejection === ErrorCode.THROTTLEDOP) stats.counters.throttled_ops++;
    // Apache's read-only server rejects writes before counting them, so they are not counted here either.
    if (rejection !== ErrorCode.NOTREADONLY) replyCounts.completed(request, connection, true);
  }

  /** Closes a local session. This needs no txn, so the reply carries the last applied zxid. */
  #closeLocal(request: Request, connection: Connection): void {
    const { replyCounts, database, replies } = this.#context;
    replies.headerOnly(connection, request.xid, database.lastProcessedZxid, ErrorCode.OK);
    replyCounts.completed(request, connection, false);
    if (request.session !== null) this.#context.endSession(request.session);
  }
}
