import type { Socket } from "node:net";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import type { Timer } from "../../base/ports.ts";
import { clearTimeout, nextTick, setImmediate, setTimeout } from "../../base/real-time.ts";
import type { TcpHandle } from "../sockets/tcp-handle.ts";
import { CLOSED, handshakeRejection, type Rejection } from "./rejection.ts";
import type { HandshakeObserver } from "./tls-acceptor.ts";

/** How long a peer may take for the handshake. Apache has the same limit. */
export const HANDSHAKE_MS = 10_000;

const TIMEOUT: Rejection = {
  code: "TIMEOUT",
  reason: `it did not finish the handshake within ${HANDSHAKE_MS} ms`,
};

/** Owns a socket until its handshake is over, and makes sure that there is exactly one outcome. */
export class TlsHandshake {
  /** What it means if the connection ends now. */
  whenClosed: Rejection = CLOSED;
  readonly #observer: HandshakeObserver;
  readonly #timer: Timer;
  readonly #cleanups: (() => void)[] = [];
  #socket: Socket;
  #cancelDeadline: (() => void) | undefined;
  #hasEnded = false;

  constructor(socket: Socket, observer: HandshakeObserver, timer: Timer) {
    this.#socket = socket;
    this.#observer = observer;
    this.#timer = timer;
    this.watch(socket);
  }

  /** Fails the handshake when `socket` ends. It is called again with the encrypted socket, once there is one. */
  watch(socket: Socket): void {
    this.#socket = socket;
    const closed = (): void => {
      // The socket below closes first, and only the encrypted one knows the reason.
      if (socket !== this.#socket) return;
      const isTlsError = socket.errored !== null && "encrypted" in socket;
      const rejection = isTlsError ? handshakeRejection(socket.errored) : CLOSED;
      this.fail(rejection === CLOSED ? this.whenClosed : rejection);
    };
    socket.on("error", ignore).on("end", closed).on("close", closed);
    this.atEnd(() => socket.off("end", closed).off("close", closed));
  }

  /** Stops or resumes reading. `pause()` would not do, because Node reads on until the handshake is over. */
  setReading(isReading: boolean): void {
    const { _handle: handle } = this.#socket as { _handle?: Partial<TcpHandle> | null };
    if (USES_NODE_INTERNALS && !this.#socket.destroyed) handle?.[isReading ? "readStart" : "readStop"]?.();
  }

  /**
   * Reads nothing until Node has completed the first write, at the end of the next turn. It would drop the alert that
   * tells a quicker peer why it is rejected.
   */
  awaitFirstWrite(): void {
    nextTick(() => {
      this.setReading(false);
      setImmediate(() => this.setReading(true));
    });
  }

  /** Replaces the deadline. */
  setDeadline(delayMs: number = HANDSHAKE_MS, expired: () => void = () => this.fail(TIMEOUT)): void {
    this.clearDeadline();
    this.#cancelDeadline = this.#timer.after(delayMs, expired);
  }

  clearDeadline(): void {
    this.#cancelDeadline?.();
  }

  /** Runs `cleanup` when the handshake is over, whatever the outcome. */
  atEnd(cleanup: () => void): void {
    this.#cleanups.push(cleanup);
  }

  /** Ends the handshake and leaves the socket to the caller. Returns false if it was over already. */
  finish(): boolean {
    if (this.#hasEnded) return false;
    this.#hasEnded = true;
    this.clearDeadline();
    for (const cleanup of this.#cleanups.splice(0)) cleanup();
    return true;
  }

  /** Closes the socket, after sending `closingBytes` if there is one, and notifies the observer. */
  fail(rejection: Rejection, closingBytes?: Uint8Array): void {
    if (!this.finish()) return;
    if (closingBytes === undefined) this.#socket.destroy();
    else closeWith(this.#socket, closingBytes);
    this.#observer.failed(rejection.reason, rejection);
  }

  /** Closes the socket without notifying the observer. */
  cancel(): void {
    if (this.finish()) this.#socket.destroy();
  }
}

/** How long a rejected peer may take to read why it was rejected. */
const LINGER_MS = 1_000;

/**
 * Sends `closingBytes` and closes. Input is discarded meanwhile, because unread bytes would turn the close into a reset.
 */
export function closeWith(socket: Socket, closingBytes: Uint8Array): void {
  const timeout = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once("close", () => clearTimeout(timeout));
  socket.resume().end(closingBytes);
}

function ignore(): void {}
