import { unreachable } from "../../base/invariant.ts";
import type { Reason } from "../../base/setting-problem.ts";
import { FrameLengthError, FrameReader } from "../../protocol/frame.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { formatAddress, type ServerAddress } from "../connect-string.ts";
import { AuthFailedError, type Outcome, SessionExpiredError, type ZooKeeperError } from "../errors.ts";
import type { ClientState, Session } from "../types.ts";
import type { Attempts } from "./attempts.ts";
import type { Authentication } from "./authentication.ts";
import { Call } from "./call.ts";
import { ConnectionSetup, type SetupProgress } from "./connection-setup.ts";
import { garbageFailure, OUT_OF_ORDER, REJECTED, ROLLED_BACK, undecodableFailure } from "./link-failures.ts";
import { Liveness } from "./liveness.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import { closedError } from "./pending-calls.ts";
import { ReadOnlySearch } from "./read-only-search.ts";
import type { ClientReady, LinkFailure, LoginResult } from "./ready.ts";
import { authFailure, type RequestFlow } from "./request-flow.ts";
import type { DialTarget } from "./server-list.ts";

/** How long `close` waits for the server to end the session. */
const CLOSE_MS = 5_000;

/** The client is `waiting` for its next attempt, `connecting`, `serving` calls, or has permanently `ended`. */
type Phase = "waiting" | "connecting" | "serving" | "ended";

/**
 * Keeps a session alive across TCP connections: it decides when to dial, when to give a connection up, and what state
 * the program sees. {@link ConnectionSetup} prepares each connection, and {@link RequestFlow} interprets the replies.
 */
export class ConnectionLife {
  state: ClientState = "connecting";
  session: Session | undefined;
  /** The shortest timeout that any server has granted to the session. A new leader may use an earlier one. */
  shortestTimeoutMs: number = Number.POSITIVE_INFINITY;
  /** Set once the machine has ended: the error of every call from then on. */
  endError: ((outcome: Outcome) => ZooKeeperError) | undefined;
  isClosing = false;
  /** These fields are collected for the next `Ready`. */
  dial: ClientReady["dial"] = null;
  hangUp = 0;
  probe: DialTarget | null = null;
  login: ClientReady["login"] = null;
  readonly #options: ClientMachineOptions;
  readonly #flow: RequestFlow;
  readonly #attempts: Attempts;
  readonly #auth: Authentication;
  readonly #setup: ConnectionSetup;
  readonly #liveness = new Liveness();
  readonly #search = new ReadOnlySearch();
  #frames: FrameReader;
  #phase: Phase = "waiting";
  #link = 0;
  #server: DialTarget | undefined;
  /** The server whose probe ended last. The next probe goes to its successor. */
  #probed: DialTarget | undefined;
  #hasSeenReadWrite: boolean;
  #isReadOnlyServer = false;
  #dialAtMs = 0;
  #dialledMs = 0;
  #attemptEndsMs = 0;
  #closeEndsMs = Number.POSITIVE_INFINITY;
  /** Whether the client is to switch to another server as soon as no request is in flight. */
  #isMoving = false;
  /** Whether the link is moving the session. A call that waits here survives a move that fails. */
  #isLinkMoving = false;

  constructor(options: ClientMachineOptions, flow: RequestFlow, attempts: Attempts, auth: Authentication) {
    this.#options = options;
    this.#flow = flow;
    this.#attempts = attempts;
    this.#auth = auth;
    this.#setup = new ConnectionSetup(options, flow, auth);
    this.#frames = new FrameReader(options.replyBytesMax);
    this.session = options.session;
    this.#hasSeenReadWrite = options.session !== undefined;
  }

  /** The number of the current link. Inputs from other links are stale. */
  get link(): number {
    return this.#link;
  }

  get isServing(): boolean {
    return this.#phase === "serving";
  }

  /** Whether a call can be sent now. */
  get canSend(): boolean {
    return this.#phase === "serving" && !this.#isMoving && !this.#isLinkMoving;
  }

  /** The server of the current connection, while there is one. */
  get server(): ServerAddress | undefined {
    return this.#phase === "serving" ? this.#server : undefined;
  }

  /** The monotonic time in milliseconds at which the next tick is due. */
  get deadline(): number {
    switch (this.#phase) {
      case "waiting":
        // The list of a DNS SRV record is empty until the first lookup has succeeded.
        return this.#attempts.list.size === 0 ? Number.POSITIVE_INFINITY : this.#dialAtMs;
      case "connecting":
        return this.#attemptEndsMs;
      case "serving":
        return Math.min(
          this.#liveness.pingAtMs(this.#flow.quietSinceMs),
          this.#liveness.silentAtMs,
          this.state === "suspended" ? Number.POSITIVE_INFINITY : this.#flow.proof.endsMs,
          this.#closeEndsMs,
          this.#search.nextAtMs,
        );
      case "ended":
        return Number.POSITIVE_INFINITY;
      default:
        return unreachable(this.#phase, "phase");
    }
  }

  tick(nowMs: number): void {
    if (this.isServing) this.#tickServing(nowMs);
    else if (nowMs < this.deadline) return;
    else if (this.#phase === "waiting") this.#dialNext(nowMs);
    else this.#drop(this.#setup.timeoutFailure, nowMs);
  }

  #tickServing(nowMs: number): void {
    if (nowMs >= this.#closeEndsMs) {
      this.#end("closed", closedError);
      return;
    }
    const silentMs = this.#liveness.tooSilentMs(nowMs);
    if (silentMs !== undefined) {
      this.#drop(
        { kind: "lost", message: `sent nothing for ${silentMs} ms`, silentServer: this.#server },
        nowMs,
      );
      return;
    }
    if (nowMs >= this.#liveness.pingAtMs(this.#flow.quietSinceMs)) this.#flow.ping(nowMs);
    this.#checkSession(nowMs);
    if (this.#search.isDue(nowMs))
      this.probe = this.#attempts.list.after(this.#probed ?? this.#server!, this.#server!) ?? null;
  }

  // Connection

  #dialNext(nowMs: number): void {
    const server = this.#setup.isCheck ? this.#server! : this.#attempts.list.next();
    this.#server = server;
    this.#phase = "connecting";
    this.#dialledMs = nowMs;
    this.#attemptEndsMs = nowMs + this.#attempts.timeoutMs(this.session === undefined);
    this.dial = { link: ++this.#link, server };
    this.#frames = new FrameReader(this.#options.replyBytesMax);
  }

  /** More servers mean less time for each, beginning with this attempt. */
  resolved(servers: number): void {
    if (this.#phase !== "connecting" || this.#setup.phase !== "dialling") return;
    this.#attempts.list.resolved(this.#server!.host, servers);
    this.#attemptEndsMs = this.#dialledMs + this.#attempts.timeoutMs(this.session === undefined);
  }

  opened(nowMs: number): void {
    // A session that began on a read-only server is known there only (client-protocol 8.4).
    const session = this.#hasSeenReadWrite ? this.session : undefined;
    if (this.#phase === "connecting") this.#setup.opened(session, nowMs);
  }

  received(bytes: Uint8Array, nowMs: number): void {
    const link = this.#link;
    this.#liveness.received(nowMs);
    this.#frames.push(bytes);
    try {
      for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next()) {
        if (this.#phase === "serving") this.#served(frame, nowMs);
        else this.#progressed(this.#setup.received(frame, nowMs), nowMs);
        if (this.#link !== link || this.#phase === "waiting" || this.#phase === "ended") return;
      }
    } catch (error) {
      if (error instanceof FrameLengthError)
        this.#drop(garbageFailure(error.length, this.#options.replyBytesMax), nowMs);
      else if (error instanceof JuteError) this.#drop(undecodableFailure(error.message), nowMs);
      else throw error;
    }
    this.#checkSession(nowMs);
  }

  /**
   * A process that was paused for a whole session timeout may still have its connection, but not its session. The
   * client stays suspended until the server replies to a request that was sent after the pause.
   */
  #checkSession(nowMs: number): void {
    if (this.#phase !== "serving" || this.#auth.isAwaited) return;
    if (nowMs < this.#flow.proof.endsMs) {
      this.#announce();
    } else if (this.state !== "suspended") {
      this.#setState("suspended");
      if (this.#flow.lastSentMs < nowMs) this.#flow.ping(nowMs);
    }
  }

  #progressed(progress: SetupProgress, nowMs: number): void {
    if (progress.kind === "granted") {
      if (!this.#setup.isCheck) this.#adopt(progress.session, progress.isReadOnly, nowMs);
      this.#progressed(this.#setup.logIn(this.#server!.host, nowMs), nowMs);
    } else if (progress.kind === "loginStep") this.login = { link: this.#link, step: progress.step };
    else if (progress.kind === "ready") this.#serve(nowMs);
    else if (progress.kind === "checked") this.#checked(progress.zxid, nowMs);
    else if (progress.kind === "expired") this.#expired(nowMs);
    else if (progress.kind === "failed") this.#drop(progress.failure, nowMs);
    else if (progress.kind === "unauthenticated") this.#endUnauthenticated(progress.reason);
  }

  #adopt(session: Session, isReadOnly: boolean, nowMs: number): void {
    const isNew = this.session === undefined || !this.session.id.equals(session.id);
    this.session = session;
    this.shortestTimeoutMs = isNew ? session.timeoutMs : Math.min(this.shortestTimeoutMs, session.timeoutMs);
    this.#isReadOnlyServer = isReadOnly;
    this.#hasSeenReadWrite ||= !isReadOnly;
    this.#liveness.start(session.timeoutMs, nowMs);
    this.#flow.proof.start(session.timeoutMs, this.#setup.requestedMs);
    if (isNew) this.#flow.calls.deliver({ kind: "session" });
  }

  /** Takes the result of the login step for the current link. */
  loginStepped(result: LoginResult, nowMs: number): void {
    this.#progressed(this.#setup.loginStepped(result, nowMs), nowMs);
  }

  /** The client reports that it is connected once its auth packets are accepted. */
  #authReplyReceived(): void {
    const verdict = this.#auth.replyReceived(this.#flow.lastErr);
    if (verdict === "done") this.#announce();
    else if (verdict !== "wait") this.#endUnauthenticated(verdict.failure);
  }

  /** Sends credentials, then watches, then the waiting calls, in the order of client-protocol 10.1. */
  #serve(nowMs: number): void {
    this.#phase = "serving";
    this.#attempts.succeeded(this.#server!);
    this.#flow.lastSentMs = nowMs;
    this.#auth.sendAll(nowMs);
    this.#flow.reRegister(nowMs);
    this.#flow.sendWaiting(nowMs);
    if (this.#isReadOnlyServer) this.#search.start(nowMs);
    if (!this.#auth.isAwaited) this.#announce();
  }

  #checked(zxid: Zxid, nowMs: number): void {
    const isRolledBack = zxid > 0 && zxid < this.#flow.lastZxid;
    const isConfirmed = this.#setup.rollback.checked(
      this.#server!,
      isRolledBack,
      this.#attempts.list.servers,
    );
    if (this.#options.waitsAfterRollback) {
      const server = formatAddress(this.#server!);
      const { message, problem } = ROLLED_BACK;
      if (isRolledBack)
        this.#flow.calls.deliver({
          kind: "warning",
          message: `${server} ${message}`,
          fields: { server, problem },
        });
      this.#drop(REJECTED, nowMs);
      return;
    }
    if (isConfirmed) {
      const message =
        `the ensemble at ${formatAddress(this.#server!)} was rebuilt or restored to an earlier state, so the client ` +
        "gives up its session";
      this.#flow.calls.deliver({ kind: "warning", message });
      // This also makes the new session's watches fire for every znode that exists.
      this.#flow.lastZxid = ZXID_ZERO;
    }
    if (isConfirmed && this.session !== undefined) this.#expired(nowMs);
    else this.#drop(REJECTED, nowMs);
  }

  #announce(): void {
    this.#setState(this.#isReadOnlyServer ? "connectedReadOnly" : "connected");
  }

  #setState(state: ClientState): void {
    if (this.state === state) return;
    this.state = state;
    this.#flow.calls.deliver({ kind: "state", state });
  }

  #served(frame: Uint8Array, nowMs: number): void {
    switch (this.#flow.reply(frame, nowMs)) {
      case "handled":
        if (this.#isMoving && this.#flow.calls.sent.length === 0) this.#move(nowMs);
        break;
      case "auth":
        this.#authReplyReceived();
        break;
      case "closed":
        this.#end("closed", closedError);
        break;
      case "authRequired":
        this.#endUnauthenticated(authFailure(this.#flow.lastErr));
        break;
      case "outOfOrder":
        this.#drop(OUT_OF_ORDER, nowMs);
        break;
    }
  }

  /** Closes the current link and continues as if it had broken. */
  #drop(failure: LinkFailure, nowMs: number): void {
    this.hangUp = this.#link;
    this.#lost(failure, nowMs);
  }

  /** Handles a lost link. A close before the handshake's reply is reported as a rejection. */
  lost(failure: LinkFailure, nowMs: number): void {
    const isHandshaking = this.#phase === "connecting" && this.#setup.phase === "handshaking";
    this.#lost(isHandshaking && failure.kind === "lost" ? REJECTED : failure, nowMs);
  }

  #lost(cause: LinkFailure, nowMs: number): void {
    // Such a server is not checked again, because the txns of the checks would lift its zxid past the client's.
    const isAvoided = this.#options.waitsAfterRollback && this.#setup.rollback.isRolledBack(this.#server!);
    const failure = isAvoided && cause.kind === "rejected" ? ROLLED_BACK : cause;
    const wasServing = this.#phase === "serving";
    if (wasServing) this.#setup.rollback.disconnected(this.session!.timeoutMs, nowMs);
    if (wasServing) this.#attempts.followsMove = this.#isLinkMoving;
    const mayBeRolledBack = failure.kind === "rejected" && !this.#setup.isCheck && this.#flow.lastZxid > 0;
    if (mayBeRolledBack && !isAvoided && this.#setup.rollback.isDue(nowMs)) {
      this.#disconnect();
      this.#setup.isCheck = true;
      this.#phase = "waiting";
      this.#dialAtMs = nowMs;
      return;
    }
    const server = formatAddress(this.#server!);
    const { problem } = failure;
    const pauseMs = this.#attempts.failed(this.#server!, failure, wasServing);
    this.#flow.calls.deliver({
      kind: "notice",
      message: `${server} ${failure.message}`,
      ...(problem && { fields: { server, problem } }),
    });
    this.#disconnect();
    this.#flow.calls.loseSent(server, failure);
    if (this.isClosing) {
      this.#end("closed", closedError);
      return;
    }
    this.#phase = "waiting";
    this.#dialAtMs = nowMs + pauseMs;
    if (this.state !== "connecting") this.#setState("suspended");
  }

  /** Discards the state of the current connection. */
  #disconnect(): void {
    if (this.#phase === "serving") this.#flow.watches.lost(this.#flow.lastZxid, "reconnected");
    this.#flow.out.reset();
    this.#link++;
    this.#auth.lost();
    this.login = null;
    this.#setup.reset();
    this.#search.stop();
    this.#probed = undefined;
    this.#isMoving = this.#isLinkMoving = false;
  }

  linkMoves(isMoving: boolean, nowMs: number): void {
    this.#isLinkMoving = isMoving;
    if (this.canSend) this.#flow.sendWaiting(nowMs);
  }

  linkMoved(server: DialTarget, pauseMs: number): void {
    const message = `the session has moved from ${formatAddress(this.#server!)} to ${formatAddress(server)} in ${Math.round(pauseMs)} ms`;
    if (this.isServing) this.#flow.calls.deliver({ kind: "notice", message });
    this.#server = server;
    this.#attempts.list.continueAfter(server);
  }

  // Server list

  probed(server: DialTarget, isReadWrite: boolean, nowMs: number): void {
    this.#probed = server;
    if (!isReadWrite || this.#phase !== "serving" || !this.#isReadOnlyServer) return;
    this.#attempts.list.prefer(server);
    this.#isMoving = true;
    this.#search.stop();
    if (this.#flow.calls.sent.length === 0) this.#move(nowMs);
  }

  updateServers(servers: readonly ServerAddress[], nowMs: number): void {
    if (this.#phase === "ended") return;
    const shouldMove = this.#attempts.list.update(
      servers,
      this.#phase === "waiting" ? undefined : this.#server,
    );
    if (!shouldMove || this.#phase !== "serving" || this.isClosing) return;
    this.#isMoving = true;
    if (this.#flow.calls.sent.length === 0) this.#move(nowMs);
  }

  #move(nowMs: number): void {
    this.#drop({ kind: "lost", message: "was left for another server of the list" }, nowMs);
    this.#dialAtMs = nowMs;
  }

  // Shutdown

  #expired(nowMs: number): void {
    this.hangUp = this.#link;
    this.#disconnect();
    this.#flow.watches.lost(this.#flow.lastZxid, "newSession");
    const id = this.session!.id;
    const message = `session ${id} has expired: its ephemeral znodes are gone`;
    this.session = undefined;
    this.#hasSeenReadWrite = false;
    if (!this.#options.renewsSession) {
      this.#end("expired", (outcome) => new SessionExpiredError(message, outcome));
      return;
    }
    this.#flow.calls.failWaiting((outcome) => new SessionExpiredError(message, outcome));
    this.#setState("expired");
    this.#setState("connecting");
    this.#phase = "waiting";
    this.#dialAtMs = nowMs;
  }

  #endUnauthenticated({ message, problem }: Reason): void {
    this.#end("authFailed", (outcome) => new AuthFailedError(message, outcome).withProblem(problem));
  }

  close(keepsSession: boolean, nowMs: number): void {
    if (this.#phase === "ended" || this.isClosing) return;
    this.isClosing = true;
    this.#flow.calls.failWaiting(closedError);
    if (this.#phase !== "serving" || keepsSession) {
      this.#end("closed", closedError);
      return;
    }
    this.#closeEndsMs = nowMs + CLOSE_MS;
    this.#flow.request(new Call(OpCode.closeSession, null), nowMs);
  }

  #end(state: "closed" | "expired" | "authFailed", error: (outcome: Outcome) => ZooKeeperError): void {
    if (this.#phase === "ended") return;
    this.hangUp = this.#link;
    this.#disconnect();
    this.#phase = "ended";
    this.endError = error;
    this.#flow.calls.failSent(error);
    this.#flow.calls.failWaiting(error);
    for (const call of this.#auth.credentials) this.#flow.calls.fail(call, error("not-applied"));
    this.#setState(state);
  }
}
