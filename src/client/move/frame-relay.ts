import { FRAME_HEADER_BYTES, FrameReader } from "../../protocol/frame.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";

/**
 * Passes one direction of a connection through `SessionMover`, which may remove frames and add its own. The bytes
 * arrive in *chunks*, as the socket delivers them. A chunk whose frames all pass unchanged is passed on without a copy.
 */
export class FrameRelay {
  #reader: FrameReader;
  #chunks: Uint8Array[] = [];
  /** The frames of the current chunk that have passed so far. */
  readonly #passed: Uint8Array[] = [];
  /**
   * Whether the current chunk can still be passed on as it is: it begins with a frame, and none was removed or added.
   */
  #isIntact = false;

  constructor(frameBytesMax: number) {
    this.#reader = new FrameReader(frameBytesMax);
  }

  /** The size of the incomplete frame. */
  get pendingBytes(): number {
    return this.#reader.pendingBytes;
  }

  /**
   * Shows each frame that `chunk` completes to `passes`, and passes on those for which it returns true.
   * @throws FrameLengthError after the frames before the invalid length have been passed on
   */
  filter(chunk: Uint8Array, passes: (frame: Uint8Array) => boolean): void {
    const reader = this.#reader;
    this.#isIntact = reader.pendingBytes === 0;
    reader.push(chunk);
    try {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (passes(frame)) this.#passed.push(frame);
        else this.#isIntact = false;
        // `passes` may have called `restart`, which has taken the rest of this chunk.
        if (reader !== this.#reader) return;
      }
      if (!this.#isIntact || reader.pendingBytes > 0) return;
      this.#chunks.push(chunk);
      this.#passed.length = 0;
    } finally {
      this.#flush();
    }
  }

  /** Adds a frame with this payload, after those that have passed. */
  addFrame(payload: Uint8Array): void {
    this.#isIntact = false;
    this.#passed.push(payload);
  }

  /** Adds bytes that are framed already. */
  addBytes(bytes: Uint8Array): void {
    this.#isIntact = false;
    this.#flush();
    if (bytes.length > 0) this.#chunks.push(bytes);
  }

  /** Stops reading the current stream, and returns its unread bytes. */
  restart(): Uint8Array {
    const rest = this.#reader.takeRest();
    this.#reader = new FrameReader(this.#reader.frameBytesMax);
    return rest;
  }

  /** Returns what is to be sent. */
  take(): readonly Uint8Array[] {
    this.#flush();
    if (this.#chunks.length === 0) return NOTHING;
    const chunks = this.#chunks;
    this.#chunks = [];
    return chunks;
  }

  /** Copies the frames that have passed into one new chunk. */
  #flush(): void {
    const passed = this.#passed;
    if (passed.length === 0) return;
    const writer = new JuteWriter(passed.reduce((sum, { length }) => sum + FRAME_HEADER_BYTES + length, 0));
    for (const frame of passed) writer.writeBuffer(frame);
    passed.length = 0;
    this.#chunks.push(writer.bytes());
  }
}

const NOTHING: readonly Uint8Array[] = [];
