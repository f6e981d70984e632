// Input: the ConnectRequest, a connection's first frame, from `dispatcher.ts`.
// Output: a new global session enters the stages as a createSession request. A resumed session gets its reply here; a
// learner first asks the leader whether it is still valid.
import { Buffer } from "node:buffer";
import { decodeConnectRequest } from "../../../protocol/handshake.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import { isMoveProbe, MoveIntent, moveIntentOf } from "../../../protocol/move-wire.ts";
import type { ConnectRequest } from "../../../protocol/records/proto.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { makeZxid } from "../../../protocol/zxid.ts";
import { MOVABLE_SESSION_CXID } from "../../move/cxids.ts";
import { createSession } from "../../operations/create-session.ts";
import { isSessionPassword } from "../../session/session-password.ts";
import { negotiateTimeout, type TimeoutBounds, timeoutBounds } from "../../session/session-timeout.ts";
import { OWNER_THIS_SERVER, type TrackedSession } from "../../session/session-tracker.ts";
import type { Connection } from "../connections/connection.ts";
import type { ConnectionThrottle } from "../connections/connection-throttle.ts";
import { resumeContactMs } from "../connections/session-leases.ts";
import type { Context } from "../context.ts";
import type { SessionMoves } from "../move/session-moves.ts";
import type { Stage } from "../stage.ts";
import { moveRecord } from "./move-record.ts";
import { ownRequest } from "./own-request.ts";

/** A connection that is waiting for the leader to confirm its session. */
interface Revalidation {
  readonly connection: Connection;
  /** The ConnectRequest, which the next role handles again if this one ends first. */
  readonly frame: Uint8Array;
  readonly timeoutMs: number;
  readonly requestedMs: number;
}

/** Handles ConnectRequests by creating a session, resuming one, or rejecting the client (client-protocol 2.2). */
export class Handshakes {
  readonly #context: Context;
  readonly #throttle: ConnectionThrottle;
  readonly #moves: SessionMoves;
  readonly #next: Stage;
  readonly #timeouts: TimeoutBounds;
  readonly #isReadOnly: boolean;
  /** Whether new sessions are local: created without a txn and known only to this server. */
  readonly #makesLocalSessions: boolean;
  /** Waiting connections by session key, oldest first. Each connection has at most one entry. */
  readonly #revalidations = new Map<string, Revalidation[]>();

  constructor(context: Context, throttle: ConnectionThrottle, moves: SessionMoves, next: Stage) {
    const { role, options } = context;
    this.#context = context;
    this.#throttle = throttle;
    this.#moves = moves;
    this.#next = next;
    this.#timeouts = timeoutBounds(options.tickTimeMs, options.timeoutMinMs, options.timeoutMaxMs);
    this.#isReadOnly = role === "read-only";
    // A standalone server never creates local sessions (client-protocol 7.4).
    this.#makesLocalSessions = this.#isReadOnly || (options.hasLocalSessions && role !== "standalone");
  }

  /** Handles the first frame of a connection. */
  connect(connection: Connection, bytes: Uint8Array): void {
    let request: ConnectRequest;
    try {
      const handshake = decodeConnectRequest(bytes, this.#context.options.fieldBytesMax);
      request = handshake.record;
      connection.hasReadOnlyByte = handshake.hasReadOnly;
      connection.clientName = handshake.clientName;
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      this.#context.connections.closeMalformed(
        connection,
        `its first frame is not a ConnectRequest: ${error.message}`,
      );
      return;
    }
    if (isMoveProbe(request)) {
      this.#moves.replyToProbe(connection);
      return;
    }
    const intent = connection.hasReadOnlyByte ? moveIntentOf(request, bytes) : MoveIntent.none;
    const rejection = this.#rejectionOf(request) ?? this.#moves.negotiate(connection, intent);
    if (rejection !== undefined) {
      this.#rejectConnection(connection, rejection);
      return;
    }
    const timeoutMs = negotiateTimeout(request.timeOut, this.#timeouts);
    if (request.sessionId.isZero()) this.#create(connection, timeoutMs);
    else this.#renew(connection, request, bytes, timeoutMs);
  }

  /** Returns the reason to close the connection without a response, or undefined if the handshake may proceed. */
  #rejectionOf(request: ConnectRequest): string | undefined {
    const { turn, stats, database } = this.#context;
    const kind = request.sessionId.isZero() ? (this.#makesLocalSessions ? "local" : "global") : "renew";
    const throttle = this.#throttle;
    if (!throttle.allows(kind, turn.elapsedMs)) {
      stats.counters.connection_rejected++;
      return "the limit of new connections is reached (connection_throttle_tokens)";
    }
    stats.summaries.connection_token_deficit.add(throttle.deficit);
    stats.counters.connection_request_count++;
    if (this.#isReadOnly && !request.readOnly) {
      return "this server is read-only while it is without a quorum, and the client did not allow read-only mode";
    }
    const last = database.lastProcessedZxid;
    if (request.lastZxidSeen > last && !this.#hasComeToNothing(request.lastZxidSeen)) {
      return `the client has seen zxid 0x${request.lastZxidSeen.toString(16)}, our last is 0x${last.toString(16)}: it must try another server`;
    }
    return undefined;
  }

  /**
   * Whether a zxid that is ahead of this server belongs to a txn that was permanently discarded. This happens when a
   * read-only server exposes txns that it logged but never committed, and a leader without them is elected later. Its
   * clients must be accepted: if they are the only clients, no write would ever advance the zxid far enough to let them
   * in.
   */
  #hasComeToNothing(zxid: number): boolean {
    const { completeBeforeEpoch } = this.#context.provided;
    return completeBeforeEpoch !== undefined && zxid < makeZxid(completeBeforeEpoch, 0);
  }

  #create(connection: Connection, timeoutMs: number): void {
    const { sessions, turn, stats, connectResponder, replyCounts } = this.#context;
    const session = sessions.create(timeoutMs, this.#makesLocalSessions, turn.elapsedMs);
    this.#attach(connection, session);
    const cxid = connection.move === null ? 0 : MOVABLE_SESSION_CXID;
    const request = ownRequest(turn, createSession, session, (body) => body.writeInt(timeoutMs), cxid);
    request.connection = connection;
    request.ids = connection.ids;
    if (!this.#makesLocalSessions) {
      connection.phase = "connecting";
      this.#context.leases?.active(session);
      this.#moves.awaitFence(connection, request);
      this.#next.take(request);
      return;
    }
    stats.countOperation(createSession);
    connectResponder.opened(connection, session, "sessionCreated");
    replyCounts.completed(request, connection, false);
  }

  #renew(connection: Connection, request: ConnectRequest, frame: Uint8Array, timeoutMs: number): void {
    const { database, sessions, stats, turn } = this.#context;
    stats.counters.connection_revalidate_count++;
    const { sessionId } = request;
    // Check the password first. Apache closes the session's current connection before this check, which lets anyone who
    // knows a session id disconnect its client (client-protocol 15 #7).
    if (!isSessionPassword(sessionId, request.passwd)) {
      this.#rejectSession(connection, sessionId, "wrong password");
      return;
    }
    const session = sessions.get(sessionId);
    if (this.#isReadOnly && session?.isLocal === false) {
      this.#rejectConnection(connection, "its session can be continued only by a server with a quorum");
      return;
    }
    const { extension, leader, quorum } = this.#context.provided;
    if (leader !== undefined && session?.isLocal !== true) {
      if (leader.isCutOffFor?.(timeoutMs)) {
        this.#rejectConnection(connection, "this server has not heard from its leader for a session timeout");
        return;
      }
      this.#moves.reclaim(sessionId, connection);
      if (session !== undefined) session.connectionOrder = "superseded";
      this.#awaitRevalidation(connection, sessionId, frame, timeoutMs);
      leader.revalidateSession(sessionId, timeoutMs);
      return;
    }
    if (session === undefined) {
      this.#rejectSession(connection, sessionId, "the session is expired or unknown");
      return;
    }
    if (!session.isLocal && !database.sessions.has(sessionId.key)) {
      this.#rejectConnection(
        connection,
        "its session is being upgraded to a global one, and the upgrade is not committed yet",
      );
      return;
    }
    // A leader that has lost contact with its quorum may have been replaced by one that has expired the session.
    const recentMs = resumeContactMs(timeoutMs, turn.elapsedMs);
    const sinceMs = quorum?.hasContactSince(recentMs)
      ? recentMs
      : resumeContactMs(timeoutMs, turn.elapsedMs, extension);
    if (quorum !== undefined && !session.isLocal && !quorum.hasContactSince(sinceMs)) {
      sessions.touch(session, turn.elapsedMs);
      this.#awaitRevalidation(connection, sessionId, frame, timeoutMs);
      quorum.whenContactSince(recentMs, () => this.revalidated(sessionId, !session.isClosing));
      return;
    }
    this.#continue(connection, session, timeoutMs, sinceMs);
  }

  /** Buffers the connection's frames until {@link revalidated} is called for its session. */
  #awaitRevalidation(connection: Connection, session: SessionId, frame: Uint8Array, timeoutMs: number): void {
    const requestedMs = this.#context.turn.elapsedMs;
    const revalidation = { connection, frame: Buffer.from(frame), timeoutMs, requestedMs };
    connection.phase = "connecting";
    const waiting = this.#revalidations.get(session.key);
    if (waiting === undefined) this.#revalidations.set(session.key, [revalidation]);
    else waiting.push(revalidation);
  }

  /** Returns the handshakes that wait for a leader to their inboxes, when the role has ended. */
  withdraw(): void {
    for (const { connection, frame } of [...this.#revalidations.values()].flat()) {
      if (connection.phase !== "connecting") continue;
      connection.phase = "handshake";
      this.#context.inboxes.putBack(connection, [frame]);
    }
    this.#revalidations.clear();
  }

  /** Handles the leader's reply by finishing the handshake of the oldest connection waiting for that session. */
  revalidated(id: SessionId, isValid: boolean): void {
    const waiting = this.#revalidations.get(id.key);
    const next = waiting?.shift();
    if (waiting?.length === 0) this.#revalidations.delete(id.key);
    if (next === undefined || next.connection.phase !== "connecting") return;
    const { connection, timeoutMs, requestedMs } = next;
    if (!isValid) {
      this.#rejectSession(connection, id, "the leader reports that the session is expired or unknown");
      return;
    }
    const { sessions, turn } = this.#context;
    // The session may not be tracked here yet, if it was created through another server a moment ago.
    const session = sessions.trackGlobal(id, timeoutMs, turn.elapsedMs);
    this.#continue(connection, session, timeoutMs, resumeContactMs(timeoutMs, requestedMs));
  }

  /** Moves an existing session to `connection` and closes the session's previous connection. */
  #continue(connection: Connection, session: TrackedSession, timeoutMs: number, contactMs: number): void {
    const { sessions, connections, connectResponder, leases, queues, turn } = this.#context;
    this.#moves.reclaim(session.id, connection);
    const previous = connections.byId.get(session.connection);
    if (previous !== undefined) connections.close(previous);
    if (session.isClosing) {
      this.#rejectSession(connection, session.id, "the session is being closed");
      return;
    }
    session.timeoutMs = timeoutMs;
    session.hasWrittenElsewhere = session.hasMovedElsewhere = false;
    // The leader replies in order, so a handshake that still waits is a later one.
    session.connectionOrder = this.#revalidations.has(session.id.key) ? "superseded" : "unknown";
    sessions.touch(session, turn.elapsedMs);
    sessions.setOwner(session, OWNER_THIS_SERVER);
    leases?.resumed(session, contactMs);
    connection.queue = queues.adopt(session);
    this.#attach(connection, session);
    connectResponder.opened(connection, session, "sessionRenewed");
    if (session.isLocal || this.#context.provided.recordsMoves !== true) return;
    const record = moveRecord(this.#context, connection);
    this.#moves.awaitFence(connection, record);
    this.#next.take(record);
  }

  #attach(connection: Connection, session: TrackedSession): void {
    connection.session = session;
    session.connection = connection.id;
    connection.silenceLimitMs = session.timeoutMs;
    this.#context.connections.touch(connection);
  }

  #rejectSession(connection: Connection, session: SessionId, reason: string): void {
    const { connections, connectResponder, outbox } = this.#context;
    connectResponder.rejected(connection);
    outbox.event({ kind: "sessionRejected", session, connection: connection.id, reason });
    connections.close(connection);
  }

  #rejectConnection(connection: Connection, reason: string): void {
    const { connections, outbox } = this.#context;
    const { id, peerAddress } = connection;
    outbox.event({ kind: "connectionRejected", connection: id, peerAddress, reason });
    connections.close(connection);
  }
}
