import { formatAddress } from "../connect-string.ts";
import { resumeAttemptMs } from "../machine/attempts.ts";
import type { LinkFailure } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import type { MoveDeadlines } from "./move-deadlines.ts";
import type { Negotiation } from "./negotiation.ts";
import type { ServerRotation } from "./server-rotation.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** By default, servers raise a shorter session timeout to this. */
const TIMEOUT_MS_MIN = 4_000;

/** What follows a failed attempt: another one, a pause, or the connection loss that the application sees. */
export type SearchStep = { dial: DialTarget } | { pauseMs: number } | { failure: LinkFailure };

/**
 * Tells `SessionMover` how long to wait for a server, and what to do when a server has not taken the session. Times are
 * monotonic milliseconds.
 */
export interface ServerSearch {
  /** How long a server may take for the handshake, and again for the login. */
  readonly attemptMs: number;
  /** @param isFinal whether another attempt with this server would fail in the same way */
  attemptFailed(server: DialTarget, failure: LinkFailure, isFinal: boolean, nowMs: number): SearchStep;
}

/** The first connection of our own client gets one attempt without a limit, because that client has its own retries. */
export const SINGLE_ATTEMPT: ServerSearch = {
  attemptMs: NEVER,
  attemptFailed: (_, failure) => ({ failure }),
};

/** The search for a proxied connection's first server. It has one round, which the application repeats by reconnecting. */
export class FirstSearch implements ServerSearch {
  readonly #rotation: ServerRotation;
  readonly #negotiation: Negotiation;
  #timeouts = 0;

  constructor(rotation: ServerRotation, negotiation: Negotiation) {
    this.#rotation = rotation;
    this.#negotiation = negotiation;
  }

  /**
   * Creating a session waits for the disks, so that attempt gets the whole timeout. A dead server does not cost that
   * long, because `HedgedLink` asks other servers meanwhile.
   */
  get attemptMs(): number {
    const { request, isCreating } = this.#negotiation;
    if (request === undefined) return NEVER;
    const timeoutMs = Math.max(request.timeOut, TIMEOUT_MS_MIN);
    return isCreating ? timeoutMs : resumeAttemptMs(timeoutMs, this.#timeouts);
  }

  attemptFailed(server: DialTarget, failure: LinkFailure): SearchStep {
    if (failure.kind === "timeout") this.#timeouts++;
    // The server may have granted a session before the attempt failed, but the application has not been told of it.
    this.#negotiation.restart();
    this.#rotation.rejectedBy(server);
    this.#rotation.nextRound(true);
    const dial = this.#rotation.next();
    return dial === undefined ? { failure } : { dial };
  }
}

/** How a move begins. */
export interface MoveStart {
  /** Why the session leaves its server. */
  readonly cause: LinkFailure;
  /** When requests were first held back. */
  readonly startedMs: number;
  readonly isPreviousOpen: boolean;
}

/** The search for a session's next server. */
export class Move implements ServerSearch {
  readonly startedMs: number;
  /** When the move is given up, and the application sees a connection loss. */
  endsMs: number;
  /** Whether the connection that the session has left is still open. */
  isPreviousOpen: boolean;
  /** The last server that did not reply to a handshake in time. */
  silentServer: DialTarget | undefined;
  readonly #cause: LinkFailure;
  readonly #rotation: ServerRotation;
  readonly #deadlines: MoveDeadlines;
  /** Why the latest attempt has failed. */
  #obstacle = "no server has answered in time";
  /** The latest reason that a server has given. It explains more than a later reset or a server that is down. */
  #rejection: string | undefined;

  constructor(start: MoveStart, rotation: ServerRotation, deadlines: MoveDeadlines, nowMs: number) {
    this.startedMs = start.startedMs;
    this.isPreviousOpen = start.isPreviousOpen;
    this.#cause = start.cause;
    this.#rotation = rotation;
    this.#deadlines = deadlines;
    this.endsMs = deadlines.moveEndsMs(nowMs, start.isPreviousOpen);
  }

  get attemptMs(): number {
    return Math.min((this.endsMs - this.startedMs) / 2, resumeAttemptMs(this.#deadlines.timeoutMs, 0));
  }

  nextStep(nowMs: number): SearchStep {
    if (nowMs >= this.endsMs) return { failure: this.failure() };
    const dial = this.#rotation.next();
    if (dial !== undefined) return { dial };
    const pauseMs = this.#rotation.nextRound(this.isPreviousOpen);
    return pauseMs === undefined ? { failure: this.failure() } : { pauseMs };
  }

  attemptFailed(server: DialTarget, failure: LinkFailure, isFinal: boolean, nowMs: number): SearchStep {
    this.#obstacle = `${formatAddress(server)} ${failure.message}`;
    if (isFinal) {
      this.#rejection = this.#obstacle;
      this.#rotation.rejectedBy(server);
    }
    return this.nextStep(nowMs);
  }

  /**
   * The connection that the session has left has closed. That close may be a warning that the session is about to
   * expire, so the move must now end while the session is certain to exist (`MoveDeadlines.moveEndsMs`).
   */
  previousLost(nowMs: number): void {
    this.isPreviousOpen = false;
    this.endsMs = Math.min(this.endsMs, this.#deadlines.moveEndsMs(nowMs, false));
  }

  /** The connection loss that the application sees if the move is given up. */
  failure(obstacle: string = this.#rejection ?? this.#obstacle): LinkFailure {
    const message = `${this.#cause.message}, and the session could not move: ${obstacle}`;
    return { ...this.#cause, message, silentServer: this.silentServer };
  }
}
