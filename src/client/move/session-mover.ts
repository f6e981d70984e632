import { invariant } from "../../base/invariant.ts";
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
import { firstAttemptMs, MoveDeadlines } from "./move-deadlines.ts";
import type { MoverOptions, MoverReady } from "./mover-io.ts";
import { Negotiation, saslFrame } from "./negotiation.ts";
import { RequestGate } from "./request-gate.ts";
import { requestKindOf } from "./request-kind.ts";
import { SessionLogin } from "./session-login.ts";
import { SilenceDetector } from "./silence-detector.ts";
import { REPLY_HEADER_BYTES, readerAt } from "./watch-effects.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** Servers with little memory may all decline more watches, and a silent server may yet recover. */
const LEAVING_WATCH_BYTES_MAX = 1024 * 1024;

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
  readonly #negotiation = new Negotiation();
  readonly #tracker: ConnectionTracker;
  readonly #deadlines = new MoveDeadlines();
  readonly #silence = new SilenceDetector(this.#deadlines);
  readonly #sasl: SessionLogin;
  readonly #requests: FrameRelay;
  readonly #replies: FrameRelay;
  readonly #gate: RequestGate;
  #phase: Phase = "dialing";
  #server: DialTarget;
  #isOpen = false;
  /** The servers to try if the first one fails. */
  #fallbacks: MoveAttempts | undefined;
  #firstTimeouts = 0;
  #move: Move | undefined;
  /** When the server announced its stop. The move begins when every request has its reply. */
  #plannedMs: number | undefined;
  /** The deadline of the current handshake, login or pause. */
  #stepEndsMs = NEVER;
  #nowMs = 0;
  /** The replies that are due to repeated auth packets. */
  #ownReplies = 0;
  #failed: LinkFailure | undefined;
  #hangsUp = false;
  #dial: DialTarget | undefined;
  #probes: readonly DialTarget[] | undefined;
  #login: LoginStep | undefined;
  #moved: MoverReady["moved"];
  #ended: LinkFailure | undefined;

  constructor(options: MoverOptions) {
    this.#options = options;
    this.#tracker = new ConnectionTracker(options.watchBytesMax);
    this.#sasl = new SessionLogin(options.login, this.#tracker);
    this.#gate = new RequestGate(this.#tracker, (frame) =>
      requestKindOf(frame, this.#negotiation.frameBytesMax),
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

  /** Whether it passes all bytes on unchanged from now on. */
  get isPiping(): boolean {
    return this.#phase === "piping";
  }

  get isMovable(): boolean {
    return this.#phase === "relaying" && this.#deadlines.leaseEndsMs > 0 && this.#canMove;
  }

  /** Whether new requests are held back until a move is complete. */
  get isMoving(): boolean {
    return this.#move !== undefined || this.#plannedMs !== undefined;
  }

  /** Whether the host must keep the connection that the session has left open, and report nothing but its close. */
  get keepsPrevious(): boolean {
    return this.#move?.isPreviousOpen === true;
  }

  /** Whether the replies to probes are still of use. */
  get isProbing(): boolean {
    return this.#phase === "relaying" && this.#silence.isProbing;
  }

  /** The size of the requests that are pending, not sent yet, or incomplete. */
  get bufferedBytes(): number {
    return this.#tracker.bytes + this.#gate.bytes + this.#requests.pendingBytes;
  }

  /** The monotonic time in milliseconds at which the next tick is due, or Infinity. */
  get nextDeadline(): number {
    if (this.#phase !== "relaying") return Math.min(this.#stepEndsMs, this.#move?.endsMs ?? NEVER);
    return this.isMovable ? this.#silence.nextDeadline(this.#tracker.awaitedSinceMs) : NEVER;
  }

  get #canMove(): boolean {
    return this.#tracker.canMove && this.#sasl.allowsMove && this.#options.mayMove?.() !== false;
  }

  takeReady(): MoverReady {
    const ready = {
      failed: this.#failed,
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
    this.#failed = this.#dial = this.#probes = this.#login = this.#moved = this.#ended = undefined;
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
    if (this.#negotiation.request === undefined) {
      this.#negotiation.requested(frame);
      this.#limitStep();
      if (this.#isOpen) this.#sendHandshake();
      return false;
    }
    if (this.#phase === "relaying")
      return this.#gate.passes(frame, this.#plannedMs !== undefined, this.#nowMs);
    // During a move, a ping joins the pending ones, which are sent after the replay.
    if (this.#move === undefined) this.#gate.hold(frame);
    else this.#gate.passes(frame, true, this.#nowMs);
    return false;
  };

  /** Begins a planned move if it is due, or else sends the held requests that may go now. */
  #proceed(): void {
    if (this.#phase !== "relaying") return;
    if (this.#plannedMs !== undefined && !(this.isMovable && this.#deadlines.allowsPlannedMove(this.#nowMs)))
      this.#plannedMs = undefined;
    if (this.#plannedMs === undefined) this.#gate.release(this.#requests, this.#nowMs);
    else if (this.#tracker.isQuiet)
      this.#begin({ kind: "lost", message: "was left for another server" }, true);
  }

  // A silent server

  /** The host is not reading from the server, so its silence means nothing. */
  readingPaused(nowMs: number): void {
    this.#silence.received(nowMs);
  }

  /** A server has accepted the probe that began at `sentMs`. It can replay from `journalStart`. */
  probeAccepted(server: DialTarget, journalStart: Zxid, sentMs: number, nowMs: number): void {
    if (this.#advance(nowMs) && this.isProbing && journalStart <= this.#tracker.position)
      this.#silence.probeAccepted(targetKeyOf(server), nowMs - sentMs, nowMs);
  }

  #leaveOrProbe(): void {
    const silence = this.#silence;
    const servers = this.#options.servers().filter((server) => this.#mayLeaveFor(server));
    const ready = servers.filter((server) => silence.ready.has(targetKeyOf(server)));
    const message = `sent nothing for ${Math.round(this.#nowMs - silence.receivedMs)} ms`;
    silence.probed(this.#nowMs);
    if (ready.length === 0) this.#probes = servers;
    else this.#begin({ kind: "lost", message }, true, ready);
  }

  /** A server closes a connection when its session's handshake arrives, or when the leader rejects its write. */
  #mayLeaveFor(server: DialTarget): boolean {
    const mayClose = !this.#tracker.isQuiet || targetKeyOf(server) === targetKeyOf(this.#server);
    return (
      this.#tracker.watchBytes <= LEAVING_WATCH_BYTES_MAX &&
      this.#deadlines.allowsLeavingSilent(this.#nowMs, mayClose)
    );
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
    if (this.#negotiation.request !== undefined) this.#sendHandshake();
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
    this.#silence.received(nowMs);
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
    if (this.#move !== undefined && outcome !== "offered") {
      if (outcome === "plain") this.#attemptFailed({ kind: "rejected", message: declinedBecause(0) }, true);
      else this.#giveUp(this.#move, "reports that the session has expired");
      return;
    }
    this.#deadlines.timeoutMs = this.#negotiation.timeoutMs;
    if (outcome === "rejected" || !this.#sasl.isNeeded(this.#move !== undefined)) this.#loggedIn();
    else {
      this.#phase = "loggingIn";
      this.#limitStep();
      this.#login = { kind: "start", host: this.#server.host };
    }
  }

  /** Takes the result of the login step that the host has performed. */
  loginStepped(result: LoginResult, nowMs: number): void {
    if (!this.#advance(nowMs) || this.#phase !== "loggingIn") return;
    if (result.kind === "send") this.#requests.addFrame(saslFrame(result.token));
    else if (result.kind !== "done")
      this.#attemptFailed(
        { kind: "rejected", message: `was left because ${result.message}` },
        result.kind === "failed",
      );
    else if (this.#sasl.isOtherUser)
      this.#attemptFailed(
        { kind: "rejected", message: "has not confirmed the login as the session's user" },
        true,
      );
    else this.#loggedIn();
    this.#proceed();
  }

  #loggedIn(): void {
    const negotiation = this.#negotiation;
    // The replay waits for the disks, which no other server could avoid, so it gets the rest of the move's time.
    this.#stepEndsMs = NEVER;
    if (this.#move !== undefined) {
      this.#phase = "resuming";
      this.#ownReplies = this.#tracker.credentials.length;
      this.#requests.addBytes(this.#tracker.encodeResume(negotiation.frameBytesMax));
      return;
    }
    this.#replies.addFrame(negotiation.response);
    this.#phase = negotiation.isOffered ? "relaying" : "piping";
    if (negotiation.isOffered) {
      this.#deadlines.deliveredMs = this.#nowMs;
      return;
    }
    this.#replies.addBytes(this.#replies.restart());
    this.#gate.releaseUntracked(this.#requests);
    this.#requests.addBytes(this.#requests.restart());
  }

  #notice(frame: Uint8Array): void {
    const notice = intAt(frame, 12);
    const value = intAt(frame, REPLY_HEADER_BYTES);
    if (notice === MoveNotice.heartbeat) {
      this.#silence.heartbeatMs = value;
      if (this.#phase === "handshaking") this.#limitStep();
    } else if (notice === MoveNotice.loggedIn) {
      const user = readerAt(frame, REPLY_HEADER_BYTES).readString() ?? "";
      if (this.#phase === "relaying") this.#sasl.applicationAccepted(user);
      else this.#sasl.hostUser = user;
    } else if (notice === MoveNotice.declined)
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
      if (this.#move === undefined && hasChoice) this.#plannedMs ??= this.#nowMs;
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
    else if (this.isMovable && nowMs < this.#deadlines.leaseEndsMs) this.#begin(failure, false);
    else this.#end(failure);
  }

  tick(nowMs: number): void {
    if (!this.#advance(nowMs) || nowMs < this.nextDeadline) return;
    const move = this.#move;
    if (move !== undefined && (this.#phase === "dialing" || this.#phase === "handshaking"))
      move.silentServer = this.#server;
    if (this.#phase === "relaying") this.#leaveOrProbe();
    else if (move !== undefined && nowMs >= move.endsMs) this.#end(move.failure());
    else if (this.#phase === "pausing") this.#tryNext(move!);
    else this.#attemptFailed({ kind: "timeout", message: "did not answer in time" }, false);
  }

  // The move

  #begin(cause: LinkFailure, isPreviousOpen: boolean, ready?: readonly DialTarget[]): void {
    if (!this.#tracker.countMove()) {
      this.#end(cause);
      return;
    }
    const start = {
      cause,
      startedMs: this.#plannedMs ?? this.#nowMs,
      isPreviousOpen,
      probeMs: ready && this.#silence.probeMs,
    };
    const attempts = new MoveAttempts(this.#options.servers, this.#server, ready);
    this.#move = new Move(start, attempts, this.#deadlines, this.#nowMs);
    this.#plannedMs = undefined;
    this.#tryNext(this.#move);
  }

  /** @param isFinal whether another attempt with this server would fail in the same way */
  #attemptFailed(failure: LinkFailure, isFinal: boolean): void {
    this.#failed = failure;
    if (this.#move !== undefined) {
      this.#move.attemptFailed(this.#server, failure, isFinal);
      this.#tryNext(this.#move);
      return;
    }
    const mayRetry = this.#options.isProxied === true && this.#phase !== "relaying";
    const server = mayRetry ? this.#nextFallback() : undefined;
    if (server === undefined) {
      this.#end(failure);
      return;
    }
    if (failure.kind === "timeout") this.#firstTimeouts++;
    // These came from the server that has failed, perhaps for another session.
    this.#deadlines.leaseEndsMs = 0;
    this.#plannedMs = undefined;
    this.#connect(server);
    this.#limitStep();
  }

  /** Every failure counts as a rejection, because the application repeats the whole round by reconnecting. */
  #nextFallback(): DialTarget | undefined {
    const attempts = (this.#fallbacks ??= new MoveAttempts(this.#options.servers, this.#server));
    attempts.rejectedBy(this.#server);
    attempts.nextRound(true);
    return attempts.next();
  }

  /** Starts the deadline of a handshake or a login. Our own client times its first connection itself. */
  #limitStep(): void {
    const { request } = this.#negotiation;
    if (this.#move !== undefined) this.#stepEndsMs = this.#nowMs + this.#move.attemptMs;
    else if (this.#options.isProxied === true && request !== undefined)
      this.#stepEndsMs =
        this.#nowMs + firstAttemptMs(request, this.#options.servers().length, this.#firstTimeouts);
  }

  #tryNext(move: Move): void {
    // A replay that was cut short may have left the session in a state that cannot move.
    const step = this.#tracker.canMove ? move.nextStep(this.#nowMs) : undefined;
    if (step === undefined) this.#end(move.failure());
    else if (step.server === undefined) this.#hangUp("pausing");
    else this.#connect(step.server);
    this.#stepEndsMs = this.#nowMs + (step?.ms ?? NEVER);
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
    this.#stepEndsMs = this.#silence.heartbeatMs = NEVER;
    this.#sasl.hostUser = undefined;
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
    this.#move = this.#plannedMs = undefined;
    this.#ended = failure;
  }

  /** For the simulator and tests. @throws InvariantError */
  checkInvariants(): void {
    const phase = this.#phase;
    const isSettled = phase === "relaying" || phase === "piping" || phase === "ended";
    if (this.#move === undefined) invariant(phase !== "resuming" && phase !== "pausing", "a step of no move");
    else {
      invariant(!isSettled && this.#plannedMs === undefined, "a move beside a connection or a planned move");
      invariant(this.#negotiation.isOffered && this.#sasl.allowsMove, "a session moves that must not");
      invariant(
        this.keepsPrevious || this.#move.endsMs <= this.#deadlines.leaseEndsMs,
        "a move outlasts the lease",
      );
    }
    const isTimed =
      this.#move !== undefined ||
      (this.#options.isProxied === true && this.#negotiation.request !== undefined);
    const needsDeadline = isTimed && !isSettled && phase !== "resuming";
    invariant(
      needsDeadline === this.#stepEndsMs < NEVER,
      "only handshakes, logins and pauses have a deadline, and all do",
    );
    invariant(
      this.#isOpen !== (phase === "dialing" || phase === "pausing" || phase === "ended") ||
        this.#negotiation.request === undefined,
      "the phase contradicts the connection",
    );
    invariant(this.#ownReplies === 0 || phase === "resuming", "credentials are pending outside a replay");
    invariant(phase !== "resuming" || !this.#sasl.isOtherUser, "a replay as another user");
    invariant(phase !== "piping" || this.bufferedBytes === 0, "a piped connection holds requests");
    this.#tracker.checkInvariants();
  }
}
