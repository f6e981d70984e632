import { MOVE_LEASE } from "../../protocol/move-wire.ts";

const NEVER = Number.POSITIVE_INFINITY;
const MOVE_MS_MAX = 5_000;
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

  /**
   * When a move must be complete. A server warns of an expiry by closing the connection, which must not be hidden
   * beyond the lease. While the previous connection stays open, there is nothing to hide.
   */
  moveEndsMs(nowMs: number, isPreviousOpen: boolean): number {
    const endsMs = Math.min(nowMs + this.timeoutMs * MOVE, nowMs + MOVE_MS_MAX, this.leaseEndsMs);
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
