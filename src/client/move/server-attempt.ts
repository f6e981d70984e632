import { ErrorCode } from "../../protocol/error-code.ts";
import { declinedBecause, intAt } from "../../protocol/move-wire.ts";
import { loginStepOf } from "../machine/authentication.ts";
import type { LoginResult } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import type { ConnectionTracker } from "./connection-tracker.ts";
import type { MoverOutput } from "./mover-io.ts";
import { type Negotiation, saslFrame } from "./negotiation.ts";
import type { SessionLogin } from "./session-login.ts";

/** The parts of a `SessionMover` that all its attempts share. */
export interface MovingSession {
  readonly negotiation: Negotiation;
  readonly tracker: ConnectionTracker;
  readonly sasl: SessionLogin;
  readonly output: MoverOutput;
}

/**
 * What an input has changed, or undefined if the attempt remains in its phase.
 * - `stepped`: the next phase has begun.
 * - `established`: the first connection is ready, and the application can have the reply to its handshake.
 * - `expired`: the server of a move has reported that the session has expired.
 * - `rejection`: why this server cannot be used. If `isFinal`, another attempt with it would fail in the same way.
 */
export type AttemptProgress =
  | "stepped"
  | "established"
  | "expired"
  | { readonly rejection: string; readonly isFinal: boolean }
  | undefined;

const rejected = (rejection: string, isFinal = true): AttemptProgress => ({ rejection, isFinal });

/**
 * One attempt of a `SessionMover` to put the session on one server. It sends the handshake, and has the mover's host
 * log in by SASL if that is needed. In a move, it then asks the server for the *replay*: the replies and events that
 * the previous server has not delivered (docs/internals/session-moves.md#a-move).
 */
export class ServerAttempt {
  phase: "dialling" | "open" | "handshaking" | "loggingIn" | "resuming" = "dialling";
  readonly #session: MovingSession;
  readonly #isMove: boolean;
  /** How many of the repeated auth packets have no reply yet. The application must not get those replies again. */
  #authReplies = 0;

  constructor(session: MovingSession, isMove: boolean) {
    this.#session = session;
    this.#isMove = isMove;
    session.sasl.hostUser = undefined;
  }

  /** Whether the server's frames are for the application. */
  get isReplaying(): boolean {
    return this.phase === "resuming" && this.#authReplies === 0;
  }

  opened(nowMs: number): void {
    this.phase = "open";
    this.sendHandshake(nowMs);
  }

  /** Does nothing until the connection is open and the application has sent its ConnectRequest. */
  sendHandshake(nowMs: number): void {
    const { negotiation, output } = this.#session;
    if (this.phase !== "open" || negotiation.request === undefined) return;
    this.phase = "handshaking";
    output.requests.addFrame(negotiation.nextRequest(this.#isMove, nowMs));
  }

  /** @throws JuteError */
  handshakeReplyReceived(frame: Uint8Array, { host }: DialTarget): AttemptProgress {
    const { negotiation, sasl, output } = this.#session;
    const outcome = negotiation.replyReceived(frame, this.#isMove);
    // A rejection of the first handshake is passed on, because the application must learn that its session has expired.
    if (outcome === "rejected") return this.#isMove ? "expired" : "established";
    if (outcome === "plain" && this.#isMove) return rejected(declinedBecause(0));
    if (!sasl.isNeeded(this.#isMove)) return this.#loggedIn();
    this.phase = "loggingIn";
    output.login = { kind: "start", host };
    return "stepped";
  }

  /** Takes the reply to a step of the login or to an auth packet. @throws JuteError */
  replyReceived(frame: Uint8Array): AttemptProgress {
    if (this.phase === "loggingIn") this.#session.output.login = loginStepOf(frame);
    else if (intAt(frame, 12) === ErrorCode.OK) this.#authReplies--;
    else return rejected("refused the session's credentials");
    return undefined;
  }

  loginStepped(result: LoginResult): AttemptProgress {
    const { sasl, output } = this.#session;
    if (result.kind === "send") return void output.requests.addFrame(saslFrame(result.token));
    if (result.kind !== "done")
      return rejected(`was left because ${result.message}`, result.kind === "failed");
    return sasl.isOtherUser
      ? rejected("has not confirmed the login as the session's user")
      : this.#loggedIn();
  }

  #loggedIn(): AttemptProgress {
    if (!this.#isMove) return "established";
    const { negotiation, tracker, output } = this.#session;
    this.phase = "resuming";
    this.#authReplies = tracker.credentials.length;
    output.requests.addBytes(tracker.encodeResume(negotiation.frameBytesMax));
    return "stepped";
  }
}
