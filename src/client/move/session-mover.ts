import { invariant } from "../../base/invariant.ts";
import { FrameLengthError } from "../../protocol/frame.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { declinedBecause, intAt, MOVE_XID, MoveNotice } from "../../protocol/move-wire.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { formatAddress } from "../connect-string.ts";
import { garbageFailure, undecodableFailure } from "../machine/link-failures.ts";
import type { LinkFailure, LoginResult } from "../machine/ready.ts";
import { type DialTarget, targetKeyOf } from "../machine/server-list.ts";
import { ConnectionTracker } from "./connection-tracker.ts";
import { MoveDeadlines } from "./move-deadlines.ts";
import { type MoverOptions, MoverOutput, type MoverReady } from "./mover-io.ts";
import { Negotiation } from "./negotiation.ts";
import { RequestGate } from "./request-gate.ts";
import { requestKindOf } from "./request-kind.ts";
import { ReturnSchedule } from "./return-schedule.ts";
import { type AttemptProgress, ServerAttempt } from "./server-attempt.ts";
import { ServerRotation } from "./server-rotation.ts";
import { FirstSearch, Move, type SearchStep, type ServerSearch, SINGLE_ATTEMPT } from "./server-search.ts";
import { SessionLogin } from "./session-login.ts";
import { LEAVING_WATCH_BYTES_MAX, SilenceDetector } from "./silence-detector.ts";
import { REPLY_HEADER_BYTES, readerAt } from "./watch-effects.ts";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * - `searching`: no server has the connection yet, at its start or during a move.
 * - `relaying`: the frames pass between the application and the server, and are recorded for a move.
 * - `piping`: the bytes pass unread, because the server does not offer moves.
 * - `ended`: the application must see a connection loss.
 */
type Phase = "searching" | "relaying" | "piping" | "ended";

/**
 * Relays one connection of an application, and continues it on another server when its own stops, dies or falls silent.
 * docs/internals/session-moves.md has the protocol, and the argument that a move neither repeats nor loses a write.
 *
 * A move has four steps. The mover holds back new requests, sends the session's handshake to another server, and
 * describes the connection to it (`ConnectionTracker`). That server then replays the replies and events that the
 * previous one has not delivered. If no server can do so in time (`MoveDeadlines`), the application sees an ordinary
 * connection loss. It gets only frames that a server has sent, so its own timeout keeps its meaning.
 *
 * The mover performs no I/O: each input is given the time, and {@link takeReady} returns the work to do. Its *host*,
 * `MovingLink`, does that work for our client and for the proxy.
 */
export class SessionMover {
  readonly #options: MoverOptions;
  readonly #negotiation = new Negotiation();
  readonly #tracker: ConnectionTracker;
  readonly #deadlines = new MoveDeadlines();
  readonly #silence: SilenceDetector;
  readonly #return: ReturnSchedule | undefined;
  readonly #sasl: SessionLogin;
  readonly #output: MoverOutput;
  readonly #gate: RequestGate;
  #phase: Phase = "searching";
  #server: DialTarget;
  #search: ServerSearch | undefined;
  /** Undefined outside a search, and between its rounds. */
  #attempt: ServerAttempt | undefined;
  /**
   * When a move was planned, because the server has announced its stop or a preferred server has accepted a probe. From
   * then on new requests are held back, and the move begins once all earlier ones have their replies.
   */
  #plannedMs: number | undefined;
  /** The deadline of the current handshake, login or pause. */
  #stepEndsMs = NEVER;
  #nowMs = 0;

  constructor(options: MoverOptions) {
    this.#options = options;
    this.#tracker = new ConnectionTracker(options.watchBytesMax);
    this.#sasl = new SessionLogin(options.login, this.#tracker);
    this.#gate = new RequestGate(this.#tracker, (frame) =>
      requestKindOf(frame, this.#negotiation.frameBytesMax),
    );
    this.#silence = new SilenceDetector(this.#tracker, this.#deadlines);
    this.#return = options.preference && new ReturnSchedule(options.preference);
    this.#output = new MoverOutput(options);
    this.#search = options.isProxied
      ? new FirstSearch(new ServerRotation(options.servers, options.server), this.#negotiation)
      : SINGLE_ATTEMPT;
    this.#dial((this.#server = options.server));
  }

  get #move(): Move | undefined {
    return this.#search instanceof Move ? this.#search : undefined;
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

  /**
   * Whether the session could move now. That needs a *lease*: a server's report of how long the session is certain to
   * exist.
   */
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

  /** Whether the mover waits for replies to *probes*, which ask other servers whether they would take the session. */
  get isProbing(): boolean {
    return this.#phase === "relaying" && (this.#silence.isProbing || this.#return?.isProbing === true);
  }

  /** The size of the requests that are pending, not sent yet, or incomplete. */
  get bufferedBytes(): number {
    return this.#tracker.bytes + this.#gate.bytes + this.#output.requests.pendingBytes;
  }

  /** The monotonic time in milliseconds at which the next tick is due, or Infinity. */
  get nextDeadline(): number {
    if (this.#phase !== "relaying") return Math.min(this.#stepEndsMs, this.#move?.endsMs ?? NEVER);
    return this.isMovable ? Math.min(this.#silence.nextDeadline, this.#return?.nextDeadline ?? NEVER) : NEVER;
  }

  get #canMove(): boolean {
    return this.#tracker.canMove && this.#sasl.allowsMove && this.#options.mayMove?.() !== false;
  }

  takeReady(): MoverReady {
    return this.#output.take();
  }

  /** Takes the time of an input. Returns false if the connection has ended. */
  #advance(nowMs: number): boolean {
    this.#nowMs = nowMs;
    // After its read timeout, a proxied application may have reconnected elsewhere without our noticing. A Menagerie
    // server normally records that in a txn, which makes all servers decline a move of this connection, but Apache does
    // not. This connection could then take the session back and send its old writes late, so it must not move any more.
    if (this.#options.isProxied === true && nowMs >= this.#deadlines.readTimeoutAtMs) {
      if (this.#move !== undefined) this.#end(this.#move.failure());
      else if (!this.#tracker.isPinned) this.#tracker.pin();
    }
    return this.#phase !== "ended";
  }

  // The application

  /** Takes bytes of the application, beginning with its ConnectRequest. They must not be modified afterwards. */
  fromApplication(bytes: Uint8Array, nowMs: number): void {
    if (this.#phase === "piping") this.#output.requests.addBytes(bytes);
    else if (this.#advance(nowMs))
      try {
        this.#output.requests.filter(bytes, this.#request);
      } catch (error) {
        if (!(error instanceof FrameLengthError || error instanceof JuteError)) throw error;
        this.#end({ kind: "protocol", message: `was left because of a malformed request: ${error.message}` });
      }
  }

  /** Takes a frame of the application. Returns whether it goes to the server unchanged, and now. */
  readonly #request = (frame: Uint8Array): boolean => {
    if (this.#negotiation.request === undefined) {
      this.#negotiation.requested(frame);
      this.#limitStep();
      this.#attempt?.sendHandshake(this.#nowMs);
      return false;
    }
    if (this.#phase === "relaying")
      return this.#gate.passes(frame, this.#plannedMs !== undefined, this.#nowMs);
    // During a move, a ping joins the pending ones, which are sent after the replay.
    if (this.#move === undefined) this.#gate.hold(frame);
    else this.#gate.passes(frame, true, this.#nowMs);
    return false;
  };

  /**
   * Begins a planned move if it is due, and cancels one that has become impossible. Without a planned move, it sends
   * the held requests that may go now.
   */
  #proceed(): void {
    if (this.#phase !== "relaying") return;
    if (
      this.#plannedMs !== undefined &&
      !(this.isMovable && this.#deadlines.allowsPlannedMove(this.#nowMs))
    ) {
      this.#plannedMs = undefined;
      if (this.#return?.target !== undefined) this.#return.postpone(this.#nowMs);
    }
    if (this.#plannedMs === undefined) this.#gate.release(this.#output.requests, this.#nowMs);
    else if (this.#tracker.isQuiet) {
      const target = this.#return?.target;
      this.#begin({ kind: "lost", message: "was left for another server" }, true, target && [target]);
    }
  }

  // The return to a preferred server

  /**
   * Probes the next preferred server. A return to that server is optional, so it is put off while the current server is
   * silent, while a server might decline the move because of too many watches, and while too little of the lease is
   * left.
   */
  #probePreferred(schedule: ReturnSchedule): void {
    const nowMs = this.#nowMs;
    if (this.#silence.isProbing || this.#tracker.watchBytes > LEAVING_WATCH_BYTES_MAX) schedule.pause(nowMs);
    else if (!this.#deadlines.allowsPlannedMove(nowMs)) schedule.postpone(nowMs);
    else {
      const server = schedule.tick(this.#options.servers(), nowMs);
      if (server !== undefined)
        this.#output.probes = { servers: [server], endsMs: nowMs + this.#deadlines.timeoutMs / 3 };
    }
  }

  #returnAccepted(server: DialTarget, journalStart: Zxid): boolean {
    // The server cannot replay what the session has missed if its journal of txns begins after that point.
    if (journalStart > this.#tracker.position || !this.#return!.probeAccepted(server)) return false;
    this.#plannedMs ??= this.#nowMs;
    this.#proceed();
    return true;
  }

  // A silent server

  /** The host has stopped reading from the server, so this time must not count as silence of the server. */
  readingPaused(nowMs: number): void {
    this.#silence.received(nowMs);
  }

  /**
   * A server has accepted a probe, and can replay the txns after `journalStart`. Returns whether the session may move
   * there.
   */
  probeAccepted(server: DialTarget, journalStart: Zxid, nowMs: number): boolean {
    if (!this.#advance(nowMs) || !this.isProbing) return false;
    if (this.#silence.isProbing) return this.#silence.probeAccepted(server, journalStart, nowMs);
    return this.#returnAccepted(server, journalStart);
  }

  #leaveOrProbe(): void {
    const next = this.#silence.tick(this.#server, this.#options.servers(), this.#nowMs);
    const message = `sent nothing for ${Math.round(this.#nowMs - this.#silence.receivedMs)} ms`;
    if (Array.isArray(next)) this.#begin({ kind: "lost", message }, true, next);
    else this.#output.probes = next;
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
    if (this.#advance(nowMs)) this.#attempt?.opened(nowMs);
  }

  /** A new session was requested from several servers at once (`HedgedLink`), and this one has replied. */
  redirected(server: DialTarget): void {
    this.#server = server;
  }

  /** Takes bytes of the server. They must stay valid until the next `Ready` has been performed. */
  fromServer(bytes: Uint8Array, nowMs: number): void {
    if (this.#phase === "piping") {
      this.#output.replies.addBytes(bytes);
      return;
    }
    if (!this.#advance(nowMs)) return;
    this.#silence.received(nowMs);
    try {
      this.#output.replies.filter(bytes, this.#reply);
    } catch (error) {
      if (error instanceof FrameLengthError)
        this.#unusable(garbageFailure(error.length, this.#options.replyBytesMax));
      else if (error instanceof JuteError) this.#unusable(undecodableFailure(error.message));
      else throw error;
    }
    this.#proceed();
  }

  #unusable(failure: LinkFailure): void {
    if (this.#attempt?.phase === "handshaking") this.#attemptFailed(failure, true);
    else this.#end(failure);
  }

  /** Takes a frame of the server. Returns whether it goes to the application unchanged. */
  readonly #reply = (frame: Uint8Array): boolean => {
    const attempt = this.#attempt;
    const xid = intAt(frame, 0);
    // A server can decline a move with a notice in place of the ConnectResponse. The two cannot be confused, because a
    // ConnectResponse has the protocol version, 0, where a notice has its xid.
    if (attempt?.phase === "handshaking" && (this.#move === undefined || xid !== MOVE_XID)) {
      this.#progressed(attempt.handshakeReplyReceived(frame, this.#server));
      this.#deadlines.timeoutMs = this.#negotiation.timeoutMs;
    } else if (frame.length < REPLY_HEADER_BYTES) throw new JuteError(`a reply of ${frame.length} bytes`);
    else if (xid === MOVE_XID) this.#notice(frame);
    else if (attempt?.isReplaying === false) this.#progressed(attempt.replyReceived(frame));
    else {
      this.#deadlines.deliveredMs = this.#nowMs;
      return this.#tracker.received(frame, xid);
    }
    return false;
  };

  /** Takes the result of the login step that the host has performed. */
  loginStepped(result: LoginResult, nowMs: number): void {
    if (!this.#advance(nowMs) || this.#attempt?.phase !== "loggingIn") return;
    this.#progressed(this.#attempt.loginStepped(result));
    this.#proceed();
  }

  #progressed(progress: AttemptProgress): void {
    if (progress === "stepped") this.#limitStep();
    else if (progress === "established") this.#established();
    else if (progress === "expired") this.#giveUp(this.#move!, "reports that the session has expired");
    else if (progress !== undefined)
      this.#attemptFailed({ kind: "rejected", message: progress.rejection }, progress.isFinal);
  }

  /**
   * Gives the application the reply to its handshake. If the server offers no moves, the bytes that are buffered in
   * either direction are passed on too, because no frame is read from now on.
   */
  #established(): void {
    const { requests, replies } = this.#output;
    replies.addFrame(this.#negotiation.response);
    this.#endSearch(this.#negotiation.isOffered ? "relaying" : "piping");
    this.#deadlines.deliveredMs = this.#nowMs;
    if (!this.isPiping) return;
    replies.addBytes(replies.restart());
    this.#gate.releaseUntracked(requests);
    requests.addBytes(requests.restart());
  }

  /** Handles a notice of the server, which the application never sees (docs/internals/session-moves.md#notices). */
  #notice(frame: Uint8Array): void {
    const notice = intAt(frame, 12);
    const value = intAt(frame, REPLY_HEADER_BYTES);
    if (notice === MoveNotice.heartbeat) this.#silence.heartbeatMs = value;
    else if (notice === MoveNotice.loggedIn) {
      const user = readerAt(frame, REPLY_HEADER_BYTES).readString() ?? "";
      if (this.#phase === "relaying") this.#sasl.applicationAccepted(user);
      else this.#sasl.hostUser = user;
    } else if (notice === MoveNotice.declined)
      this.#attemptFailed({ kind: "rejected", message: declinedBecause(value) }, true);
    else if (notice === MoveNotice.stay) {
      if (this.#move === undefined) this.#tracker.pin();
      else this.#giveUp(this.#move, "has closed the connection on purpose");
    } else if (notice === MoveNotice.displaced) {
      // The leader has rejected a write, because another server owns the session. One of our own unanswered handshakes
      // can cause that. Otherwise another connection has resumed the session, and a move would take the session from it
      // and send the rejected write again, after that connection's later writes.
      if (this.#move === undefined && this.#negotiation.pendingHandshakes === 0) this.#tracker.pin();
    } else if (notice === MoveNotice.leave) {
      // The server is about to stop. If the client knows no other address, no move is planned: the session gets the
      // server's remaining replies, and tries the same address after the close.
      const hasChoice = this.#options
        .servers()
        .some((other) => targetKeyOf(other) !== targetKeyOf(this.#server));
      if (this.#move === undefined && hasChoice) this.#plannedMs ??= this.#nowMs;
    } else if (notice === MoveNotice.position || notice === MoveNotice.resumed) {
      this.#tracker.advance(zxidFromHalves(intAt(frame, 4), intAt(frame, 8)));
      const requestMs = Math.min(this.#tracker.awaitedSinceMs, this.#nowMs);
      this.#deadlines.leased(this.#negotiation.sentMs, requestMs, value);
      if (notice === MoveNotice.resumed && this.#attempt?.phase === "resuming") this.#resumed();
    }
  }

  /** Completes a move after the replay, and sends the requests again that the replay has not answered. */
  #resumed(): void {
    this.#output.moved = { server: this.#server, pauseMs: this.#nowMs - this.#move!.startedMs };
    this.#endSearch("relaying");
    this.#output.requests.addBytes(this.#tracker.encodePending());
  }

  /** The connection that was dialled last has failed or closed. */
  lost(failure: LinkFailure, nowMs: number): void {
    if (!this.#advance(nowMs) || (this.#phase === "searching" && this.#attempt === undefined)) return;
    if (this.#attempt !== undefined) this.#attemptFailed(failure, false);
    else if (this.isMovable && nowMs < this.#deadlines.leaseEndsMs) this.#begin(failure, false);
    else this.#end(failure);
  }

  tick(nowMs: number): void {
    if (!this.#advance(nowMs) || nowMs < this.nextDeadline) return;
    const move = this.#move;
    const step = this.#attempt?.phase;
    if (move !== undefined && (step === "dialling" || step === "handshaking"))
      move.silentServer = this.#server;
    if (this.#phase === "relaying" && nowMs < this.#silence.nextDeadline) this.#probePreferred(this.#return!);
    else if (this.#phase === "relaying") this.#leaveOrProbe();
    else if (move !== undefined && nowMs >= move.endsMs) this.#end(move.failure());
    else if (step === undefined) this.#take(move!.nextStep(nowMs));
    else this.#attemptFailed({ kind: "timeout", message: "did not answer in time" }, false);
  }

  // The search for a server

  /** Begins a move. `ready` has the servers that have accepted a probe, which are tried first. */
  #begin(cause: LinkFailure, isPreviousOpen: boolean, ready?: readonly DialTarget[]): void {
    if (!this.#tracker.countMove()) {
      this.#end(cause);
      return;
    }
    const start = { cause, startedMs: this.#plannedMs ?? this.#nowMs, isPreviousOpen };
    const rotation = new ServerRotation(this.#options.servers, this.#server, ready);
    const move = (this.#search = new Move(start, rotation, this.#deadlines, this.#nowMs));
    this.#phase = "searching";
    this.#take(move.nextStep(this.#nowMs));
  }

  #attemptFailed(failure: LinkFailure, isFinal: boolean): void {
    const step = this.#search?.attemptFailed(this.#server, failure, isFinal, this.#nowMs) ?? { failure };
    this.#output.failed = failure;
    // The first connection has failed, and the next attempt may create another session. The lease must not pass to it.
    if (this.#move === undefined) this.#deadlines.leaseEndsMs = 0;
    // A replay that was cut short may have left the session in a state that cannot move.
    this.#take(this.#move === undefined || this.#tracker.canMove ? step : { failure: this.#move.failure() });
  }

  /** Closes the current connection to a server, and then dials the next server, pauses or gives up, as `step` says. */
  #take(step: SearchStep): void {
    this.#output.hangUp();
    this.#attempt = this.#plannedMs = undefined;
    this.#silence.heartbeatMs = NEVER;
    if ("dial" in step) this.#dial(step.dial);
    else if ("pauseMs" in step) this.#stepEndsMs = this.#nowMs + step.pauseMs;
    else {
      this.#endSearch("ended");
      this.#output.ended = step.failure;
    }
  }

  #dial(server: DialTarget): void {
    this.#output.dial = this.#server = server;
    this.#attempt = new ServerAttempt(
      { negotiation: this.#negotiation, tracker: this.#tracker, sasl: this.#sasl, output: this.#output },
      this.#move !== undefined,
    );
    this.#limitStep();
  }

  /**
   * Sets the deadline of the current step. The replay has none of its own, and may use the rest of the move's time: it
   * waits for the ensemble's disks, so another server would be no faster.
   */
  #limitStep(): void {
    this.#stepEndsMs = this.#attempt?.phase === "resuming" ? NEVER : this.#nowMs + this.#search!.attemptMs;
  }

  #endSearch(phase: Phase): void {
    this.#phase = phase;
    if (phase === "relaying") this.#return?.arrived(this.#server, this.#nowMs);
    this.#search = this.#attempt = undefined;
    this.#stepEndsMs = NEVER;
  }

  /** Ends the move because of what the current server has sent. */
  #giveUp(move: Move, what: string): void {
    this.#end(move.failure(`${formatAddress(this.#server)} ${what}`));
  }

  #end(failure: LinkFailure): void {
    this.#take({ failure });
  }

  /** For the simulator and tests. @throws InvariantError */
  checkInvariants(): void {
    const move = this.#move;
    const isResuming = this.#attempt?.phase === "resuming";
    invariant(
      (this.#phase === "searching") === (this.#search !== undefined),
      "the phase contradicts the search",
    );
    if (move !== undefined) {
      invariant(this.#plannedMs === undefined, "a move beside a planned move");
      invariant(this.#negotiation.isOffered && this.#sasl.allowsMove, "a session moves that must not");
      invariant(
        move.isPreviousOpen || move.endsMs <= this.#deadlines.leaseEndsMs,
        "a move outlasts the lease",
      );
    }
    const isTimed = !isResuming && (this.#search?.attemptMs ?? NEVER) < NEVER;
    invariant(isTimed === this.#stepEndsMs < NEVER, "a step's deadline is missing or left over");
    invariant(!isResuming || (move !== undefined && !this.#sasl.isOtherUser), "a replay that is not allowed");
    invariant(!this.isPiping || this.bufferedBytes === 0, "a piped connection holds requests");
    this.#tracker.checkInvariants();
  }
}
