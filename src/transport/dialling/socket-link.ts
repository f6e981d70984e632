import type { Socket } from "node:net";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import { descriptorOf, writeDirectly } from "../sockets/socket-descriptor.ts";

/** How long a link that is closed may take to send what was written. */
const FLUSH_MS = 1_000;

/** Why a link ended, see `client/errors.ts`. */
export type LinkFailureKind = "unresolved" | "refused" | "unreachable" | "timeout" | "tls" | "lost";

export interface DialFailure {
  readonly kind: LinkFailureKind;
  readonly message: string;
  readonly cause?: unknown;
}

/** Receives the events of a link in order. There is no call after `closed`. */
export interface LinkHandler {
  opened(): void;
  /** The bytes are valid during the call only. */
  received(bytes: Uint8Array): void;
  closed(failure: DialFailure): void;
}

/** One connection to a server. */
export interface Link {
  write(bytes: Uint8Array): void;
  /** Sends what was written, then closes; the handler is not called any more. */
  close(): void;
}

/** Reports the events of a socket to one handler. */
export class SocketLink implements Link {
  receivedBytes = 0;
  readonly #handler: LinkHandler;
  #socket: Socket | undefined;
  #fd = -1;
  #isOpen = false;
  #isDone = false;
  #done: (() => void) | undefined;
  #error: NodeJS.ErrnoException | undefined;

  constructor(handler: LinkHandler) {
    this.#handler = handler;
  }

  /** Whether the handler has been notified that the link is open. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether the link has failed or been closed. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Calls back when the link fails or is closed. */
  whenDone(callback: () => void): void {
    this.#done = callback;
  }

  adopt(socket: Socket): void {
    this.#socket = socket;
    socket.on("error", (error) => {
      this.#error = error;
    });
    socket.once("close", () => this.failed(explain(this.#error, this.#isOpen, "encrypted" in socket)));
    if (this.#isDone) socket.destroy();
  }

  opened(): void {
    if (this.#isDone) return;
    this.#isOpen = true;
    if (this.#socket !== undefined) this.#fd = descriptorOf(this.#socket);
    this.#handler.opened();
  }

  received(bytes: Uint8Array): void {
    this.receivedBytes += bytes.length;
    if (!this.#isDone) this.#handler.received(bytes);
  }

  failed(failure: DialFailure): void {
    if (this.#isDone) return;
    this.#isDone = true;
    this.#done?.();
    this.#handler.closed(failure);
  }

  write(bytes: Uint8Array): void {
    const socket = this.#socket;
    if (this.#isDone || socket === undefined) return;
    const written = writeDirectly(socket, this.#fd, bytes);
    if (written !== bytes.length) socket.write(bytes.subarray(written));
  }

  /** Drops the connection with its unsent output, and reports `failure`. */
  abort(failure: DialFailure): void {
    this.#socket?.destroy();
    this.failed(failure);
  }

  /** Bytes that were written, and that the operating system has not taken yet. */
  get outputBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  /** Calls back once the output has been taken. Call it only while {@link outputBytes} is 64 KiB or more. */
  whenDrained(callback: () => void): void {
    this.#socket?.once("drain", callback);
  }

  /** The local port and the peer's address and port, while the socket is connected. */
  get endpoints(): readonly [number, string, number] | undefined {
    const { localPort, remoteAddress, remotePort } = this.#socket ?? {};
    return localPort && remoteAddress && remotePort ? [localPort, remoteAddress, remotePort] : undefined;
  }

  get isPaused(): boolean {
    return this.#socket?.isPaused() === true;
  }

  /** Stops reading until {@link resume}. */
  pause(): void {
    this.#socket?.pause();
  }

  resume(): void {
    if (!this.#isDone) this.#socket?.resume();
  }

  close(): void {
    this.#finish((socket) => socket.destroySoon());
  }

  /**
   * Like {@link close}, but discards input until the server closes too. A reply to a closed socket would cause a reset,
   * and the server would lose the requests that it has not read yet. Resolves when the socket has closed.
   */
  shutDown(): Promise<void> {
    let closed = Promise.resolve();
    this.#finish((socket) => {
      closed = new Promise((resolve) => socket.once("close", () => resolve()));
      socket.resume().end();
    });
    return closed;
  }

  #finish(end: (socket: Socket) => void): void {
    if (this.#isDone) return;
    this.#isDone = true;
    this.#done?.();
    const socket = this.#socket;
    if (socket === undefined) return;
    if (!this.#isOpen) {
      socket.destroy();
      return;
    }
    // A peer that stops reading would otherwise keep the socket and the process alive until TCP times out.
    const timeout = setTimeout(() => socket.destroy(), FLUSH_MS);
    socket.once("close", () => clearTimeout(timeout));
    end(socket);
  }
}

const KINDS: Readonly<Record<string, readonly [LinkFailureKind, string]>> = {
  ECONNREFUSED: [
    "refused",
    "refuses connections: no server listens there (is it started, is the port right?)",
  ],
  ENOTFOUND: ["unresolved", "cannot be resolved: check the host name in the connect string"],
  EAI_AGAIN: ["unresolved", "cannot be resolved for now: the name service does not answer"],
  EHOSTUNREACH: ["unreachable", "is unreachable: check address, routes and firewall"],
  ENETUNREACH: ["unreachable", "is unreachable: check address, routes and firewall"],
  EADDRNOTAVAIL: ["unreachable", "is not a valid address to connect to"],
  ETIMEDOUT: ["timeout", "did not accept the connection in time"],
};

/** Converts a socket's error or close into a {@link DialFailure}. */
function explain(error: NodeJS.ErrnoException | undefined, wasOpen: boolean, isTls: boolean): DialFailure {
  if (error === undefined) {
    if (isTls && !wasOpen) return { kind: "tls", message: TLS_HINT };
    return { kind: "lost", message: "closed the connection" };
  }
  const known = wasOpen ? undefined : KINDS[dialErrorCode(error)];
  if (known !== undefined) return { kind: known[0], message: known[1], cause: error };
  return {
    kind: wasOpen ? "lost" : "unreachable",
    message: `broke the connection: ${error.message}`,
    cause: error,
  };
}

const TLS_HINT = "closed the connection during the TLS handshake. Is it the secure port?";

/** If several addresses were tried, the first error is reported. */
export function dialErrorCode(
  error: NodeJS.ErrnoException & { readonly errors?: readonly NodeJS.ErrnoException[] },
): string {
  return error.code ?? error.errors?.[0]?.code ?? "";
}
