import {
  CHECKED_SILENCE,
  CLIENT_SILENCE_MAX,
  isTakingReplies,
  LEASE,
  OUTPUT_BYTES_FULL,
  OUTPUT_BYTES_SMALL,
  type OutputStatus,
} from "../protocol/flow-control.ts";
import type { ClientConnection } from "../transport/client-port/client-connection.ts";
import type { unacknowledgedBytes } from "../transport/sockets/send-queues.ts";
import type { ServerLink } from "./server-dialer.ts";

/** On a healthy link, a ping may be unacknowledged at every check. This is its size with TLS. */
const PING_BYTES_MAX = 48;

/** What {@link SlowClient} needs from its session. */
export interface SlowClientHost {
  readonly client: ClientConnection;
  readonly unacknowledgedBytes: typeof unacknowledgedBytes;
  server(): ServerLink | undefined;
  hasPendingRequests(): boolean;
  /** Sends a ping whose reply the client does not see. */
  ping(): void;
  /** Ends the connection, because the session may expire. */
  expire(reason: string): void;
}

/**
 * Applies a server's rules for a slow client (docs/internals/flow-control.md) in the proxy, whose buffers hide that
 * client from the server. While the client takes its replies, the proxy pings for it.
 */
export class SlowClient {
  /** The negotiated session timeout, or 0 before the handshake. */
  timeoutMs = 0;
  readonly #host: SlowClientHost;
  /** The output that the client may not have received yet. */
  #uncheckedBytes = 0;
  /** Set from when the output is full until the kernel has all of it. The credit is what the proxy may still read. */
  #full: { kernelBytes: number; creditBytes: number } | undefined;
  #hasHeard = true;
  #isPinging = false;
  /** Whether the proxy has sent the last ping. */
  #hasPinged = false;
  #heardMs = 0;
  #aliveMs = 0;
  #hasServerSent = true;
  #serverSentMs = 0;
  /** While the server is not read: what its machine has not acknowledged, and since when that has not shrunk. */
  #unacknowledged = { bytes: 0, sinceMs: 0 };

  constructor(host: SlowClientHost) {
    this.#host = host;
  }

  heard(isPing: boolean): void {
    this.#hasHeard = true;
    this.#isPinging = isPing;
    this.#hasPinged = false;
  }

  serverSent(): void {
    this.#hasServerSent = true;
  }

  /** Counts output for the client, and stops reading from the server while too much of it is pending. */
  sent(bytes: number): void {
    const { client, server } = this.#host;
    this.#uncheckedBytes += bytes;
    if (this.#full !== undefined) {
      this.#full.creditBytes -= bytes;
      if (this.#full.creditBytes <= 0) server()?.pause();
    } else if (client.outputBytes > OUTPUT_BYTES_FULL) {
      this.#full = { kernelBytes: 0, creditBytes: 0 };
      server()?.pause();
      client.whenTaken(() => {
        this.#full = undefined;
        server()?.resume();
      });
    }
  }

  /** For how long the client may still receive output. */
  graceMs(nowMs: number): number {
    return Math.max(0, (this.#hasHeard ? nowMs : this.#aliveMs) + this.timeoutMs * LEASE - nowMs);
  }

  tick(nowMs: number): void {
    if (this.#hasHeard) this.#heardMs = this.#aliveMs = nowMs;
    this.#hasHeard = false;
    if (this.timeoutMs === 0) return;
    const server = this.#host.server();
    if (this.#hasServerSent || server?.isPaused) this.#serverSentMs = nowMs;
    this.#hasServerSent = false;
    const isFull = this.#full !== undefined;
    // Replies that have waited in the kernel do not show that the server is still reachable.
    const endpoints = isFull || this.#unacknowledged.bytes > PING_BYTES_MAX ? server?.endpoints : undefined;
    if (endpoints !== undefined)
      void this.#host.unacknowledgedBytes(...endpoints).then((bytes) => this.#serverChecked(bytes, nowMs));
    else this.#unacknowledged.bytes = 0;
    const isWaiting = this.#uncheckedBytes > OUTPUT_BYTES_SMALL || this.#host.hasPendingRequests();
    if (isFull || (isWaiting && (this.#isSilent(nowMs) || this.#isServerSilent(nowMs))))
      this.#host.client.checkOutput((status) => this.#clientChecked(status, nowMs));
  }

  #isSilent(nowMs: number): boolean {
    return nowMs - this.#heardMs >= this.timeoutMs * CHECKED_SILENCE;
  }

  /** Whether a direct client would give the server up. This one cannot notice that while older replies arrive. */
  #isServerSilent(nowMs: number): boolean {
    const awaitsReply = this.#isPinging || this.#hasPinged || this.#host.hasPendingRequests();
    return (
      awaitsReply && !this.#hasServerSent && nowMs - this.#serverSentMs >= this.timeoutMs * CLIENT_SILENCE_MAX
    );
  }

  #clientChecked(status: OutputStatus, nowMs: number): void {
    const host = this.#host;
    this.#uncheckedBytes = status.pendingBytes;
    const isBehind = status.pendingBytes > OUTPUT_BYTES_SMALL;
    const expectsPings = this.#isPinging && host.client.isReading;
    // Only a write reveals that a server which is not read has closed the connection.
    const probesServer = this.#full !== undefined && !this.#isSilent(nowMs);
    if (isBehind && this.#isServerSilent(nowMs)) host.expire("its server has stopped responding");
    // The server may delay any request. Unless it gets pings, it takes the proxy's acknowledgements for the client's.
    else if ((!expectsPings || probesServer) && isTakingReplies(status, host.hasPendingRequests())) {
      if (!expectsPings) this.#aliveMs = nowMs;
      this.#hasPinged = true;
      host.ping();
    } else if (this.graceMs(nowMs) === 0 && (isBehind || host.hasPendingRequests()))
      host.expire("it has not taken all its replies, and shows no sign of life");
    this.#passProgressOn(status.pendingBytes - host.client.outputBytes);
  }

  /** A server whose backlog is full hears no pings, so the proxy reads as much as the client has acknowledged. */
  #passProgressOn(kernelBytes: number): void {
    const full = this.#full;
    if (full === undefined) return;
    full.creditBytes += Math.max(0, full.kernelBytes - kernelBytes);
    full.kernelBytes = kernelBytes;
    if (full.creditBytes > 0) this.#host.server()?.resume();
  }

  /** The silence of a server that is not read means nothing, but its machine must still acknowledge the pings. */
  #serverChecked(bytes: number, nowMs: number): void {
    const before = this.#unacknowledged;
    const sinceMs =
      bytes <= PING_BYTES_MAX || before.bytes === 0 || bytes < before.bytes ? nowMs : before.sinceMs;
    this.#unacknowledged = { bytes, sinceMs };
    if (nowMs - sinceMs >= this.timeoutMs * CHECKED_SILENCE)
      this.#host.expire("its server has become unreachable");
  }
}
