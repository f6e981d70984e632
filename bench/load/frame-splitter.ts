import { LENGTH } from "./templates.ts";

const FRAME_BYTES_MAX = 64 * 1024 * 1024;
const EMPTY = Buffer.alloc(0);

/** Receives a frame, including its length prefix, at `at` … `end` of `bytes`. It is valid only during the call. */
export type OnFrame = (bytes: Buffer, at: number, end: number) => void;

/** Splits a byte stream into frames. Unlike the product's `FrameReader`, it allocates no object per frame. */
export class FrameSplitter {
  readonly #onFrame: OnFrame;
  /** Holds the start of a frame that the last read did not complete. */
  #held = EMPTY;
  #heldLength = 0;

  constructor(onFrame: OnFrame) {
    this.#onFrame = onFrame;
  }

  /** Consumes the first `count` bytes of `chunk`. Returns false if a frame has an invalid length. */
  push(chunk: Buffer, count: number): boolean {
    const isJoined = this.#heldLength > 0;
    if (isJoined) this.#hold(chunk, 0, count);
    const bytes = isJoined ? this.#held : chunk;
    const filled = isJoined ? this.#heldLength : count;
    let at = 0;
    while (at + LENGTH <= filled) {
      const length = bytes.readUInt32BE(at);
      if (length > FRAME_BYTES_MAX) return false;
      const end = at + LENGTH + length;
      if (end > filled) break;
      this.#onFrame(bytes, at, end);
      at = end;
    }
    if (isJoined && at === 0) return true;
    this.#heldLength = 0;
    if (at < filled) this.#hold(bytes, at, filled);
    return true;
  }

  #hold(bytes: Buffer, start: number, end: number): void {
    const length = this.#heldLength + end - start;
    if (length > this.#held.length) this.#held = Buffer.concat([this.#held], 2 * length);
    bytes.copy(this.#held, this.#heldLength, start, end);
    this.#heldLength = length;
  }
}
