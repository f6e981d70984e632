import { MOVE_LEASE } from "../../protocol/move-wire.ts";

const NEVER = Number.POSITIVE_INFINITY;
const MOVE_MS_MAX = 5_000;
// These are fractions of the session's timeout.
/**
 * The longest time that a move may take after its connection has closed. It equals the time for which a server keeps
 * its clients connected during an election.
 */
const MOVE = 1 / 3;
/** Every client gives a connection up when it has received nothing for this long (client-protocol 7.1). */
const READ_TIMEOUT = 2 / 3;
/** A silent server is left once the application has received nothing for this long. */
const SILENCE = 1 / 2;
/** A planned move begins only if at least this much of the lease is left. */
const LEASE_MIN = 1 / 8;
/** If less time than this is left for a move, waiting for a silent server to recover is the better chance. */
const MOVE_MIN = 1 / 24;

/**
 * Tells `SessionMover` when a session may leave its server, and by when the session must have reached the next one
 * (docs/internals/session-moves.md#no-lock-holder-outlives-its-session). The *lease* is the time for which a server has
 * reported that the session cannot expire. Times are monotonic milliseconds.
 */
export class MoveDeadlines {
  /** The session is certain to exist until this time. It is 0 until a server has reported that the session can move. */
  leaseEndsMs = 0;
  /** When the application last got a frame. */
  deliveredMs = NEVER;
  /** The negotiated session timeout. */
  timeoutMs = 0;

  /**
   * Extends the lease after a server has reported one. The lease counts from when the request or handshake was sent,
   * and not from when the report was read. A process that has been paused can find old reports in its socket, and would
   * otherwise trust a session that has expired.
   * @param requestMs when the oldest request without a reply was sent
   * @param leaseMs the lease that the server has reported for that request, or 0 if it has reported none
   */
  leased(handshakeMs: number, requestMs: number, leaseMs: number): void {
    const byRequestMs = leaseMs > 0 ? requestMs + leaseMs : 0;
    this.leaseEndsMs = Math.max(this.leaseEndsMs, handshakeMs + this.timeoutMs * MOVE_LEASE, byRequestMs);
  }

  /** When the application gives up a connection that stays silent. */
  get readTimeoutAtMs(): number {
    return this.deliveredMs + this.timeoutMs * READ_TIMEOUT;
  }

  /**
   * When a move must be complete, or else be reported as a connection loss.
   *
   * A server that is cut off closes its connections, to warn lock holders before their sessions can expire. A move
   * hides that close from the application. If the move outlasted the lease, the application could go on using a lock
   * that another client has acquired. While the previous connection stays open, no warning is hidden, so the move may
   * last until the application's read timeout.
   */
  moveEndsMs(nowMs: number, isPreviousOpen: boolean): number {
    const endsMs = Math.min(nowMs + this.timeoutMs * MOVE, nowMs + MOVE_MS_MAX, this.leaseEndsMs);
    return isPreviousOpen ? Math.max(endsMs, this.readTimeoutAtMs) : endsMs;
  }

  /** Whether enough of the lease is left for a *planned* move, which leaves a server that is still replying. */
  allowsPlannedMove(nowMs: number): boolean {
    return this.leaseEndsMs - nowMs >= this.timeoutMs * LEASE_MIN;
  }

  /**
   * Whether enough time is left to move away from a silent server.
   * @param mayClosePrevious whether the move itself can make that server close the connection, so that the move must
   *   end within the lease
   */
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
