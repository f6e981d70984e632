import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import type { CertificateNames } from "../../base/certificate-names.ts";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import type { NetLink, NetLinkHandler } from "../../base/ports.ts";
import { clearTimeout, nextTick, setImmediate, setTimeout } from "../../base/real-time.ts";

/** A link counts as drained when at most this many bytes wait to be sent. */
const DRAINED_BYTES = 64 * 1024;

/** Buffers are joined into one write up to this size. Above it, copying costs more than separate writes. */
const JOIN_BYTES_MAX = 128 * 1024;
/** The buffer for joining, shared by all links. It is replaced when a socket still holds on to it after a write. */
let joining = Buffer.allocUnsafeSlow(JOIN_BYTES_MAX);

/** How long a link that is closed may take to send what was written. */
const CLOSE_GRACE_MS = 5_000;

/**
 * One TCP connection between two servers. What is written during one turn of the event loop goes out in one socket
 * write.
 */
export class NodeLink implements NetLink {
  readonly remote: string;
  readonly certificate: CertificateNames | undefined;
  readonly #socket: Socket;
  #handler: NetLinkHandler | undefined;
  /** The buffers that were written in this turn, and their total size. */
  #gathered: Uint8Array[] = [];
  #gatheredBytes = 0;
  #drainWaiters: (() => void)[] = [];
  #isClosing = false;
  #isClosed = false;
  #error: Error | undefined;
  readonly #flushGathered = (): void => this.flush();
  readonly #written = (): void => this.#taken();

  /** @param socket connected, or being adopted by a reader that gives its bytes to {@link received} */
  constructor(socket: Socket, remote: string, certificate?: CertificateNames) {
    this.#socket = socket;
    this.remote = remote;
    this.certificate = certificate;
    socket.on("error", (error) => {
      this.#error = error;
    });
    socket.on("end", () => this.close());
    socket.once("close", () => this.#ended());
  }

  /** Sets the handler. It must be called before any bytes arrive. */
  serve(handler: NetLinkHandler): void {
    this.#handler = handler;
  }

  received(bytes: Uint8Array): void {
    if (!this.#isClosing && !this.#socket.destroyed) this.#handler?.received(bytes);
  }

  get bufferedBytes(): number {
    return this.#gatheredBytes + this.#socket.writableLength;
  }

  write(bytes: Uint8Array): void {
    if (this.#isClosing || bytes.length === 0) return;
    if (this.#gathered.length === 0) nextTick(this.#flushGathered);
    this.#gathered.push(bytes);
    this.#gatheredBytes += bytes.length;
  }

  flush(): void {
    const parts = this.#gathered;
    if (parts.length === 0) return;
    const bytes = this.#gatheredBytes;
    this.#drop();
    const socket = this.#socket;
    if (parts.length === 1) {
      socket.write(parts[0]!, this.#written);
    } else if (bytes <= JOIN_BYTES_MAX && (socket.writableLength > 0 || !USES_NODE_INTERNALS)) {
      socket.write(Buffer.concat(parts, bytes), this.#written);
    } else if (bytes <= JOIN_BYTES_MAX) {
      let end = 0;
      for (const part of parts) {
        joining.set(part, end);
        end += part.length;
      }
      socket.write(joining.subarray(0, end), this.#written);
      // An idle TLS socket encrypts the bytes at once, although it counts them as pending until the end of the turn.
      if (socket.writableLength > 0 && !("encrypted" in socket))
        joining = Buffer.allocUnsafeSlow(JOIN_BYTES_MAX);
    } else {
      socket.cork();
      for (const part of parts) socket.write(part);
      socket.write(EMPTY, this.#written);
      socket.uncork();
    }
  }

  whenDrained(callback: () => void): void {
    if (this.#isClosed) return;
    this.#drainWaiters.push(callback);
    if (this.bufferedBytes <= DRAINED_BYTES) setImmediate(this.#written);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(): void {
    if (this.#isClosing) return;
    this.flush();
    this.#isClosing = true;
    // Unread input would turn the close into a reset, and the peer could lose what was sent.
    this.#socket.resume();
    // So would later input, such as a follower's requests or TLS tickets. A link that has sent anything therefore waits
    // for the peer's own close.
    if ("encrypted" in this.#socket || this.#socket.bytesWritten > 0) this.#socket.end().unref();
    else this.#socket.destroySoon();
    const timeout = setTimeout(() => this.#socket.destroy(), CLOSE_GRACE_MS).unref();
    this.#socket.once("close", () => clearTimeout(timeout));
  }

  destroy(): void {
    this.#isClosing = true;
    this.#drop();
    this.#socket.destroy();
  }

  #drop(): void {
    this.#gathered = [];
    this.#gatheredBytes = 0;
  }

  #taken(): void {
    if (this.#drainWaiters.length === 0 || this.#isClosed || this.bufferedBytes > DRAINED_BYTES) return;
    for (const callback of this.#drainWaiters.splice(0)) callback();
  }

  #ended(): void {
    this.#isClosing = this.#isClosed = true;
    this.#drop();
    this.#drainWaiters = [];
    this.#handler?.closed(
      this.#error === undefined ? "the connection is closed" : `the connection broke: ${this.#error.message}`,
    );
  }
}

const EMPTY = Buffer.alloc(0);
