import { Buffer } from "node:buffer";
import { invariant } from "../base/invariant.ts";
import type { Clock, Log, Rng, Timer } from "../base/ports.ts";
import { unpooledCopy } from "../base/unpooled-copy.ts";
import type { ExternalLogin } from "../client/client-ports.ts";
import type { LinkFailure } from "../client/machine/ready.ts";
import type { DialTarget } from "../client/machine/server-list.ts";
import { MovingLink } from "../client/move/moving-link.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import { EARLY_OVERFLOW_MS, INBOX_BYTES_MIN, PROXY_PING_XID } from "../protocol/flow-control.ts";
import { FrameLengthError, FrameReader } from "../protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../protocol/handshake.ts";
import { JuteWriter } from "../protocol/jute-writer.ts";
import { OpCode, Xid } from "../protocol/opcode.ts";
import type { ClientConnection } from "../transport/client-port/client-connection.ts";
import { ConfigFilter } from "./config-filter.ts";
import type { FrameBatch, FrameSink } from "./frame-batch.ts";
import { KERBEROS_ADVICE, type OwnLogin } from "./own-login.ts";
import type { ProxyCounters } from "./proxy-status.ts";
import type { ServerDialer, ServerLink } from "./server-dialer.ts";
import type { PooledServer, ServerPool } from "./server-pool.ts";
import { SlowClient, type SlowClientHost } from "./slow-client.ts";

/** The proxy stops reading from a client whose pending requests take more memory than this. */
export const REQUEST_BYTES_TO_PAUSE = 4 * 1024 * 1024;
/** The memory that a pending request takes besides its bytes. */
const REQUEST_OVERHEAD_BYTES = 200;
/** A session whose watched paths take more than this can no longer move. */
const WATCH_BYTES_MAX = 64 * 1024 * 1024;

const LENGTH_BYTES = 4;
const REQUEST_HEADER_BYTES = 8;
const LAST_ZXID_AT = 4;
const SESSION_ID_AT = 16;
const GRANTED_TIMEOUT_AT = 4;
const GRANTED_SESSION_ID_AT = 8;
const REPLY_HEADER_BYTES = 16;
const REPLY_ERROR_AT = 12;
const PING = Buffer.from([0, 0, 0, REQUEST_HEADER_BYTES, 0, 0, 0, 0, 0, 0, 0, OpCode.ping]);
PING.writeInt32BE(PROXY_PING_XID, 4);

/** The session id in a ConnectRequest, which may be malformed. It is 0 for a new session. */
export function requestedSessionOf(handshake: Buffer): bigint {
  return handshake.length < SESSION_ID_AT + 8 ? 0n : handshake.readBigInt64BE(SESSION_ID_AT);
}

/** What the sessions of a proxy share. */
export interface SessionContext {
  readonly clock: Clock;
  readonly timer: Timer;
  readonly log: Log;
  readonly rng: Rng;
  readonly pool: ServerPool<ProxiedSession>;
  readonly dialer: ServerDialer;
  readonly counters: ProxyCounters;
  readonly requests: FrameBatch;
  readonly replies: FrameBatch;
  readonly frameBytesMax: number;
  readonly lendsSasl: boolean;
  readonly hidesClientAddresses: boolean;
  readonly nextTick: (callback: () => void) => void;
  readonly kernelQueues: SlowClientHost["kernelQueues"];
  readonly isMemoryShort: SlowClientHost["isMemoryShort"];
  /** The memory that is left for the pending requests of all sessions. */
  requestBytesLeft: number;
  /** Resolves when the servers have read the last requests of the clients that have closed so far. */
  shutdowns: Promise<void>;
  login: OwnLogin;
  /** Whether the advice on Kerberos has been logged. */
  hasAdvised: boolean;
}

/**
 * Joins a client's connection to a {@link MovingLink}, which makes every decision about a move. This class adds the
 * proxy's credentials and applies back pressure.
 */
export class ProxiedSession {
  readonly #client: ClientConnection;
  readonly #context: SessionContext;
  readonly #login: OwnLogin;
  readonly #sasl: ExternalLogin | undefined;
  readonly #replies: FrameReader;
  #link: MovingLink<ServerLink>;
  /** The server's reply to the handshake, while the client may still replace the proxy's SASL login by its own. */
  #granted: Buffer | undefined;
  #server: PooledServer<ProxiedSession> | undefined;
  /** The server that has last accepted the session. A failed move is reported as its loss. */
  #home: PooledServer<ProxiedSession> | undefined;
  #socket: ServerLink | undefined;
  readonly #config = new ConfigFilter();
  /** Whether the client has sent anything but its handshake, pings and steps of a login. */
  #hasRequested = false;
  /** False while the client may still be logging in. A server that requires a login would close after a ping. */
  #mayPing = false;
  #phase: "new" | "connecting" | "reconnecting" | "connected" | "closing" | "ended" = "new";
  /** Requests with an ordinary xid that have no reply yet. */
  #pending = 0;
  #requestBytes = 0;
  #awaitsPing = false;
  /** The replies to the proxy's own auth packets that are still to come. The client must not see them. */
  #ownReplies = 0;
  #ownPings = 0;
  /** The requests that wait for the proxy's own credentials, and the memory that they take. */
  #early: Buffer[] = [];
  #earlyBytes = 0;
  #earlyFullSinceMs: number | undefined;
  readonly #slowClient: SlowClient;
  #lastZxidSeen = 0;
  #sessionId: bigint;
  #isDraining = false;
  #awaitsDrain = false;

  constructor(client: ClientConnection, sessionId: bigint, first: DialTarget, context: SessionContext) {
    this.#client = client;
    this.#context = context;
    this.#login = context.login;
    this.#sasl = context.login.newSasl?.();
    this.#replies = new FrameReader(context.frameBytesMax);
    this.#sessionId = sessionId;
    this.#slowClient = new SlowClient({
      client,
      kernelQueues: context.kernelQueues,
      isMemoryShort: context.isMemoryShort,
      nowMs: () => context.clock.now().elapsedMs,
      server: () => this.#socket,
      hasPendingRequests: () => this.#pending > 0,
      ping: () => {
        if (this.#phase !== "connected" || !this.#mayPing) return;
        this.#ownPings++;
        this.#link.write(PING);
      },
      expire: (reason) => {
        if (this.#phase !== "ended") this.#warn(`a client loses its connection: ${reason}`);
        this.#end(0);
      },
    });
    this.#link = this.#openLink(first, context.lendsSasl, sessionId === 0n);
  }

  #openLink(server: DialTarget, lendsSasl: boolean, isNewSession = false): MovingLink<ServerLink> {
    const start = (): ExternalLogin => this.#sasl!;
    const matches = (user: string, token: Uint8Array): boolean => this.#canRepeatLogin(user, token);
    const { clock, timer, rng, pool, dialer, frameBytesMax } = this.#context;
    return new MovingLink<ServerLink>(
      {
        server,
        servers: () => pool.rotation(clock.now().elapsedMs, this.#home === undefined ? this.#sessionId : 0n),
        preference: pool.isPreferred && { includes: pool.isPreferred, rng },
        isProxied: true,
        isNewSession,
        requestBytesMax: frameBytesMax,
        replyBytesMax: frameBytesMax,
        watchBytesMax: WATCH_BYTES_MAX,
        login: lendsSasl && this.#sasl ? { kind: "lent", start } : { kind: "matched", start, matches },
        isReadingPaused: () => this.#socket?.isPaused === true,
      },
      { clock, timer, dial: (target, handler) => dialer.dial(target, handler) },
      {
        opened() {},
        using: (target, socket) => this.#use(target, socket),
        received: (bytes) => this.fromServer(bytes),
        attemptFailed: ({ kind, message }) =>
          this.#serverFailed(message, kind !== "timeout" && kind !== "unreachable"),
        closed: (failure) => this.#serverLost(failure),
        moved: (_, pauseMs) => this.#moved(pauseMs),
      },
    );
  }

  get isMovable(): boolean {
    return this.#link.isMovable;
  }

  #canRepeatLogin(user: string, token: Uint8Array): boolean {
    if (this.#login.matches(user, token)) return true;
    this.#warn(
      `a session cannot move: the proxy lacks the SASL credentials of ${JSON.stringify(user)} (see --sasl-moves-only)`,
    );
    return false;
  }

  /** Accepts no more requests, and closes the connection once the accepted ones have completed. */
  drain(): void {
    this.#isDraining = true;
    this.#regulate();
  }

  tick(nowMs: number): void {
    // A connection reports its close only after its pending output.
    if (!this.#client.isOpen) this.clientClosed();
    else if (this.#phase === "connected") this.#slowClient.tick(nowMs);
    else if (this.#phase === "closing") this.#slowClient.tickWhileClosing(nowMs);
    else if (this.#phase === "connecting" && nowMs - (this.#earlyFullSinceMs ?? nowMs) > EARLY_OVERFLOW_MS)
      this.#serverLost({ message: "has not answered, and the client's requests fill the proxy's buffer" });
  }

  // Requests

  fromClient(frame: Buffer): void {
    const { requests, counters, nextTick, hidesClientAddresses } = this.#context;
    const isPing = frame.length >= REQUEST_HEADER_BYTES && frame.readInt32BE(4) === OpCode.ping;
    if (this.#isDraining && !isPing) return;
    // The proxy's credentials must precede the first request.
    if (this.#phase === "connecting" && this.#login.authPackets.length > 0) {
      this.#early.push(Buffer.from(frame));
      this.#earlyBytes += frame.length + REQUEST_OVERHEAD_BYTES;
      this.#regulate();
      return;
    }
    this.#slowClient.heard(isPing);
    counters.requests++;
    if (requests.isEmpty) nextTick(requests.flush);
    if (this.#phase === "new") {
      this.#phase = "connecting";
      if (frame.length >= LAST_ZXID_AT + 8) this.#lastZxidSeen = Number(frame.readBigInt64BE(LAST_ZXID_AT));
    } else if (frame.length >= REQUEST_HEADER_BYTES) {
      const type = frame.readInt32BE(4);
      if (this.#granted !== undefined && type !== OpCode.ping) this.#chooseLogin(this.#granted, type);
      // The reply to a ping has a reserved xid, whichever the request had.
      if (type === OpCode.ping) this.#awaitsPing = true;
      else if (frame.readInt32BE(0) >= 0) this.#pending++;
      this.#hasRequested ||= type !== OpCode.ping && type !== OpCode.sasl;
      this.#mayPing ||= type !== OpCode.sasl && type !== OpCode.auth;
      if (hidesClientAddresses) this.#config.requested(frame);
      if (type === OpCode.closeSession && this.#phase === "connected") {
        this.#phase = "closing";
        // The proxy no longer pings for this client, so the server must not have to wait for it.
        this.#client.extendOutput();
      }
    }
    requests.add(this.#toServer, frame);
    // After a client's own ping, the server would take the proxy's acknowledgements of further replies for the client's.
    if (isPing && this.#pending > 0 && this.#phase === "connected") {
      this.#ownPings++;
      requests.add(this.#toServer, PING.subarray(LENGTH_BYTES));
    }
  }

  /** A connection can have only one SASL login. If the client begins its own, its session gets a new connection. */
  #chooseLogin(granted: Buffer, firstType: number): void {
    this.#granted = undefined;
    if (firstType !== OpCode.sasl || this.#server === undefined) return;
    this.#link.close();
    this.#replies.takeRest();
    this.#phase = "reconnecting";
    this.#link = this.#openLink(this.#server.target, false);
    const writer = new JuteWriter(64);
    writer.writeBuffer(
      encodeConnectRequest({ ...decodeConnectResponse(granted).record, lastZxidSeen: this.#lastZxidSeen }),
    );
    this.#link.write(writer.bytes());
  }

  readonly #toServer: FrameSink = (frames, isShared) => {
    if (this.#phase === "ended") return true;
    // The link keeps the requests until their replies arrive.
    this.#link.write(isShared ? Buffer.from(frames) : frames);
    this.#regulate();
    return true;
  };

  /** Pauses or resumes the client, according to the memory that its requests take. */
  #regulate(): void {
    if (this.#phase === "ended") return;
    if (this.#isDraining && this.#pending <= 0) {
      this.#end();
      return;
    }
    const unsentBytes = this.#socket?.outputBytes ?? 0;
    const bytes = this.#link.bufferedBytes + unsentBytes + this.#pending * REQUEST_OVERHEAD_BYTES;
    this.#setRequestBytes(bytes + this.#earlyBytes);
    const isShort = this.#context.requestBytesLeft < 0;
    const isFull = this.#requestBytes > (isShort ? INBOX_BYTES_MIN : REQUEST_BYTES_TO_PAUSE);
    if (isFull) this.#client.pauseReading();
    else this.#client.resumeReading();
    if (isFull && this.#phase === "connecting")
      this.#earlyFullSinceMs ??= this.#context.clock.now().elapsedMs;
    if (unsentBytes <= REQUEST_BYTES_TO_PAUSE / 4 || this.#awaitsDrain) return;
    this.#awaitsDrain = true;
    this.#socket!.whenDrained(() => {
      this.#awaitsDrain = false;
      this.#regulate();
    });
  }

  #setRequestBytes(bytes: number): void {
    this.#context.requestBytesLeft -= bytes - this.#requestBytes;
    this.#requestBytes = bytes;
  }

  // Replies

  fromServer(bytes: Uint8Array): void {
    const { replies, counters } = this.#context;
    const wasConnecting = this.#phase === "connecting" || this.#phase === "reconnecting";
    this.#slowClient.serverSent();
    this.#replies.push(bytes);
    try {
      for (let frame = this.#replies.next(); frame !== undefined; frame = this.#replies.next()) {
        if (!this.#isForClient(frame)) continue;
        counters.replies++;
        replies.add(this.#toClient, this.#config.filtered(frame));
      }
    } catch (error) {
      if (!(error instanceof FrameLengthError)) throw error;
      this.#serverLost({ message: `sent a frame of ${error.length} bytes (see --max-frame-bytes)` });
    }
    replies.flush();
    if (wasConnecting && this.#phase === "connected") this.#connected();
    this.#regulate();
  }

  #isForClient(frame: Buffer): boolean {
    if (this.#phase === "connecting" || this.#phase === "reconnecting") {
      const isFirst = this.#phase === "connecting";
      if (isFirst && this.#sasl !== undefined && this.#context.lendsSasl) this.#granted = unpooledCopy(frame);
      this.#sessionId = frame.readBigInt64BE(GRANTED_SESSION_ID_AT);
      this.#slowClient.timeoutMs = frame.readInt32BE(GRANTED_TIMEOUT_AT);
      this.#phase = "connected";
      return isFirst;
    }
    if (frame.length >= REPLY_HEADER_BYTES) {
      const xid = frame.readInt32BE(0);
      // Only a rejection repeats the xid of a ping.
      const mayBeOwnPing = xid === PROXY_PING_XID || (xid === Xid.ping && !this.#awaitsPing);
      if (xid >= 0) {
        this.#pending--;
        this.#slowClient.replied();
      } else if (xid === Xid.notification) this.#slowClient.notified(LENGTH_BYTES + frame.length);
      else if (mayBeOwnPing && this.#ownPings > 0) {
        this.#ownPings--;
        return false;
      } else if (xid === Xid.ping) this.#awaitsPing = false;
      else if (xid === Xid.auth && this.#ownReplies > 0) {
        this.#ownReplies--;
        if (frame.readInt32BE(REPLY_ERROR_AT) === ErrorCode.OK) return false;
        this.#warn("a server has refused the credentials of the proxy");
      }
    }
    return true;
  }

  readonly #toClient: FrameSink = (frames) => {
    const isReusable = this.#client.send(frames);
    this.#slowClient.sent(frames.length);
    return isReusable;
  };

  #connected(): void {
    this.#home = this.#server;
    this.#context.pool.accepted(this.#server);
    this.#ownReplies = this.#login.authPackets.length;
    for (const packet of this.#login.authPackets) this.#link.write(packet);
    this.#earlyBytes = 0;
    for (const frame of this.#early.splice(0)) if (this.#client.isOpen) this.fromClient(frame);
  }

  // Servers

  #use(target: DialTarget, socket: ServerLink): void {
    const { pool } = this.#context;
    // A move is a sign that the health of the servers has changed.
    if (this.#phase === "connected") pool.recheck();
    this.#leaveServer();
    this.#server = pool.dialled(target, this);
    this.#socket = socket;
  }

  #leaveServer(): void {
    this.#server?.sessions.delete(this);
    this.#server = this.#socket = undefined;
    this.#awaitsDrain = false;
  }

  #serverFailed(message: string, isPrompt: boolean): void {
    const { pool, clock } = this.#context;
    pool.failed(this.#server, message, clock.now().elapsedMs, this.#sessionId, isPrompt);
  }

  #moved(pauseMs: number): void {
    this.#home = this.#server;
    this.#context.pool.accepted(this.#server);
    this.#context.counters.moved(pauseMs / 1000);
    this.#regulate();
  }

  #serverLost({ message }: Pick<LinkFailure, "message">): void {
    const server = (this.#home ?? this.#server)?.name ?? "the server";
    if (this.#phase === "connecting") this.#warn(`a client gets no session: ${server} ${message}`);
    if (this.#phase === "connected" && this.#link.sessionId !== undefined) {
      this.#context.counters.failedMoves++;
      if (this.#server === this.#home) this.#serverFailed(message, true);
      this.#warn(`a client loses its connection: ${server} ${message}`);
    }
    // Without a server, the session may have expired already.
    this.#end(this.#phase === "connected" ? 0 : Number.POSITIVE_INFINITY);
  }

  /** The client's connection has closed. Its session stays open on the servers. */
  clientClosed(): void {
    if (this.#phase === "ended") return;
    this.#context.requests.flush();
    // The client may have given the server up, and like a direct client it should try another one next.
    const isWaiting = this.#phase === "connecting" || this.#pending > 0 || this.#awaitsPing;
    if (isWaiting && this.#phase !== "closing" && !this.#client.wasClosedHere)
      this.#serverFailed("had not replied when a client disconnected", false);
    if (this.#pending > 0 && this.#link.server !== undefined) {
      const closed = this.#socket?.shutDown?.();
      this.#context.shutdowns = this.#context.shutdowns.then(() => closed);
    }
    this.#end();
  }

  #end(graceMs: number = this.#slowClient.graceMs(this.#context.clock.now().elapsedMs)): void {
    if (this.#phase === "ended") return;
    if (this.#phase === "connected" && !this.#hasRequested && !this.#isDraining) this.#adviseOnKerberos();
    const isSessionClosed = this.#phase === "closing" && this.#pending <= 0;
    this.#phase = "ended";
    this.#setRequestBytes(0);
    this.#link.close();
    this.#sasl?.close();
    this.#leaveServer();
    this.#context.replies.flush();
    if (isSessionClosed) this.#client.linger(this.#slowClient.timeoutMs);
    else this.#client.release(graceMs);
  }

  /** A client that gets no ticket from the KDC just disconnects, so this is all that the proxy can see. */
  #adviseOnKerberos(): void {
    if (this.#context.hasAdvised || this.#link.sessionId === undefined) return;
    this.#context.hasAdvised = true;
    this.#warn(
      `a connection has ended before its first request. If its login has failed: ${KERBEROS_ADVICE}`,
    );
  }

  #warn(message: string): void {
    const { peerAddress, peerPort } = this.#client;
    const fields = { peer: `${peerAddress}:${peerPort}`, session: this.#link.sessionId?.toString() };
    this.#context.log.warn(fields, message);
  }

  /** For the simulator and tests. @throws InvariantError */
  checkInvariants(): void {
    const { pool, lendsSasl } = this.#context;
    const hasEnded = this.#phase === "ended";
    invariant(
      hasEnded === (this.#socket === undefined),
      "the phase contradicts the connection to the server",
    );
    invariant(!hasEnded || !this.isMovable, "an ended session can move");
    invariant(
      this.#ownReplies <= this.#login.authPackets.length,
      "more replies are hidden than the proxy has caused",
    );
    invariant(this.#granted === undefined || lendsSasl, "the SASL login is lent without permission");
    for (const server of pool.servers)
      invariant(
        server.sessions.has(this) === (server === this.#server),
        "a session counts for the wrong server",
      );
    pool.checkInvariants();
  }
}
