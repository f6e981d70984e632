import { MOVE_LEASE } from "../../protocol/move-wire.ts";
import type { ConnectRequest } from "../../protocol/records/proto.ts";

const NEVER = Number.POSITIVE_INFINITY;
const MOVE_MS_MAX = 5_000;
/** As for a direct client. With less, a slow ensemble would admit direct clients only. */
const NEW_SESSION_MS_MAX = 10_000;
/** By default, servers raise a shorter session timeout to this. */
const TIMEOUT_MS_MIN = 4_000;
// These are fractions of the session's timeout.
/** The longest move after a connection has closed, as for a hold. */
const MOVE = 1 / 3;
/** Every client gives a connection up when it has received nothing for this long (client-protocol 7.1). */
const READ_TIMEOUT = 2 / 3;
/** A silent server is left once the application has received nothing for this long. */
const SILENCE = 1 / 2;
/** The least lease that a planned move needs. */
const LEASE_MIN = 1 / 8;
/** With less time for the move than this, a silent server is the better chance. */
const MOVE_MIN = 1 / 24;

/** Decides when a session may leave its server, and by when it must have arrived. Times are monotonic milliseconds. */
export class MoveDeadlines {
  /** The session is certain to exist until then. A server starts the lease when the session can move. */
  leaseEndsMs = 0;
  /** When the application last got a frame. */
  deliveredMs = NEVER;
  /** The negotiated session timeout. */
  timeoutMs = 0;

  /** A lease counts from the sending of a request, because a paused process can find old notices in its socket. */
  leased(handshakeMs: number, requestMs: number, leaseMs: number): void {
    const byRequestMs = leaseMs > 0 ? requestMs + leaseMs : 0;
    this.leaseEndsMs = Math.max(this.leaseEndsMs, handshakeMs + this.timeoutMs * MOVE_LEASE, byRequestMs);
  }

  /** When the application gives up a connection that stays silent. */
  get readTimeoutAtMs(): number {
    return this.deliveredMs + this.timeoutMs * READ_TIMEOUT;
  }

  get attemptMsMax(): number {
    return this.#moveMsMax / 2;
  }

  get #moveMsMax(): number {
    return Math.min(this.timeoutMs * MOVE, MOVE_MS_MAX);
  }

  /**
   * When a move must be complete. A server warns of an expiry by closing the connection, which must not be hidden
   * beyond the lease. While the previous connection stays open, there is nothing to hide.
   */
  moveEndsMs(nowMs: number, isPreviousOpen: boolean): number {
    const endsMs = Math.min(nowMs + this.#moveMsMax, this.leaseEndsMs);
    return isPreviousOpen ? Math.max(endsMs, this.readTimeoutAtMs) : endsMs;
  }

  allowsPlannedMove(nowMs: number): boolean {
    return this.leaseEndsMs - nowMs >= this.timeoutMs * LEASE_MIN;
  }

  /** @param mayClosePrevious whether the move itself can make the silent server close the connection */
  allowsLeavingSilent(nowMs: number, mayClosePrevious: boolean): boolean {
    const endsMs = Math.min(this.readTimeoutAtMs, mayClosePrevious ? this.leaseEndsMs : NEVER);
    return nowMs < endsMs - this.timeoutMs * MOVE_MIN;
  }

  /** When a silent server must be left for the move to end in time. An idle client's lease can end first. */
  get leaveByMs(): number {
    return Math.min(
      this.deliveredMs + this.timeoutMs * SILENCE,
      this.leaseEndsMs - this.timeoutMs * LEASE_MIN,
    );
  }
}

/**
 * How long a server may take for the handshake, and again for the login, with which a proxied connection begins.
 * A new session waits for the disks, and divides its timeout among the addresses as a direct client does. A resumed
 * one has little time left. Each timeout doubles the next, in case all servers are slow.
 */
export function firstAttemptMs(request: ConnectRequest, addresses: number, timeouts: number): number {
  const timeoutMs = Math.max(request.timeOut, TIMEOUT_MS_MIN);
  const ms = request.sessionId.isZero()
    ? Math.min(timeoutMs / Math.min(addresses, 3), NEW_SESSION_MS_MAX)
    : Math.min(timeoutMs * MOVE, MOVE_MS_MAX) / 2;
  return ms * 2 ** Math.min(timeouts, 2);
}
