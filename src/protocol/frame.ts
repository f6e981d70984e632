import { Buffer } from "node:buffer";
import { bufferView } from "./buffer-view.ts";

/** The size of a frame's big-endian length prefix. The length excludes the prefix itself (client-protocol 1.1). */
export const FRAME_HEADER_BYTES = 4;

/** Default limit of a frame's payload in bytes: `jute.maxbuffer`. */
export const FRAME_BYTES_MAX = 0xfffff;

/** A frame announces a length that is negative or above the limit: the connection must be closed. */
export class FrameLengthError extends Error {
  override readonly name = "FrameLengthError";
  /** The announced length, read as a signed int32. */
  readonly length: number;

  constructor(length: number, frameBytesMax: number) {
    super(`a frame of ${length} bytes is out of range (limit jute.maxbuffer = ${frameBytesMax} bytes)`);
    this.length = length;
  }
}

const EMPTY = Buffer.alloc(0);
const EMPTY_MEMORY = EMPTY.buffer;

/** Caps the initial size of a reassembly buffer, so that a peer cannot claim memory just by announcing a length. */
const ASSEMBLY_BYTES_INITIAL = 16 * 1024;
/** A smaller frame is cheaper to copy than to record. */
const ASSEMBLED_BYTES_MIN = 64 * 1024;

/** The large payloads that a reader has reassembled, each with its whole frame. */
const ASSEMBLED = new WeakMap<Uint8Array, Buffer>();

/** The frame around a large payload, if a reader has given it memory of its own. It can be kept without a copy. */
export function assembledFrameOf(payload: Uint8Array): Buffer | undefined {
  return ASSEMBLED.get(payload);
}

/**
 * Splits a byte stream into frames. Push a chunk, then call {@link next} until it returns undefined.
 *
 * A frame contained in one chunk is returned as a view into it. A frame that spans chunks is copied into its own
 * buffer, which grows with the bytes received rather than with the announced length. The reader never overwrites a
 * payload it has returned. Once `next` returns undefined, it holds no reference to the chunk.
 */
export class FrameReader {
  /** Limit of one payload in bytes. */
  readonly frameBytesMax: number;
  #chunk: Buffer = EMPTY;
  /** The memory of the chunk, and its offset there. Asking the chunk for them is a slow call. */
  #memory: ArrayBufferLike = EMPTY_MEMORY;
  #offset = 0;
  #at = 0;
  /** The reassembly buffer for an incomplete frame, including its header. `#heldLength` bytes of it are filled. */
  #held: Buffer = EMPTY;
  #heldLength = 0;

  /** @param frameBytesMax highest accepted length of a payload, 0 … 2^31-1 bytes */
  constructor(frameBytesMax: number = FRAME_BYTES_MAX) {
    this.frameBytesMax = frameBytesMax;
  }

  /** Adds the next chunk. Any unread bytes of the previous chunk are copied in front of it. */
  push(chunk: Uint8Array): void {
    const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    const isRead = this.#at === this.#chunk.length;
    this.#chunk = isRead ? bytes : Buffer.concat([this.#chunk.subarray(this.#at), bytes]);
    this.#memory = this.#chunk.buffer;
    this.#offset = this.#chunk.byteOffset;
    this.#at = 0;
  }

  /** Bytes that have arrived and are not yet part of a returned frame. */
  get pendingBytes(): number {
    return this.#heldLength + this.#chunk.length - this.#at;
  }

  /** Peeks at the next 4 bytes (a length or a four-letter word) as an int32. Undefined if fewer have arrived. */
  peekInt(): number | undefined {
    if (this.#heldLength === 0 && this.#chunk.length - this.#at >= FRAME_HEADER_BYTES) {
      return this.#chunk.readInt32BE(this.#at);
    }
    this.#holdUpTo(FRAME_HEADER_BYTES);
    return this.#heldLength >= FRAME_HEADER_BYTES ? this.#held.readInt32BE(0) : undefined;
  }

  /**
   * Returns the payload of the next complete frame, or undefined if more bytes are needed.
   * @throws {@link FrameLengthError} as soon as a length prefix is negative or above the limit
   */
  next(): Buffer | undefined {
    const chunk = this.#chunk;
    const at = this.#at;
    if (this.#heldLength === 0 && chunk.length - at >= FRAME_HEADER_BYTES) {
      const length = (chunk[at]! << 24) | (chunk[at + 1]! << 16) | (chunk[at + 2]! << 8) | chunk[at + 3]!;
      const end = at + FRAME_HEADER_BYTES + this.#checked(length);
      if (end <= chunk.length) {
        this.#at = end;
        return bufferView(this.#memory, this.#offset + at + FRAME_HEADER_BYTES, length);
      }
    }
    return this.#nextHeld();
  }

  /** Copies what is unread of the last chunk, so that the caller may reuse its memory. */
  releaseChunk(): void {
    const unread = Buffer.from(this.#chunk.subarray(this.#at));
    this.#dropChunk();
    this.push(unread);
  }

  /** Returns a copy of all unread bytes and empties the reader. */
  takeRest(): Buffer {
    const rest = Buffer.concat([this.#held.subarray(0, this.#heldLength), this.#chunk.subarray(this.#at)]);
    this.#held = EMPTY;
    this.#heldLength = 0;
    this.#dropChunk();
    return rest;
  }

  #dropChunk(): void {
    this.#chunk = EMPTY;
    this.#memory = EMPTY_MEMORY;
    this.#at = 0;
  }

  #checked(length: number): number {
    if (length < 0 || length > this.frameBytesMax) throw new FrameLengthError(length, this.frameBytesMax);
    return length;
  }

  #nextHeld(): Buffer | undefined {
    this.#holdUpTo(FRAME_HEADER_BYTES);
    if (this.#heldLength < FRAME_HEADER_BYTES) return undefined;
    const end = FRAME_HEADER_BYTES + this.#checked(this.#held.readInt32BE(0));
    this.#holdUpTo(end);
    if (this.#heldLength < end) return undefined;
    const payload = this.#held.subarray(FRAME_HEADER_BYTES, end);
    if (end > ASSEMBLED_BYTES_MIN) ASSEMBLED.set(payload, this.#held.subarray(0, end));
    this.#held = EMPTY;
    this.#heldLength = 0;
    return payload;
  }

  /** Moves bytes from the chunk until `length` are held or the chunk is at its end. */
  #holdUpTo(length: number): void {
    const count = Math.min(length - this.#heldLength, this.#chunk.length - this.#at);
    if (count > 0) {
      this.#append(this.#chunk.subarray(this.#at, this.#at + count), length);
      this.#at += count;
    }
    if (this.#at === this.#chunk.length) this.#dropChunk();
  }

  /** @param needed the length that the buffer is being filled to */
  #append(bytes: Buffer, needed: number): void {
    const length = this.#heldLength + bytes.length;
    if (length > this.#held.length) {
      const room = Math.max(length, Math.min(this.#held.length * 2, needed));
      const grown = Buffer.allocUnsafe(Math.max(room, Math.min(ASSEMBLY_BYTES_INITIAL, length * 2)));
      this.#held.copy(grown, 0, 0, this.#heldLength);
      this.#held = grown;
    }
    bytes.copy(this.#held, this.#heldLength);
    this.#heldLength = length;
  }
}
