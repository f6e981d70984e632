import { formatAddress } from "../connect-string.ts";
import type { LinkFailure } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import type { MoveAttempts } from "./move-attempts.ts";
import type { MoveDeadlines } from "./move-deadlines.ts";

/** How a move begins. */
export interface MoveStart {
  /** Why the session leaves its server. */
  readonly cause: LinkFailure;
  /** When requests were first held back. */
  readonly startedMs: number;
  readonly isPreviousOpen: boolean;
}

/** One move: what to try next and for how long, and what to report if it fails. Times are monotonic milliseconds. */
export class Move {
  readonly startedMs: number;
  /** Whether the connection that the session has left is still open. */
  isPreviousOpen: boolean;
  /** The last server that did not reply to a handshake in time. */
  silentServer: DialTarget | undefined;
  readonly #cause: LinkFailure;
  readonly #attempts: MoveAttempts;
  readonly #deadlines: MoveDeadlines;
  #endsMs: number;
  /** When the current attempt or pause ends. */
  #stepEndsMs = Number.POSITIVE_INFINITY;
  /** Why the latest attempt has failed. */
  #obstacle = "no server has answered in time";

  constructor(start: MoveStart, attempts: MoveAttempts, deadlines: MoveDeadlines, nowMs: number) {
    this.startedMs = start.startedMs;
    this.isPreviousOpen = start.isPreviousOpen;
    this.#cause = start.cause;
    this.#attempts = attempts;
    this.#deadlines = deadlines;
    this.#endsMs = deadlines.moveEndsMs(nowMs, start.isPreviousOpen);
  }

  get nextDeadline(): number {
    return Math.min(this.#stepEndsMs, this.#endsMs);
  }

  hasExpired(nowMs: number): boolean {
    return nowMs >= this.#endsMs;
  }

  /** Returns the server to dial now, "pause" between two rounds, or undefined if the move has failed. */
  nextStep(nowMs: number): DialTarget | "pause" | undefined {
    if (this.hasExpired(nowMs)) return undefined;
    const server = this.#attempts.next();
    if (server !== undefined) {
      this.#stepEndsMs = nowMs + Math.min((this.#endsMs - this.startedMs) / 2, this.#deadlines.attemptMsMax);
      return server;
    }
    const pauseMs = this.#attempts.nextRound(this.isPreviousOpen);
    if (pauseMs === undefined) return undefined;
    this.#stepEndsMs = nowMs + pauseMs;
    return "pause";
  }

  /** A server has taken the session, and gets all the remaining time for the login and the replay. */
  accepted(): void {
    this.#stepEndsMs = Number.POSITIVE_INFINITY;
  }

  /** @param isFinal whether another attempt with this server would fail in the same way */
  attemptFailed(server: DialTarget, failure: LinkFailure, isFinal: boolean): void {
    this.#obstacle = `${formatAddress(server)} ${failure.message}`;
    if (isFinal) this.#attempts.exclude(server);
  }

  previousLost(nowMs: number): void {
    this.isPreviousOpen = false;
    this.#endsMs = Math.min(this.#endsMs, this.#deadlines.moveEndsMs(nowMs, false));
  }

  /** The connection loss that the application sees if the move is given up. */
  failure(obstacle: string = this.#obstacle): LinkFailure {
    const message = `${this.#cause.message}, and the session could not move: ${obstacle}`;
    return { ...this.#cause, message, silentServer: this.silentServer };
  }
}
