// Input: frames of client connections, from `flow/intake.ts`. Requests go to the stages. Frames that concern only the
// connection are served or rejected here.

import { Buffer } from "node:buffer";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { FEED_OPCODE } from "../../../protocol/feed.ts";
import { HISTORY_OPCODE } from "../../../protocol/history-wire.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { writeLoginNotice } from "../../../protocol/move-wire.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { hasRequiredLogin } from "../../access/port-policy.ts";
import { mergeIds } from "../../auth/auth-scheme.ts";
import { operationOf } from "../../operations/index.ts";
import type { ConnectionOperation, ConnectionOutcome, QueuedOperation } from "../../operations/operation.ts";
import { ping } from "../../operations/ping.ts";
import { saslOutcome } from "../../operations/sasl.ts";
import { isTrial, trial } from "../../operations/trial.ts";
import type { TicketChecked } from "../../sasl/sasl-login.ts";
import { SaslManager } from "../../sasl/sasl-manager.ts";
import { type Connection, REQUEST_HEADER_BYTES, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { SessionMoves } from "../move/session-moves.ts";
import { NO_ZXID } from "../replies/replies.ts";
import type { Limit } from "../stages/limit.ts";
import type { Handshakes } from "./handshakes.ts";

/** Classifies the frames of clients, and rejects invalid ones before they enter the pipeline. */
export class Dispatcher {
  readonly #context: Context;
  readonly #handshakes: Handshakes;
  readonly #moves: SessionMoves;
  readonly #next: Limit;
  readonly #reader: JuteReader;
  readonly #sasl: SaslManager;
  readonly #requiredSchemes: readonly string[];
  /** This instance is reused for every frame. */
  readonly #request = new Request(ping, null, null, 0, new Uint8Array(0), [], 0, false);

  constructor(context: Context, handshakes: Handshakes, moves: SessionMoves, next: Limit) {
    this.#context = context;
    this.#handshakes = handshakes;
    this.#moves = moves;
    this.#next = next;
    this.#reader = new JuteReader(new Uint8Array(0), context.options.fieldBytesMax);
    this.#sasl = new SaslManager(context.provided.sasl, context.options.auth);
    this.#requiredSchemes = context.options.auth.requiredSchemes;
  }

  /** Executes a frame, and returns false if a client limit makes it wait instead. */
  execute(connection: Connection, bytes: Uint8Array, receivedAtMs: number): boolean {
    if (connection.phase === "handshake") {
      this.#handshakes.connect(connection, bytes);
      return true;
    }
    const request = this.#classify(connection, bytes);
    if (request === undefined) return true;
    request.receivedAtMs = receivedAtMs;
    return this.#next.offer(request, connection);
  }

  /** Decodes a frame without any effect. The result is valid until the next call of any method. */
  peek(connection: Connection, bytes: Uint8Array): Request | undefined {
    if (bytes.length < REQUEST_HEADER_BYTES) return undefined;
    this.#reader.reset(bytes);
    const xid = this.#reader.readInt();
    const operation = operationOf(this.#reader.readInt());
    if (operation === undefined || operation.kind === "connection") return undefined;
    return this.#requestOf(connection, xid, operation, bytes);
  }

  /** Returns the request for the stages, or undefined if the frame has been served or rejected here. */
  #classify(connection: Connection, bytes: Uint8Array): Request | undefined {
    const rejection = this.#context.pressure.rejectionOf(bytes.length);
    if (rejection !== undefined) {
      this.#rejectLarge(connection, rejection);
      return;
    }
    if (bytes.length < REQUEST_HEADER_BYTES) {
      this.#context.connections.closeMalformed(
        connection,
        `a frame of ${bytes.length} bytes is too short for a request header`,
      );
      return;
    }
    const reader = this.#reader;
    reader.reset(bytes);
    const xid = reader.readInt();
    const type = reader.readInt();
    const operation = operationOf(type);
    if (operation !== undefined && operation.kind === "connection") {
      this.#onConnection(connection, xid, operation);
      return;
    }
    if (!hasRequiredLogin(this.#requiredSchemes, connection.ids)) {
      this.#rejectUnauthenticated(connection, xid);
      return;
    }
    if (connection.move !== null && this.#moves.intercepts(connection, connection.move, bytes)) return;
    if (operation === undefined) {
      if (type === FEED_OPCODE) this.#passToHost("feedRequested", connection, bytes);
      else if (type === HISTORY_OPCODE) this.#passToHost("historyRequested", connection, bytes);
      else this.#rejectUnknown(connection, xid, type);
      return;
    }
    return this.#requestOf(connection, xid, operation, bytes);
  }

  #requestOf(connection: Connection, xid: number, operation: QueuedOperation, bytes: Uint8Array): Request {
    const request = this.#request;
    request.operation =
      operation.type === trial.type && isTrial(this.#reader, bytes.length) ? trial : operation;
    request.connection = connection;
    request.session = connection.session;
    request.xid = xid;
    request.frame = bytes;
    request.ids = connection.ids;
    request.rejection = ErrorCode.OK;
    return request;
  }

  /** Handles auth and SASL packets immediately, bypassing all queues (client-protocol 6.5). */
  #onConnection(connection: Connection, xid: number, operation: ConnectionOperation): void {
    const { accessControl, turn } = this.#context;
    let outcome: ConnectionOutcome;
    try {
      outcome = operation.handle(
        {
          accessControl,
          peer: connection,
          ids: connection.ids,
          logIn: (token) => this.#sasl.respond(connection, token, turn.wallMs),
        },
        this.#reader,
      );
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      this.#context.connections.closeMalformed(
        connection,
        `an auth or SASL packet that cannot be decoded: ${error.message}`,
      );
      return;
    }
    this.#conclude(connection, xid, outcome);
  }

  /** Replies to the SASL request that has waited for the host to verify its Kerberos ticket. */
  ticketChecked({ connection: id, check }: TicketChecked): void {
    const connection = this.#context.connections.byId.get(id);
    if (connection?.phase !== "open") return;
    this.#conclude(
      connection,
      connection.ticketXid,
      saslOutcome(this.#sasl.ticketChecked(connection, check)),
    );
  }

  #conclude(connection: Connection, xid: number, outcome: ConnectionOutcome): void {
    if (outcome.kind === "ticket") {
      connection.ticketXid = xid;
      this.#context.outbox.event({
        kind: "ticketPresented",
        connection: connection.id,
        token: outcome.token,
      });
      return;
    }
    if (outcome.kind === "reply") this.#replyToAuth(connection, xid, outcome);
    else this.#authFailed(connection, outcome.scheme, outcome.reason);
    if (outcome.kind === "close" || outcome.err !== ErrorCode.OK) this.#context.connections.close(connection);
  }

  #replyToAuth(
    connection: Connection,
    xid: number,
    outcome: Extract<ConnectionOutcome, { readonly kind: "reply" }>,
  ): void {
    const { replies, outbox } = this.#context;
    connection.ids = mergeIds(connection.ids, outcome.ids);
    for (const id of outcome.ids) {
      outbox.event({ kind: "authenticated", connection: connection.id, scheme: id.scheme, id: id.id });
    }
    if (outcome.failure !== undefined) this.#authFailed(connection, outcome.scheme, outcome.failure);
    if (outcome.user !== undefined && connection.move !== null)
      writeLoginNotice(outbox.writer(connection), outcome.user);
    const writer = replies.begin(connection, xid, NO_ZXID);
    if (outcome.token !== undefined) writer.writeBuffer(outcome.token);
    replies.end(connection, outcome.err);
    this.#context.watchEvents.releaseWithheld([connection]);
  }

  #authFailed(connection: Connection, scheme: string, reason: string): void {
    const { stats, outbox } = this.#context;
    stats.authFailedCount++;
    const { id, peerAddress } = connection;
    outbox.event({ kind: "authFailed", connection: id, peerAddress, scheme, reason });
  }

  /** The host serves the change feed and history, because they may have to read the logs. */
  #passToHost(kind: "feedRequested" | "historyRequested", connection: Connection, bytes: Uint8Array): void {
    const body = Buffer.from(bytes.subarray(REQUEST_HEADER_BYTES));
    this.#context.outbox.event({ kind, connection: connection.id, body });
  }

  #rejectUnauthenticated(connection: Connection, xid: number): void {
    const { replies, connections } = this.#context;
    replies.headerOnly(connection, xid, NO_ZXID, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH);
    this.#authFailed(
      connection,
      this.#requiredSchemes.join(","),
      "the connection sent a request without having authenticated with one of the enforced schemes",
    );
    connections.close(connection);
  }

  /** Bypasses all queues, so it may overtake earlier replies (client-protocol 3.2). */
  #rejectUnknown(connection: Connection, xid: number, type: number): void {
    const { replies, connections, outbox } = this.#context;
    replies.headerOnly(connection, xid, ZXID_NONE, ErrorCode.UNIMPLEMENTED);
    outbox.event({ kind: "unknownRequest", connection: connection.id, session: connection.sessionId, type });
    connections.close(connection);
  }

  #rejectLarge(connection: Connection, reason: string): void {
    const { stats, outbox, connections } = this.#context;
    stats.counters.large_requests_rejected++;
    outbox.event({ kind: "largeRequestRejected", connection: connection.id, reason });
    connections.disconnect(connection);
  }
}
