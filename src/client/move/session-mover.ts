import { ErrorCode } from "../../protocol/error-code.ts";
import { FrameLengthError } from "../../protocol/frame.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { declinedBecause, intAt, MOVE_XID, MoveNotice } from "../../protocol/move-wire.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { formatAddress } from "../connect-string.ts";
import { loginStepOf } from "../machine/authentication.ts";
import { garbageFailure, undecodableFailure } from "../machine/link-failures.ts";
import type { LinkFailure, LoginResult, LoginStep } from "../machine/ready.ts";
import type { DialTarget } from "../machine/server-list.ts";
import { ConnectionTracker } from "./connection-tracker.ts";
import { FrameRelay } from "./frame-relay.ts";
import { Move } from "./move.ts";
import { MoveAttempts, targetKeyOf } from "./move-attempts.ts";
import { MoveDeadlines } from "./move-deadlines.ts";
import type { MoverOptions, MoverReady } from "./mover-io.ts";
import { Negotiation, saslFrame } from "./negotiation.ts";
import { RequestGate } from "./request-gate.ts";
import { requestKindOf } from "./request-kind.ts";
import { REPLY_HEADER_BYTES } from "./watch-effects.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** Servers with little memory may all decline more watches, and a move by choice must not cost the connection. */
const CHOSEN_WATCH_BYTES_MAX = 1024 * 1024;

/**
 * The state of the connection to the server. It is `pausing` between two rounds of a move. `relaying` follows the
 * frames, whereas `piping` only passes bytes, because the server does not offer moves.
 */
type Phase =
  | "dialing"
  | "handshaking"
  | "loggingIn"
  | "resuming"
  | "pausing"
  | "relaying"
  | "piping"
  | "ended";

/**
 * Relays one connection of an application, and continues it on another server when its own stops or dies (decision 51).
 * The application gets only frames that a server has sent. It is pure: each input is given the time, and
 * {@link takeReady} returns the work to do.
 */
export class SessionMover {
  readonly #options: MoverOptions;
  readonly #negotiation: Negotiation;
  readonly #tracker: ConnectionTracker;
  readonly #deadlines = new MoveDeadlines();
  readonly #requests: FrameRelay;
  readonly #replies: FrameRelay;
  readonly #gate: RequestGate;
  #phase: Phase = "dialing";
  #server: DialTarget;
  #isOpen = false;
  /** The servers to try if the first one fails. */
  #fallbacks: MoveAttempts | undefined;
  #move: Move | undefined;
  /** A move that begins when every request has its reply. */
  #planned: { readonly server: DialTarget | undefined; readonly sinceMs: number } | undefined;
  #nowMs = 0;
  /** The replies that are due to repeated auth packets. */
  #ownReplies = 0;
  #hangsUp = false;
  #dial: DialTarget | undefined;
  #probes: readonly DialTarget[] | undefined;
  #login: LoginStep | undefined;
  #moved: MoverReady["moved"];
  #ended: LinkFailure | undefined;

  constructor(options: MoverOptions) {
    this.#options = options;
    this.#negotiation = new Negotiation(options.marksResume);
    this.#tracker = new ConnectionTracker(options.watchBytesMax);
    const repeatsSasl = options.login?.onFirst === false;
    this.#gate = new RequestGate(this.#tracker, (frame) =>
      requestKindOf(frame, this.#negotiation.frameBytesMax, repeatsSasl),
    );
    this.#requests = new FrameRelay(options.requestBytesMax);
    this.#replies = new FrameRelay(options.replyBytesMax);
    this.#dial = this.#server = options.server;
  }

  get server(): DialTarget | undefined {
    return this.#phase === "relaying" || this.#phase === "piping" ? this.#server : undefined;
  }

  get sessionId(): SessionId | undefined {
    return this.#negotiation.sessionId;
  }

  /** Whether the first server has offered moves. It is undefined until that server has granted a session. */
  get isOffered(): boolean | undefined {
    return this.sessionId === undefined ? undefined : this.#negotiation.isOffered;
  }

  /** Whether it passes all bytes on unchanged from now on. */
  get isPiping(): boolean {
    return this.#phase === "piping";
  }

  get isMovable(): boolean {
    return this.#phase === "relaying" && this.#deadlines.leaseEndsMs > 0 && this.#canMove;
  }

  /** Whether new requests are held back until a move is complete. */
  get isMoving(): boolean {
    return this.#move !== undefined || this.#planned !== undefined;
  }

  /** Whether the host must keep the connection that the session has left open, and report nothing but its close. */
  get keepsPrevious(): boolean {
    return this.#move?.isPreviousOpen === true;
  }

  /** Whether the replies to probes are still of use. */
  get isProbing(): boolean {
    return this.#phase === "relaying" && this.#deadlines.isProbing;
  }

  /** The size of the requests that are pending, not sent yet, or incomplete. */
  get bufferedBytes(): number {
    return this.#tracker.bytes + this.#gate.bytes + this.#requests.pendingBytes;
  }

  /** The monotonic time in milliseconds at which the next tick is due, or Infinity. */
  get nextDeadline(): number {
    if (this.#move !== undefined) return this.#move.nextDeadline;
    return this.#phase === "relaying" ? this.#deadlines.probeAtMs(this.#tracker.awaitedSinceMs) : NEVER;
  }

  get #canMove(): boolean {
    return this.#tracker.canMove && this.#options.mayMove?.() !== false;
  }

  takeReady(): MoverReady {
    const ready = {
      hangsUp: this.#hangsUp,
      dial: this.#dial,
      probes: this.#probes,
      toServer: this.#requests.take(),
      toApplication: this.#replies.take(),
      login: this.#login,
      moved: this.#moved,
      ended: this.#ended,
    };
    this.#hangsUp = false;
    this.#dial = this.#probes = this.#login = this.#moved = this.#ended = undefined;
    return ready;
  }

  /** Takes the time of an input. Returns false if the connection has ended. */
  #advance(nowMs: number): boolean {
    this.#nowMs = nowMs;
    // The application may have reconnected to a server that records no move, and must keep its session there.
    if (this.#options.isProxied === true && nowMs >= this.#deadlines.readTimeoutAtMs) {
      if (this.#move !== undefined) this.#end(this.#move.failure());
      else if (!this.#tracker.isPinned) this.#tracker.pin();
    }
    return this.#phase !== "ended";
  }

  // The application

  /** Takes bytes of the application, beginning with its ConnectRequest. They must not be modified afterwards. */
  fromApplication(bytes: Uint8Array, nowMs: number): void {
    if (this.#phase === "piping") this.#requests.addBytes(bytes);
    else if (this.#advance(nowMs))
      try {
        this.#requests.filter(bytes, this.#request);
      } catch (error) {
        if (!(error instanceof FrameLengthError || error instanceof JuteError)) throw error;
        this.#end({ kind: "protocol", message: `was left because of a malformed request: ${error.message}` });
      }
  }

  readonly #request = (frame: Uint8Array): boolean => {
    if (!this.#negotiation.hasRequest) {
      this.#negotiation.requested(frame);
      if (this.#isOpen) this.#sendHandshake();
      return false;
    }
    if (this.#phase === "relaying") return this.#gate.passes(frame, this.#planned !== undefined, this.#nowMs);
    this.#gate.hold(frame);
    return false;
  };

  /** Begins a planned move if it is due, or else sends the held requests that may go now. */
  #proceed(): void {
    if (this.#phase !== "relaying") return;
    if (this.#planned !== undefined && !this.#mayPlanMove) this.#planned = undefined;
    if (this.#planned === undefined) this.#gate.release(this.#requests, this.#nowMs);
    else if (this.#tracker.isQuiet)
      this.#begin({ kind: "lost", message: "was left for another server" }, this.#planned.server, true);
  }

  /** Moves to `server` as soon as no request is in flight. Returns false, and stays, if the session cannot move. */
  moveTo(server: DialTarget, nowMs: number): boolean {
    if (!this.#advance(nowMs) || !this.mayChooseToMove || !this.#mayPlanMove) return false;
    this.#planned = { server, sinceMs: this.#planned?.sinceMs ?? nowMs };
    this.#proceed();
    return true;
  }

  get mayChooseToMove(): boolean {
    return this.isMovable && this.#tracker.watchBytes <= CHOSEN_WATCH_BYTES_MAX;
  }

  get #mayPlanMove(): boolean {
    return this.isMovable && this.#deadlines.allowsPlannedMove(this.#nowMs);
  }

  // A silent server

  /** The host has its own evidence that the server is silent, so others are probed at once. */
  suspectServer(nowMs: number): void {
    if (this.#phase !== "relaying") return;
    this.#deadlines.suspect();
    this.tick(nowMs);
  }

  /** A server has replied to a probe. It can replay from `journalStart`. */
  probeReplyReceived(server: DialTarget, journalStart: Zxid, nowMs: number): void {
    if (!this.#advance(nowMs) || !this.isProbing || !this.#mayLeaveFor(server)) return;
    const message = `sent nothing for ${Math.round(nowMs - this.#deadlines.receivedMs)} ms`;
    if (journalStart <= this.#tracker.position) this.#begin({ kind: "lost", message }, server, true);
  }

  /** A server closes a connection when its session's handshake arrives, or when the leader rejects its write. */
  #mayLeaveFor(server: DialTarget): boolean {
    const mayClose = !this.#tracker.isQuiet || targetKeyOf(server) === targetKeyOf(this.#server);
    return this.mayChooseToMove && this.#deadlines.allowsLeavingSilent(this.#nowMs, mayClose);
  }

  /** The connection of {@link keepsPrevious} has closed. */
  previousLost(nowMs: number): void {
    if (!this.#advance(nowMs) || this.#move === undefined) return;
    this.#move.previousLost(nowMs);
    this.tick(nowMs);
  }

  // The server

  /** The connection that was dialled last is open. */
  opened(nowMs: number): void {
    if (!this.#advance(nowMs)) return;
    this.#isOpen = true;
    if (this.#negotiation.hasRequest) this.#sendHandshake();
  }

  #sendHandshake(): void {
    this.#phase = "handshaking";
    this.#requests.addFrame(this.#negotiation.nextRequest(this.#move !== undefined, this.#nowMs));
  }

  /** Takes bytes of the server. They must stay valid until the next `Ready` has been performed. */
  fromServer(bytes: Uint8Array, nowMs: number): void {
    if (this.#phase === "piping") {
      this.#replies.addBytes(bytes);
      return;
    }
    if (!this.#advance(nowMs)) return;
    this.#deadlines.received(nowMs);
    try {
      this.#replies.filter(bytes, this.#reply);
    } catch (error) {
      if (error instanceof FrameLengthError)
        this.#unusable(garbageFailure(error.length, this.#options.replyBytesMax));
      else if (error instanceof JuteError) this.#unusable(undecodableFailure(error.message));
      else throw error;
    }
    this.#proceed();
  }

  #unusable(failure: LinkFailure): void {
    if (this.#phase === "handshaking") this.#attemptFailed(failure, true);
    else this.#end(failure);
  }

  readonly #reply = (frame: Uint8Array): boolean => {
    // A ConnectResponse begins with the protocol version, 0.
    if (this.#phase === "handshaking" && (this.#move === undefined || intAt(frame, 0) !== MOVE_XID)) {
      this.#handshakeReplyReceived(frame);
      return false;
    }
    if (frame.length < REPLY_HEADER_BYTES) throw new JuteError(`a reply of ${frame.length} bytes`);
    const xid = intAt(frame, 0);
    if (xid === MOVE_XID) this.#notice(frame);
    else if (this.#phase === "loggingIn") this.#login = loginStepOf(frame);
    else if (this.#ownReplies === 0) {
      this.#deadlines.deliveredMs = this.#nowMs;
      return this.#tracker.received(frame, xid);
    } else if (intAt(frame, 12) === ErrorCode.OK) this.#ownReplies--;
    else this.#attemptFailed({ kind: "rejected", message: "refused the session's credentials" }, true);
    return false;
  };

  #handshakeReplyReceived(frame: Uint8Array): void {
    const outcome = this.#negotiation.replyReceived(frame, this.#move !== undefined);
    const { login } = this.#options;
    if (this.#move !== undefined && outcome !== "offered") {
      if (outcome === "plain") this.#attemptFailed({ kind: "rejected", message: declinedBecause(0) }, true);
      else this.#giveUp(this.#move, "reports that the session has expired");
      return;
    }
    this.#move?.accepted();
    if (outcome === "rejected" || login === undefined || (this.#move === undefined && !login.onFirst))
      this.#loggedIn();
    else {
      this.#phase = "loggingIn";
      this.#login = { kind: "start", host: this.#server.host };
    }
  }

  /** Takes the result of the login step that the host has performed. */
  loginStepped(result: LoginResult, nowMs: number): void {
    if (!this.#advance(nowMs) || this.#phase !== "loggingIn") return;
    if (result.kind === "send") this.#requests.addFrame(saslFrame(result.token));
    else if (result.kind === "done") this.#loggedIn();
    else this.#attemptFailed({ kind: "rejected", message: `was left because ${result.message}` }, true);
    this.#proceed();
  }

  #loggedIn(): void {
    const negotiation = this.#negotiation;
    if (this.#move !== undefined) {
      this.#phase = "resuming";
      this.#ownReplies = this.#tracker.credentials.length;
      this.#requests.addBytes(this.#tracker.encodeResume(negotiation.frameBytesMax));
      return;
    }
    this.#replies.addFrame(negotiation.response);
    this.#phase = negotiation.isOffered ? "relaying" : "piping";
    if (negotiation.isOffered) {
      this.#deadlines.start(negotiation.timeoutMs, this.#nowMs);
      return;
    }
    this.#replies.addBytes(this.#replies.restart());
    this.#gate.releaseUntracked(this.#requests);
    this.#requests.addBytes(this.#requests.restart());
  }

  #notice(frame: Uint8Array): void {
    const notice = intAt(frame, 12);
    const value = intAt(frame, REPLY_HEADER_BYTES);
    if (notice === MoveNotice.declined)
      this.#attemptFailed({ kind: "rejected", message: declinedBecause(value) }, true);
    else if (notice === MoveNotice.stay) {
      if (this.#move === undefined) this.#tracker.pin();
      else this.#giveUp(this.#move, "has closed the connection on purpose");
    } else if (notice === MoveNotice.displaced) {
      // Unless a stray handshake of our own explains it, another connection has resumed the session.
      if (this.#move === undefined && this.#negotiation.pendingHandshakes === 0) this.#tracker.pin();
    } else if (notice === MoveNotice.leave) {
      // With one address, the session gets its server's remaining replies, and tries that address after the close.
      const hasChoice = this.#options
        .servers()
        .some((other) => targetKeyOf(other) !== targetKeyOf(this.#server));
      if (this.#move === undefined && hasChoice)
        this.#planned ??= { server: undefined, sinceMs: this.#nowMs };
    } else if (notice === MoveNotice.position || notice === MoveNotice.resumed) {
      this.#tracker.advance(zxidFromHalves(intAt(frame, 4), intAt(frame, 8)));
      const requestMs = Math.min(this.#tracker.awaitedSinceMs, this.#nowMs);
      this.#deadlines.leased(this.#negotiation.sentMs, requestMs, value);
      if (notice === MoveNotice.resumed && this.#phase === "resuming") this.#resumed();
    }
  }

  #resumed(): void {
    this.#moved = { server: this.#server, pauseMs: this.#nowMs - this.#move!.startedMs };
    this.#move = undefined;
    this.#phase = "relaying";
    this.#requests.addBytes(this.#tracker.encodePending());
  }

  /** The connection that was dialled last has failed or closed. */
  lost(failure: LinkFailure, nowMs: number): void {
    if (!this.#advance(nowMs) || this.#phase === "pausing") return;
    if (this.server === undefined) this.#attemptFailed(failure, false);
    else if (this.isMovable && nowMs < this.#deadlines.leaseEndsMs)
      this.#begin(failure, this.#planned?.server, false);
    else this.#end(failure);
  }

  tick(nowMs: number): void {
    if (!this.#advance(nowMs) || nowMs < this.nextDeadline) return;
    const move = this.#move;
    if (move === undefined) {
      this.#deadlines.probed(nowMs);
      this.#probes = this.#options.servers().filter((server) => this.#mayLeaveFor(server));
      return;
    }
    if (this.#phase === "dialing" || this.#phase === "handshaking") move.silentServer = this.#server;
    if (move.hasExpired(nowMs)) this.#end(move.failure());
    else if (this.#phase === "pausing") this.#tryNext(move);
    else this.#attemptFailed({ kind: "timeout", message: "did not answer in time" }, false);
  }

  // The move

  #begin(cause: LinkFailure, preferred: DialTarget | undefined, isPreviousOpen: boolean): void {
    if (!this.#tracker.countMove()) {
      this.#end(cause);
      return;
    }
    const start = { cause, startedMs: this.#planned?.sinceMs ?? this.#nowMs, isPreviousOpen };
    const attempts = new MoveAttempts(this.#options.servers, this.#server, preferred);
    this.#move = new Move(start, attempts, this.#deadlines, this.#nowMs);
    this.#planned = undefined;
    this.#tryNext(this.#move);
  }

  /** @param isFinal whether another attempt with this server would fail in the same way */
  #attemptFailed(failure: LinkFailure, isFinal: boolean): void {
    if (this.#move !== undefined) {
      this.#move.attemptFailed(this.#server, failure, isFinal);
      this.#tryNext(this.#move);
      return;
    }
    if (this.#options.triesOthersFirst && this.#phase !== "loggingIn")
      this.#fallbacks ??= new MoveAttempts(this.#options.servers, this.#server);
    this.#fallbacks?.exclude(this.#server);
    const server = this.#phase === "loggingIn" ? undefined : this.#fallbacks?.next();
    if (server === undefined) this.#end(failure);
    else this.#connect(server);
  }

  #tryNext(move: Move): void {
    // A replay that was cut short may have left the session in a state that cannot move.
    const step = this.#tracker.canMove ? move.nextStep(this.#nowMs) : undefined;
    if (step === undefined) this.#end(move.failure());
    else if (step === "pause") this.#hangUp("pausing");
    else this.#connect(step);
  }

  #connect(server: DialTarget): void {
    this.#hangUp("dialing");
    this.#dial = this.#server = server;
  }

  #hangUp(phase: Phase): void {
    this.#phase = phase;
    this.#hangsUp = true;
    this.#isOpen = false;
    this.#ownReplies = 0;
    this.#dial = this.#probes = this.#login = undefined;
    this.#requests.take();
    this.#replies.restart();
  }

  /** Ends the move because of what the current server has sent. */
  #giveUp(move: Move, what: string): void {
    this.#end(move.failure(`${formatAddress(this.#server)} ${what}`));
  }

  #end(failure: LinkFailure): void {
    this.#hangUp("ended");
    this.#move = this.#planned = undefined;
    this.#ended = failure;
  }
}
