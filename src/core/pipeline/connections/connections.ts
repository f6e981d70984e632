import type { Fifo } from "../../../base/fifo.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { LEASE } from "../../../protocol/flow-control.ts";
import type { AccessControl } from "../../auth/acl.ts";
import { mergeIds } from "../../auth/auth-scheme.ts";
import type { ConnectionId } from "../../connection-id.ts";
import type { ConnectionOpened } from "../../ready.ts";
import { ExpiryBuckets } from "../../session/expiry-buckets.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { BackPressure } from "../flow/back-pressure.ts";
import type { Inboxes } from "../flow/inboxes.ts";
import { RequestLoad } from "../flow/request-load.ts";
import { forbidMove } from "../move/forbid-move.ts";
import type { Outbox } from "../replies/outbox.ts";
import { LENGTH_BYTES } from "../replies/replies.ts";
import type { Turn } from "../turn.ts";
import { Connection, type Request } from "./connection.ts";
import type { SessionQueues } from "./session-queues.ts";

/** The dependencies of {@link Connections}. */
export interface ConnectionsDeps {
  readonly byId: Map<ConnectionId, Connection>;
  readonly sessionlessTimeoutMs: number;
  readonly accessControl: AccessControl;
  readonly watches: WatchManager;
  readonly queues: SessionQueues;
  readonly pressure: BackPressure;
  readonly inboxes: Inboxes;
  /** The time until which this server may serve the session without a further confirmation. */
  readonly leaseEndOf: (session: TrackedSession) => number;
  readonly outbox: Outbox;
  readonly stats: ServerStats;
  readonly turn: Turn;
}

/** Tracks the open connections, and releases a connection's watches, identities and queue when it closes. */
export class Connections {
  /** All open connections, oldest first. */
  readonly byId: ReadonlyMap<ConnectionId, Connection>;
  /** The connections, grouped by when their idle timeout expires (client-protocol 2.5). */
  readonly silent: ExpiryBuckets<Connection>;
  readonly #parts: ConnectionsDeps;

  constructor(parts: ConnectionsDeps) {
    this.#parts = parts;
    this.byId = parts.byId;
    this.silent = new ExpiryBuckets(parts.sessionlessTimeoutMs);
  }

  open(opened: ConnectionOpened): void {
    const { accessControl, byId, sessionlessTimeoutMs, turn } = this.#parts;
    const connection = new Connection(opened, sessionlessTimeoutMs, turn.wallMs);
    for (const scheme of accessControl.schemes()) {
      connection.ids = mergeIds(connection.ids, scheme.idsAtAccept(connection));
    }
    byId.set(connection.id, connection);
    this.touch(connection);
  }

  /** Takes over a connection from the member's previous role, whose counts of its requests no longer apply. */
  adopt(connection: Connection): void {
    connection.expiresAtMs = 0;
    connection.outstanding = 0;
    connection.requestBytes = 0;
    connection.load = new RequestLoad();
    this.#parts.inboxes.adopt(connection);
    this.#parts.byId.set(connection.id, connection);
    this.touch(connection);
  }

  /** Counts a frame that has arrived. */
  received(connection: Connection, frame: Uint8Array): void {
    const { stats } = this.#parts;
    stats.packetsReceived++;
    stats.counters.bytes_received_count += LENGTH_BYTES + frame.length;
    connection.stats.packetsReceived++;
    this.touch(connection);
  }

  /** Restarts the connection's idle timeout. */
  touch(connection: Connection): void {
    this.silent.touch(connection, connection.silenceLimitMs, this.#parts.turn.elapsedMs);
  }

  /** Closes a connection after its pending output has been sent. */
  close(connection: Connection): void {
    if (connection.phase === "closed") return;
    connection.graceMs ??= this.graceOf(connection);
    const { session, sessionId, activity } = connection;
    if (session?.isClosing === false)
      connection.closingClient = {
        sessionId,
        aliveMs: activity.aliveMs,
        closeByMs: this.closeDeadlineOf(session, this.#parts.turn.elapsedMs),
      };
    this.#parts.outbox.close(connection);
    this.forget(connection);
  }

  /** The host gets half of the time between the end of the lease and the expiry, and the client the other half. */
  closeDeadlineOf(session: TrackedSession, earliestMs = 0): number {
    return Math.max(this.#parts.leaseEndOf(session), earliestMs) + (session.timeoutMs * (1 - LEASE)) / 2;
  }

  /** For how long the client may still receive output, each byte of which tells it that its session is alive. */
  graceOf({ session, activity }: Connection): number {
    const { leaseEndOf, turn } = this.#parts;
    if (session === null) return Number.POSITIVE_INFINITY;
    const endMs = Math.min(activity.aliveMs + session.timeoutMs * LEASE, leaseEndOf(session));
    return session.isClosing ? 0 : Math.max(0, Math.floor(endMs - turn.elapsedMs));
  }

  /** Reports and closes a connection that has reached a limit. */
  expire(connection: Connection, reason: string): void {
    if (connection.phase === "closed") return;
    const { id, peerAddress, sessionId: session } = connection;
    this.#parts.outbox.event({ kind: "connectionExpired", connection: id, peerAddress, session, reason });
    this.close(connection);
  }

  /** Like {@link close}, for a reason that the application must notice. Its session does not move invisibly. */
  disconnect(connection: Connection): void {
    forbidMove(this.#parts.outbox, connection);
    this.close(connection);
  }

  /** Reports and closes a connection that sent an undecodable frame. */
  closeMalformed(connection: Connection, reason: string): void {
    const { id, peerAddress, sessionId } = connection;
    this.#parts.outbox.event({
      kind: "malformedFrame",
      connection: id,
      peerAddress,
      session: sessionId,
      reason,
    });
    this.disconnect(connection);
  }

  /** Cleans up after a closed connection. Its watches are removed, but its session stays alive. */
  forget(connection: Connection): void {
    if (connection.phase === "closed") return;
    const { byId, watches, queues } = this.#parts;
    connection.phase = "closed";
    this.#parts.inboxes.drop(connection);
    byId.delete(connection.id);
    this.silent.remove(connection);
    watches.removeConnection(connection.id);
    const { session, queue } = connection;
    if (session !== null && session.connection === connection.id) {
      session.connection = 0;
      this.#dropReady(queue);
      queues.abandon(session, queue);
    }
  }

  /** Drops the requests at the head of a closed connection's queue that were only waiting for their reply. */
  #dropReady(queue: Fifo<Request>): void {
    const { pressure, stats, turn } = this.#parts;
    for (let next = queue.peek(); next !== undefined && !next.isPending; next = queue.peek()) {
      queue.shift();
      stats.summaries.read_commitproc_time_ms.add(turn.elapsedMs - next.receivedAtMs);
      if (next.rejection === ErrorCode.OK) stats.countOperation(next.operation);
      stats.counters.stale_replies++;
      pressure.finished(next);
    }
  }

  /** Closes the connections whose idle timeout has expired. */
  closeSilent(): void {
    const { stats, turn } = this.#parts;
    for (const connection of this.silent.takeExpired(turn.elapsedMs)) {
      stats.counters.sessionless_connections_expired++;
      this.expire(connection, `nothing was received for more than ${connection.silenceLimitMs} ms`);
    }
  }
}
