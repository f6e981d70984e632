import { Buffer } from "node:buffer";
import type { NetLink, NetLinkHandler } from "../../../base/ports.ts";

/** How much a peer may send before it is admitted: room for the largest token and the largest notification. */
const HELD_BYTES_MAX = 640 * 1024;

const EMPTY: Buffer = Buffer.alloc(0);

/** The connection ended while more bytes were expected. */
export class LinkEndedError extends Error {
  override readonly name = "LinkEnded";
}

/**
 * A link to another server that `GuardedNetwork` holds back until that peer has been authenticated and admitted. It
 * collects the incoming bytes, so that a handshake can be written as a sequence of reads. After {@link release}, it
 * only forwards the link's events.
 */
export class HeldLink implements NetLinkHandler {
  readonly link: NetLink;
  #bytes = EMPTY;
  #handler: NetLinkHandler | undefined;
  #closeReason: string | undefined;
  #failure: Error | undefined;
  #wake: () => void = () => {};

  constructor(link: NetLink) {
    this.link = link;
  }

  /** Whether everything that has arrived has been read. */
  get isEmpty(): boolean {
    return this.#bytes.length === 0;
  }

  get isClosed(): boolean {
    return this.#closeReason !== undefined;
  }

  received(bytes: Uint8Array): void {
    if (this.#handler !== undefined) this.#handler.received(bytes);
    else if (this.#bytes.length + bytes.length > HELD_BYTES_MAX)
      this.abort(`it sent more than ${HELD_BYTES_MAX} bytes before it was admitted`);
    else {
      this.#bytes = Buffer.concat([this.#bytes, bytes]);
      this.#wake();
    }
  }

  closed(reason: string): void {
    this.#closeReason = reason;
    this.#handler?.closed(reason);
    this.#wake();
  }

  /**
   * Waits until `inspect` returns a value for the unread bytes, and consumes none of them. `inspect` is called again
   * when bytes arrive, when the link closes, and after {@link wake}.
   */
  async peek<T>(inspect: (bytes: Buffer) => T | undefined): Promise<T> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      const found = inspect(this.#bytes);
      if (found !== undefined) return found;
      if (this.isClosed) throw new LinkEndedError(this.#closeReason);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Waits for one message and consumes it. `decode` returns the message and its length once it is complete. */
  async read<T>(decode: (bytes: Buffer) => readonly [T, number] | undefined): Promise<T> {
    const [message, length] = await this.peek(decode);
    this.#bytes = this.#bytes.subarray(length);
    return message;
  }

  /** Puts bytes back in front of the unread ones. */
  unread(bytes: Uint8Array): void {
    this.#bytes = Buffer.concat([bytes, this.#bytes]);
  }

  /** Makes a waiting {@link peek} check again. */
  wake(): void {
    this.#wake();
  }

  /** Destroys the link. Reads fail with `reason` from now on. */
  abort(reason: string): void {
    this.#failure ??= new Error(reason);
    this.link.destroy();
    this.#wake();
  }

  /** Hands the link to its real handler, with the unread bytes and with its end if that has come already. */
  release(handler: NetLinkHandler): void {
    const unread = this.#bytes;
    const closeReason = this.#closeReason;
    this.#bytes = EMPTY;
    this.#handler = handler;
    if (unread.length > 0 && this.#failure === undefined) handler.received(unread);
    if (closeReason !== undefined) handler.closed(closeReason);
  }
}
