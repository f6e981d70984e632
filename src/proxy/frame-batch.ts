import { Buffer } from "node:buffer";
import { assembledFrameOf, FRAME_HEADER_BYTES } from "../protocol/frame.ts";

const BATCH_BYTES = 128 * 1024;

/**
 * Takes whole frames. Returns whether their memory may be reused at once.
 * @param isShared whether they lie in the batch's own buffer. Other memory can be kept at no further cost.
 */
export type FrameSink = (frames: Buffer, isShared: boolean) => boolean;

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

  /** Adds a payload with its length prefix. Call {@link flush} after the last one. */
  add(sink: FrameSink, payload: Uint8Array): void {
    const bytes = FRAME_HEADER_BYTES + payload.length;
    // A sink may add frames of its own while it is flushed.
    while (!this.isEmpty && (sink !== this.#sink || this.#length + bytes > BATCH_BYTES)) this.flush();
    if (bytes > BATCH_BYTES) {
      sink(assembledFrameOf(payload) ?? writeFrame(Buffer.allocUnsafeSlow(bytes), 0, payload), false);
      return;
    }
    writeFrame(this.#buffer, this.#length, payload);
    this.#length += bytes;
    this.#sink = sink;
  }

  readonly flush = (): void => {
    const sink = this.#sink;
    if (sink === undefined) return;
    const frames = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    this.#sink = undefined;
    if (!sink(frames, true)) this.#buffer = Buffer.allocUnsafeSlow(BATCH_BYTES);
  };
}

function writeFrame(buffer: Buffer, at: number, payload: Uint8Array): Buffer {
  buffer.writeInt32BE(payload.length, at);
  buffer.set(payload, at + FRAME_HEADER_BYTES);
  return buffer;
}
