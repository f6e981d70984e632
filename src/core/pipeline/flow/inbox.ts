import { Buffer } from "node:buffer";
import { Fifo } from "../../../base/fifo.ts";
import { bufferView } from "../../../protocol/buffer-view.ts";

/** In a chunk, each frame has a header with its length (4 bytes) and its time of arrival (8 bytes). */
const TIME_AT = 4;
const HEADER_BYTES = 12;
const CHUNK_BYTES_MIN = 256;
const CHUNK_BYTES_MAX = 32 * 1024;

interface Chunk {
  readonly memory: ArrayBufferLike;
  readonly bytes: Buffer;
  start: number;
  end: number;
}

/**
 * - `early`: the client has sent the frames before it could have the reply to its handshake, so a close drops them
 * - `ordinary`: the frames wait for any other reason, such as too many requests in flight
 * - `limited`: a client limit has delayed a frame. The inbox keeps this kind until it is empty
 */
export type InboxKind = "early" | "ordinary" | "limited";

/** The frames of one connection that have been read and wait for their execution, in order. */
export class Inbox<Decoded = unknown> {
  length = 0;
  /** The memory of the inbox's chunks, including their unused parts. */
  bytes = 0;
  /** Only `Inboxes` changes the kind. */
  kind: InboxKind;
  /** The decoded first frame of a `limited` inbox. It is kept so that a large multi is not decoded for each attempt. */
  firstRequest: Decoded | undefined = undefined;
  /**
   * The last turn in which a frame has arrived. `early` frames wait for a turn without input, because a close may be
   * arriving behind them.
   */
  arrivalTurn = 0;
  /** When the first frame reached the head of the inbox. A rate limit delays it only for a limited time from then. */
  firstSinceMs: number;
  /**
   * The number of frames up to and including the last release of a lock. A client limit must not delay these frames.
   */
  urgent = 0;
  /**
   * When the server is about to release the connection, only pings run, and this many frames at the head of the inbox
   * (`Inboxes.setLeaving`).
   */
  accepted = 0;
  /**
   * Since when frames have been arriving faster than the inbox can hold them, so that the socket is not read. This time
   * is kept if the inbox fills again soon after `roomSinceMs`.
   */
  fullSinceMs: number;
  /** When the server last resumed reading the socket after the inbox had been full. */
  roomSinceMs: number = Number.NEGATIVE_INFINITY;
  /** Frames are packed, because an object for each would take several times their size. */
  readonly #chunks = new Fifo<Chunk>();

  constructor(kind: InboxKind, nowMs: number) {
    this.kind = kind;
    this.firstSinceMs = this.fullSinceMs = nowMs;
  }

  get first(): Buffer {
    const chunk = this.#chunks.peek()!;
    return frameAt(chunk, chunk.start);
  }

  get firstArrivedMs(): number {
    const { bytes, start } = this.#chunks.peek()!;
    return bytes.readDoubleLE(start + TIME_AT);
  }

  /** Appends a copy of the frame. */
  push(frame: Uint8Array, nowMs: number): void {
    const size = HEADER_BYTES + frame.length;
    let chunk = this.#chunks.at(this.#chunks.length - 1);
    if (chunk === undefined || chunk.end + size > chunk.bytes.length) {
      const capacity = Math.max(size, CHUNK_BYTES_MIN, Math.min(this.bytes, CHUNK_BYTES_MAX));
      const bytes = Buffer.allocUnsafeSlow(capacity);
      chunk = { memory: bytes.buffer, bytes, start: 0, end: 0 };
      this.#chunks.push(chunk);
      this.bytes += capacity;
    }
    chunk.bytes.writeInt32LE(frame.length, chunk.end);
    chunk.bytes.writeDoubleLE(nowMs, chunk.end + TIME_AT);
    chunk.bytes.set(frame, chunk.end + HEADER_BYTES);
    chunk.end += size;
    this.length++;
  }

  shift(nowMs: number): void {
    const chunk = this.#chunks.peek()!;
    chunk.start += HEADER_BYTES + chunk.bytes.readInt32LE(chunk.start);
    if (chunk.start === chunk.end) this.bytes -= this.#chunks.shift()!.bytes.length;
    this.length--;
    this.firstRequest = undefined;
    if (this.urgent > 0) this.urgent--;
    if (this.accepted > 0) this.accepted--;
    this.firstSinceMs = nowMs;
  }

  *[Symbol.iterator](): Iterator<Buffer> {
    for (const chunk of this.#chunks)
      for (let at = chunk.start; at < chunk.end; at += HEADER_BYTES + chunk.bytes.readInt32LE(at))
        yield frameAt(chunk, at);
  }
}

function frameAt({ memory, bytes }: Chunk, at: number): Buffer {
  return bufferView(memory, at + HEADER_BYTES, bytes.readInt32LE(at));
}
