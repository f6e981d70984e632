import { CHECK_INTERVAL, CHECKED_SILENCE } from "../protocol/flow-control.ts";
import type { KernelQueues } from "../transport/sockets/kernel-queues.ts";
import type { ServerLink } from "./server-dialer.ts";

/** On a healthy link, a ping may be unacknowledged at every check. This is its size with TLS. */
const PING_BYTES_MAX = 48;
/** More than Node.js and TLS hold of a paused socket's input. */
const STREAM_BYTES_MAX = 256 * 1024;

/**
 * Decides whether a server that the proxy does not read is still reachable. Replies that have waited in the kernel prove
 * nothing, so its machine must acknowledge the pings. A server whose inbox is full cannot, and must send new bytes.
 */
export class ServerReachability {
  readonly server: ServerLink;
  #unacknowledgedBytes = 0;
  #reachedMs = 0;
  /** Input beyond `oldBytes` has arrived after `startMs`. */
  #probe: { readonly startMs: number; oldBytes: number } | undefined;

  constructor(server: ServerLink) {
    this.server = server;
  }

  get isInDoubt(): boolean {
    return this.#unacknowledgedBytes > PING_BYTES_MAX;
  }

  /** Whether the proxy has to read on, even if its client is behind. */
  get needsInput(): boolean {
    return this.#probe !== undefined && (this.server.receivedBytes ?? 0) <= this.#probe.oldBytes;
  }

  /** Takes a sample of the connection, and returns whether the server counts as reachable. */
  check({ unacknowledgedBytes, unreadBytes }: KernelQueues, nowMs: number, timeoutMs: number): boolean {
    const isAcknowledging = !this.isInDoubt || unacknowledgedBytes < this.#unacknowledgedBytes;
    this.#unacknowledgedBytes = unacknowledgedBytes;
    if (isAcknowledging) this.#reached(nowMs);
    else if (this.#probe !== undefined && !this.needsInput) this.#reached(this.#probe.startMs);
    const silentMs = nowMs - this.#reachedMs;
    // Once all input has been read, a small reply is enough.
    const hasReadAll = unreadBytes === 0 && !this.server.isPaused;
    const oldBytes = (this.server.receivedBytes ?? 0) + (hasReadAll ? 0 : unreadBytes + STREAM_BYTES_MAX);
    if (this.#probe !== undefined) this.#probe.oldBytes = Math.min(this.#probe.oldBytes, oldBytes);
    else if (silentMs >= 2 * CHECK_INTERVAL * timeoutMs) this.#probe = { startMs: nowMs, oldBytes };
    return silentMs < CHECKED_SILENCE * timeoutMs;
  }

  #reached(atMs: number): void {
    this.#reachedMs = atMs;
    this.#probe = undefined;
  }
}
