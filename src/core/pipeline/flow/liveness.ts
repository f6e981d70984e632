import {
  CHECK_INTERVAL,
  CHECKED_SILENCE,
  CLIENT_SILENCE_MAX,
  checkedSilence,
  isTakingReplies,
  LEASE,
  OUTPUT_BYTES_SMALL,
  type OutputStatus,
  PROXY_PING_XID,
  WAITING_SILENCE,
} from "../../../protocol/flow-control.ts";
import type { InputUnread } from "../../ready.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** For this many timeouts, the wait of a silent owner of ephemerals for a client limit is a sign of life. */
const LIMITED_SILENCE = 9 / 8;
/**
 * An overdue backlog runs this fraction of the timeout after the last sign of life. With the wait for a check, that is
 * less than a third, so a client that is cut off after its last reply times out before its session expires.
 */
const CREDIT_DELAY = 1 / 4;

/**
 * Decides what keeps a session alive: the arrival of a request, and for a client whose pings cannot be expected, the
 * progress of its output. The execution of a request proves nothing, because its client may have died since.
 */
export class Liveness {
  nextDeadline: number = NEVER;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Records the arrival of a request. */
  heard(connection: Connection, isPing: boolean): void {
    const nowMs = this.#context.turn.elapsedMs;
    connection.heardMs = nowMs;
    connection.isPinging = isPing;
    this.#keepAlive(connection);
    const checkMs = nowMs + connection.silenceLimitMs * (isPing ? CHECKED_SILENCE : WAITING_SILENCE);
    if (checkMs < this.nextDeadline) this.nextDeadline = Math.ceil(checkMs);
  }

  /** Records the arrival of a ping. After a proxy's own, the acknowledgements are known not to be the client's. */
  pinged(connection: Connection, xid: number): void {
    connection.isPinging = true;
    if (xid !== PROXY_PING_XID) this.heard(connection, true);
    else if (!this.#isLimitOverdue(connection)) this.#keepAlive(connection);
  }

  /** Takes over a connection that was held during an election, which has restarted the timeout of its session. */
  adopt(connection: Connection): void {
    this.nextDeadline = connection.aliveMs = this.#context.turn.elapsedMs;
    if (connection.backlog !== undefined) this.heard(connection, false);
  }

  #keepAlive(connection: Connection): void {
    const { leases, sessions, turn } = this.#context;
    const { session } = connection;
    connection.aliveMs = turn.elapsedMs;
    if (session !== null && sessions.touch(session, turn.elapsedMs)) leases?.active(session);
  }

  /** Asks the host about the output of the silent clients. */
  tick(): void {
    const { connections, outbox, turn } = this.#context;
    const nowMs = turn.elapsedMs;
    if (nowMs < this.nextDeadline) return;
    let nextMs = NEVER;
    for (const connection of connections.byId.values()) {
      if (connection.phase !== "open" || connection.flow.service === "ended") continue;
      const { aliveMs, backlog, heardMs, silenceLimitMs, uncheckedBytes } = connection;
      const silence = checkedSilence(expectsPings(connection), uncheckedBytes, isDelayed(connection));
      const checkMs = heardMs + silenceLimitMs * silence;
      if (this.#isLimitOverdue(connection)) {
        // The backlog runs on credit, in time for a healthy client to take its replies and ping.
        if (nowMs - aliveMs >= silenceLimitMs * CREDIT_DELAY) backlog!.urgent = backlog!.length;
      } else if (checkMs <= nowMs && (uncheckedBytes > OUTPUT_BYTES_SMALL || isDelayed(connection)))
        outbox.event({ kind: "outputQueried", connection: connection.id });
      // The reply to a request may still be to come.
      const dueMs = expectsPings(connection) ? checkMs : heardMs + silenceLimitMs * WAITING_SILENCE;
      nextMs = Math.min(nextMs, Math.max(dueMs, nowMs + silenceLimitMs * CHECK_INTERVAL));
    }
    this.nextDeadline = Math.ceil(nextMs);
  }

  /**
   * Whether a client limit has kept a silent owner of ephemerals waiting for too long. The client may be frozen,
   * so the wait no longer counts as a sign of life.
   */
  #isLimitOverdue({ backlog, heardMs, isLimited, sessionId, silenceLimitMs }: Connection): boolean {
    const { database, turn } = this.#context;
    if (!isLimited || backlog!.urgent > 0 || turn.elapsedMs - heardMs < silenceLimitMs * LIMITED_SILENCE)
      return false;
    return database.tree.ephemeralCountOf(sessionId) > 0;
  }

  /** A ping may be unread, unless the client had been silent for too long before. That keeps expiry bounded. */
  inputUnread(connection: Connection, unreadMs: number): void {
    const { connections, turn } = this.#context;
    const { aliveMs, heardMs, silenceLimitMs } = connection;
    if (turn.elapsedMs - aliveMs < silenceLimitMs * CHECKED_SILENCE) return;
    if (turn.elapsedMs - unreadMs - heardMs > silenceLimitMs * CLIENT_SILENCE_MAX) return;
    connections.touch(connection);
    this.#keepAlive(connection);
  }

  /** The same rule for a connection whose close has not reached its socket, which may go on delivering replies. */
  closeDelayed({ client, unreadMs }: InputUnread): void {
    if (client === undefined) return;
    const { connections, leases, sessions, turn } = this.#context;
    const session = sessions.get(client.sessionId);
    const silentMs = turn.elapsedMs - unreadMs - client.aliveMs;
    if (
      session &&
      silentMs <= session.timeoutMs * CLIENT_SILENCE_MAX &&
      sessions.touch(session, turn.elapsedMs)
    ) {
      leases?.active(session);
      client.closeByMs = Math.max(client.closeByMs, connections.closeDeadlineOf(session));
    } else client.closeByMs = NEVER;
  }

  outputChecked(connection: Connection, status: OutputStatus): void {
    const { connections, turn } = this.#context;
    connection.uncheckedBytes = status.pendingBytes;
    const silentMs = Math.round(turn.elapsedMs - connection.aliveMs);
    if (!expectsPings(connection) && isTakingReplies(status, isDelayed(connection))) {
      connections.touch(connection);
      this.#keepAlive(connection);
    } else if (
      silentMs >= connection.silenceLimitMs * LEASE &&
      (status.pendingBytes > OUTPUT_BYTES_SMALL || isDelayed(connection))
    ) {
      const reason = `its client has not taken all its replies, and has shown no sign of life for ${silentMs} ms`;
      connections.expire(connection, reason);
    }
  }
}

/** The machine of a frozen client goes on acknowledging, so a client that pings is judged by its pings alone. */
function expectsPings({ isPinging, isReadingPaused }: Connection): boolean {
  return isPinging && !isReadingPaused;
}

/** Whether flow control delays a request. Those that count in `requestBytes` but not in `load` are in the throttle. */
function isDelayed({ flow, isReadingPaused, load, requestBytes }: Connection): boolean {
  return flow.wait !== "none" || isReadingPaused || requestBytes > load.bytes;
}
