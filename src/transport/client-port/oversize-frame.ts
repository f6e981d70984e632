import { Buffer } from "node:buffer";
import { FRAME_HEADER_BYTES } from "../../protocol/frame.ts";
import { describeOversize, OVERSIZE_HEAD_BYTES } from "../../protocol/oversize-request.ts";

/** A request is skipped only if it exceeds `jute.maxbuffer` by at most this many bytes. */
export const SKIPPED_EXCESS_BYTES_MAX: number = 64 * 1024 * 1024;

/** How long a connection that will be closed stays open for the bytes that contain the path. */
const HEAD_WAIT_MS = 100;

/** How the client ports of a server treat requests above `jute.maxbuffer`. */
export interface OversizePolicy {
  /** `answerOversizeRequests` */
  readonly isAnswered: boolean;
  count(peerAddress: string, path: string | undefined, bytes: number): void;
}

/** What an oversize frame needs from its connection. */
export interface OversizeHost {
  readonly frameBytesMax: number;
  readonly peerAddress: string;
  readonly policy: OversizePolicy | undefined;
  after(delayMs: number, callback: () => void): () => void;
  warn(fields: object, message: string): void;
  destroy(): void;
}

/** Consumes a frame that is too long. It keeps only the first bytes, to report the frame once. */
export class OversizeFrame {
  readonly #host: OversizeHost;
  readonly #length: number;
  readonly #maySkip: boolean;
  /** The length prefix and the beginning of the payload. */
  readonly #head: Buffer;
  #received = 0;
  #isReported = false;
  #standIn: Buffer | undefined;
  #cancelWait: (() => void) | undefined;

  constructor(length: number, host: OversizeHost) {
    this.#host = host;
    this.#length = length;
    this.#maySkip =
      host.policy?.isAnswered === true && length - host.frameBytesMax <= SKIPPED_EXCESS_BYTES_MAX;
    this.#head = Buffer.alloc(FRAME_HEADER_BYTES + Math.min(length, OVERSIZE_HEAD_BYTES));
  }

  /**
   * Takes the next bytes of the stream, beginning with the length prefix. It may destroy the connection.
   *
   * @returns after the frame's last byte, the placeholder to deliver and the bytes that follow. An earlier reply would
   *   confuse the Java client, which expects one only when it has written the whole request.
   */
  take(bytes: Buffer): { readonly standIn: Buffer; readonly rest: Buffer } | undefined {
    const missing = FRAME_HEADER_BYTES + this.#length - this.#received;
    if (this.#received < this.#head.length) bytes.copy(this.#head, this.#received);
    this.#received += Math.min(missing, bytes.length);
    if (this.#received >= this.#head.length) this.#report(this.#maySkip);
    else if (!this.#maySkip) this.#cancelWait ??= this.#host.after(HEAD_WAIT_MS, () => this.abandon());
    if (this.#standIn === undefined || bytes.length < missing) return undefined;
    return { standIn: this.#standIn, rest: bytes.subarray(missing) };
  }

  /** Reports the frame with what is known, unless that has been done. Call it when the connection ends. */
  abandon(): void {
    this.#report(false);
  }

  #report(maySkip: boolean): void {
    if (this.#isReported) return;
    this.#isReported = true;
    this.#cancelWait?.();
    const { frameBytesMax: limitBytes, peerAddress, policy } = this.#host;
    const length = this.#length;
    const { operation, path, standIn } = describeOversize(
      this.#head.subarray(FRAME_HEADER_BYTES, this.#received),
    );
    if (maySkip) this.#standIn = standIn;
    const action = this.#standIn === undefined ? "closing the connection" : "answering with BADARGUMENTS";
    this.#host.warn(
      { operation, path, length, limitBytes },
      `${action}: a request of ${length} bytes is too large (limit jute.maxbuffer = ${limitBytes} bytes)`,
    );
    policy?.count(peerAddress, path, length);
    if (this.#standIn === undefined) this.#host.destroy();
  }
}
