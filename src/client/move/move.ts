import { formatAddress } from "../connect-string.ts";
import type { LinkFailure } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import type { MoveAttempts } from "./move-attempts.ts";
import type { MoveDeadlines } from "./move-deadlines.ts";

/** Behind a load balancer, a server must send something within twice the probe's duration plus this. */
const CONTACT_MS = 200;
/** That time grows with each attempt, in case the servers have become busier since. */
const CONTACT_GROWTH = 1.25;

/** How a move begins. */
export interface MoveStart {
  /** Why the session leaves its server. */
  readonly cause: LinkFailure;
  /** When requests were first held back. */
  readonly startedMs: number;
  readonly isPreviousOpen: boolean;
  /** How long a probe took, if the session leaves a silent server. */
  readonly probeMs?: number | undefined;
}

/** One move: what to try next and for how long, and what to report if it fails. Times are monotonic milliseconds. */
export class Move {
  readonly startedMs: number;
  endsMs: number;
  /** Whether the connection that the session has left is still open. */
  isPreviousOpen: boolean;
  /** The last server that did not reply to a handshake in time. */
  silentServer: DialTarget | undefined;
  readonly #cause: LinkFailure;
  readonly #attempts: MoveAttempts;
  readonly #deadlines: MoveDeadlines;
  #contactMs: number;
  /** Why the latest attempt has failed. */
  #obstacle = "no server has answered in time";

  constructor(start: MoveStart, attempts: MoveAttempts, deadlines: MoveDeadlines, nowMs: number) {
    this.startedMs = start.startedMs;
    this.isPreviousOpen = start.isPreviousOpen;
    this.#cause = start.cause;
    this.#attempts = attempts;
    this.#deadlines = deadlines;
    const probeMs = attempts.mayBeBalanced ? start.probeMs : undefined;
    this.#contactMs = CONTACT_MS + 2 * (probeMs ?? Number.POSITIVE_INFINITY);
    this.endsMs = deadlines.moveEndsMs(nowMs, start.isPreviousOpen);
  }

  /** How long a running server may take for the handshake, and again for the login. */
  get attemptMs(): number {
    return Math.min((this.endsMs - this.startedMs) / 2, this.#deadlines.attemptMsMax);
  }

  /** Returns the server to dial and its time to respond, a pause without a server, or undefined if the move has failed. */
  nextStep(nowMs: number): { readonly server?: DialTarget; readonly ms: number } | undefined {
    if (nowMs >= this.endsMs) return undefined;
    const server = this.#attempts.next();
    if (server === undefined) {
      const ms = this.#attempts.nextRound(this.isPreviousOpen);
      return ms === undefined ? undefined : { ms };
    }
    const ms = Math.min(this.attemptMs, this.#contactMs);
    this.#contactMs *= CONTACT_GROWTH;
    return { server, ms };
  }

  /** @param isFinal whether another attempt with this server would fail in the same way */
  attemptFailed(server: DialTarget, failure: LinkFailure, isFinal: boolean): void {
    this.#obstacle = `${formatAddress(server)} ${failure.message}`;
    if (isFinal) this.#attempts.rejectedBy(server);
  }

  previousLost(nowMs: number): void {
    this.isPreviousOpen = false;
    this.endsMs = Math.min(this.endsMs, this.#deadlines.moveEndsMs(nowMs, false));
  }

  /** The connection loss that the application sees if the move is given up. */
  failure(obstacle: string = this.#obstacle): LinkFailure {
    const message = `${this.#cause.message}, and the session could not move: ${obstacle}`;
    return { ...this.#cause, message, silentServer: this.silentServer };
  }
}
