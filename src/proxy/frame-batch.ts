import { Buffer } from "node:buffer";
import { FRAME_HEADER_BYTES } from "../protocol/frame.ts";

const BATCH_BYTES = 128 * 1024;

/** Takes whole frames. Returns whether their memory may be reused at once. */
export type FrameSink = (frames: Buffer) => boolean;

/**
 * Joins the frames of one read into one write. All connections share it, because reads never overlap, so an idle
 * session needs no buffer.
 */
export class FrameBatch {
  #buffer = Buffer.allocUnsafeSlow(BATCH_BYTES);
  #length = 0;
  #sink: FrameSink | undefined;

  get isEmpty(): boolean {
    return this.#length === 0;
  }

  /** Copies a payload and its length prefix. Call {@link flush} after the last one. */
  add(sink: FrameSink, payload: Uint8Array): void {
    const bytes = FRAME_HEADER_BYTES + payload.length;
    // A sink may add frames of its own while it is flushed.
    while (!this.isEmpty && (sink !== this.#sink || this.#length + bytes > BATCH_BYTES)) this.flush();
    const buffer = bytes > BATCH_BYTES ? Buffer.allocUnsafeSlow(bytes) : this.#buffer;
    buffer.writeInt32BE(payload.length, this.#length);
    buffer.set(payload, this.#length + FRAME_HEADER_BYTES);
    if (buffer === this.#buffer) {
      this.#length += bytes;
      this.#sink = sink;
    } else sink(buffer);
  }

  readonly flush = (): void => {
    const sink = this.#sink;
    if (sink === undefined) return;
    const frames = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    this.#sink = undefined;
    if (!sink(frames)) this.#buffer = Buffer.allocUnsafeSlow(BATCH_BYTES);
  };
}
