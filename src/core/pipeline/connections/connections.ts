import type { Fifo } from "../../../base/fifo.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import type { AccessControl } from "../../auth/acl.ts";
import { mergeIds } from "../../auth/auth-scheme.ts";
import type { ConnectionId } from "../../connection-id.ts";
import type { ConnectionOpened } from "../../ready.ts";
import { ExpiryBuckets } from "../../session/expiry-buckets.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import { forbidMove } from "../move/forbid-move.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { Turn } from "../turn.ts";
import type { BackPressure } from "./back-pressure.ts";
import { Connection, type Request } from "./connection.ts";
import { RequestLoad } from "./request-load.ts";
import type { SessionQueues } from "./session-queues.ts";

/** The dependencies of {@link Connections}. */
export interface ConnectionsDeps {
  readonly byId: Map<ConnectionId, Connection>;
  readonly sessionlessTimeoutMs: number;
  readonly accessControl: AccessControl;
  readonly watches: WatchManager;
  readonly queues: SessionQueues;
  readonly pressure: BackPressure;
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
  /** Connections whose handshake has just completed and that have buffered frames to process. */
  toResume: Connection[] = [];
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
    this.#parts.byId.set(connection.id, connection);
    this.touch(connection);
  }

  /** Restarts the connection's idle timeout. */
  touch(connection: Connection): void {
    this.silent.touch(connection, connection.silenceLimitMs, this.#parts.turn.elapsedMs);
  }

  /** Closes a connection after its pending output has been sent. */
  close(connection: Connection): void {
    if (connection.phase === "closed") return;
    this.#parts.outbox.close(connection);
    this.forget(connection);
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
    connection.held = [];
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
    const { outbox, stats, turn } = this.#parts;
    for (const connection of this.silent.takeExpired(turn.elapsedMs)) {
      stats.counters.sessionless_connections_expired++;
      outbox.event({
        kind: "connectionExpired",
        connection: connection.id,
        peerAddress: connection.peerAddress,
        session: connection.sessionId,
        reason: `nothing was received for more than ${connection.silenceLimitMs} ms`,
      });
      this.close(connection);
    }
  }
}
