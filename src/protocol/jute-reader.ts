import { Buffer } from "node:buffer";
import { bufferView } from "./buffer-view.ts";
import { decodeString } from "./decode-string.ts";
import { Int64 } from "./int64.ts";
import { isExactZxid, type Zxid, zxidFromHalves } from "./zxid.ts";

/** Thrown when bytes cannot be decoded as the expected record. The whole frame or file must be rejected. */
export class JuteError extends Error {
  override readonly name = "JuteError";
}

/** Thrown when bytes may be intact, but a setting of this process does not allow what they contain. */
export class DisallowedError extends JuteError {}

/** Ends a warning about a field or packet from another server that exceeds the limit. */
export const LIMIT_ADVICE =
  "Raise jute.maxbuffer on this server to the highest value that any member has had";

/**
 * Default limit for one string or buffer, in bytes: `jute.maxbuffer` (0xfffff) plus
 * `zookeeper.jute.maxbuffer.extrasize` (the same again).
 */
export const FIELD_BYTES_MAX = 0xfffff + 0xfffff;

/**
 * Decodes values in jute, ZooKeeper's serialization format. Every read is bounds-checked, and every length is checked
 * against a limit and the remaining bytes, so untrusted input costs no more than its own size. Invalid input throws a
 * {@link JuteError}.
 */
export class JuteReader {
  #bytes: Buffer;
  /** The memory of the bytes, once a buffer has been read. Asking them for it is a slow call. */
  #memory: ArrayBufferLike | undefined;
  #at: number;
  #end: number;
  readonly #fieldBytesMax: number;

  constructor(bytes: Uint8Array, fieldBytesMax: number = FIELD_BYTES_MAX) {
    this.#bytes = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#at = 0;
    this.#end = bytes.length;
    this.#fieldBytesMax = fieldBytesMax;
  }

  /** Starts reading from new bytes, so that one reader can be reused for many frames. */
  reset(bytes: Uint8Array): void {
    if (bytes !== this.#bytes) this.#memory = undefined;
    this.#bytes = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#at = 0;
    this.#end = bytes.length;
  }

  /** Limit of one string or buffer, in bytes. */
  get fieldBytesMax(): number {
    return this.#fieldBytesMax;
  }

  get position(): number {
    return this.#at;
  }

  set position(at: number) {
    if (at < 0 || at > this.#end) throw new JuteError(`position ${at} is outside 0..${this.#end}`);
    this.#at = at;
  }

  get remaining(): number {
    return this.#end - this.#at;
  }

  #take(count: number, what: string): number {
    const at = this.#at;
    if (count > this.#end - at) {
      throw new JuteError(`${what} at offset ${at} needs ${count} bytes, ${this.#end - at} are left`);
    }
    this.#at = at + count;
    return at;
  }

  /** Reads one byte. Any non-zero value is true, as in Java. */
  readBoolean(): boolean {
    return this.#bytes[this.#take(1, "boolean")] !== 0;
  }

  readByte(): number {
    return this.#bytes[this.#take(1, "byte")]!;
  }

  /** Reads a big-endian int32. */
  readInt(): number {
    const at = this.#take(4, "int");
    const b = this.#bytes;
    return (b[at]! << 24) | (b[at + 1]! << 16) | (b[at + 2]! << 8) | b[at + 3]!;
  }

  /** Reads an int64 as a number, for times and sizes. The result is exact within ±2^53. */
  readLong(): number {
    this.#take(0, "long");
    const hi = this.readInt();
    return hi * 0x1_0000_0000 + (this.readInt() >>> 0);
  }

  /** Reads an int64 without losing precision. */
  readInt64(): Int64 {
    const hi = this.readInt();
    const lo = this.readInt();
    return hi === 0 && lo === 0 ? Int64.ZERO : new Int64(hi, lo);
  }

  /** Reads a zxid. Throws if its epoch is too large for a number to hold it exactly. */
  readZxid(): Zxid {
    const hi = this.readInt();
    const lo = this.readInt();
    const zxid = zxidFromHalves(hi, lo);
    const isLongMin = hi === -0x8000_0000 && lo === 0; // Observers vote with Long.MIN_VALUE (quorum-protocol 2.1).
    if (!isExactZxid(zxid) && !isLongMin) {
      throw new JuteError(
        `zxid 0x${(hi >>> 0).toString(16)}… at offset ${this.#at - 8} has an epoch above 0x1fffff`,
      );
    }
    return zxid;
  }

  /** Reads length-prefixed bytes, or null for length -1. The result is a view, so copy it to outlive the frame. */
  readBuffer(): Uint8Array | null {
    const length = this.#readLength("buffer");
    if (length < 0) return null;
    const at = this.#take(length, "buffer");
    this.#memory ??= this.#bytes.buffer;
    return bufferView(this.#memory, this.#bytes.byteOffset + at, length);
  }

  /** Reads a length-prefixed UTF-8 string, or null for length -1. Malformed bytes become U+FFFD, as in Java. */
  readString(): string | null {
    const length = this.#readLength("string");
    if (length < 0) return null;
    const at = this.#take(length, "string");
    return decodeString(this.#bytes, at, at + length);
  }

  /** Like {@link readString}, but faster for the ASCII texts in `common`, which need no decoding and no memory. */
  readCommonString(common: readonly string[]): string | null {
    const start = this.#at;
    const length = this.#readLength("string");
    for (const text of common) {
      if (text.length !== length || !this.#continuesWith(text)) continue;
      this.#take(length, "string");
      return text;
    }
    this.#at = start;
    return this.readString();
  }

  #continuesWith(ascii: string): boolean {
    for (let i = 0; i < ascii.length; i++)
      if (this.#bytes[this.#at + i] !== ascii.charCodeAt(i)) return false;
    return true;
  }

  /** Decodes the contents of a length-prefixed buffer in place. `read` sees only them, and may leave some unread. */
  readNested<T>(read: () => T): T {
    const outerEnd = this.#end;
    const start = this.#take(Math.max(0, this.#readLength("buffer")), "buffer");
    const end = this.#at;
    this.#at = start;
    this.#end = end;
    try {
      return read();
    } finally {
      this.#at = end;
      this.#end = outerEnd;
    }
  }

  /**
   * Reads a vector's element count. -1 means null, and other negative counts mean empty, as in Java. Each element takes
   * at least `elementBytesMin` bytes, so a count that cannot fit in the remaining bytes is rejected before any
   * allocation.
   */
  readCount(elementBytesMin = 1): number {
    const count = this.readInt();
    if (count < 0) return count === -1 ? -1 : 0;
    if (count * elementBytesMin > this.remaining) {
      throw new JuteError(`vector of ${count} elements cannot fit into ${this.remaining} bytes`);
    }
    return count;
  }

  #readLength(what: string): number {
    const length = this.readInt();
    if (length < -1 || length > this.#fieldBytesMax) {
      const isComplete = length > 0 && length <= this.remaining;
      throw new (isComplete ? DisallowedError : JuteError)(
        `Unreasonable length = ${length} of a ${what} (limit ${this.#fieldBytesMax} bytes)`,
      );
    }
    return length;
  }
}
