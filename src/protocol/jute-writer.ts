import { Buffer } from "node:buffer";
import { bufferView } from "./buffer-view.ts";
import type { Int64 } from "./int64.ts";
import { type Zxid, zxidHigh } from "./zxid.ts";

const EMPTY = Buffer.alloc(0);
/** Large data is mostly followed by a few small fields. Room for them saves copying all of it again. */
const SPARE_BYTES = 128;

/** Appends jute values to a buffer that grows as needed. `bytes()` is a view; `take()` hands the memory over. */
export class JuteWriter {
  #bytes: Buffer;
  #view: DataView | undefined;
  #at = 0;

  /** @param initial the capacity to start with in bytes, or the memory to write into first */
  constructor(initial: number | Buffer = 256) {
    this.#bytes = typeof initial === "number" ? Buffer.allocUnsafe(initial) : initial;
  }

  get length(): number {
    return this.#at;
  }

  get capacity(): number {
    return this.#bytes.length;
  }

  /** A view of what was written; valid until the next write or reset. */
  bytes(): Buffer {
    return bufferView(this.#bytes.buffer, this.#bytes.byteOffset, this.#at);
  }

  /**
   * A view of a part of the output. Further writes do not change it.
   * @internal
   */
  range(start: number, end: number = this.#at): Buffer {
    // Unlike the Buffer, the DataView returns its memory without a call into the runtime.
    const view = this.#view ?? this.#createView();
    return bufferView(view.buffer, view.byteOffset + start, end - start);
  }

  /** Hands the written bytes over to the caller. The writer starts again with a new buffer of `bytesInitial` bytes. */
  take(bytesInitial = 256): Buffer {
    const out = this.#at === this.#bytes.length ? this.#bytes : this.bytes();
    this.#bytes = bytesInitial === 0 ? EMPTY : Buffer.allocUnsafe(bytesInitial);
    this.#view = undefined;
    this.#at = 0;
    return out;
  }

  /** Truncates the output to `length` bytes (default 0) and keeps the buffer. */
  reset(length = 0): void {
    this.#at = length;
  }

  #reserve(count: number): number {
    const at = this.#at;
    if (at + count > this.#bytes.length) this.#grow(at + count);
    this.#at = at + count;
    return at;
  }

  /** Kept apart, so that the compiler inlines only the usual case. */
  #grow(needed: number): void {
    const grown = Buffer.allocUnsafe(Math.max(needed + SPARE_BYTES, this.#bytes.length * 2));
    this.#bytes.copy(grown, 0, 0, this.#at);
    this.#bytes = grown;
    this.#view = undefined;
  }

  /**
   * Appends `count` uninitialized bytes, and returns a view of all output, which is valid until the next write. For a
   * record of fixed size, filling them in is several times faster than writing field by field.
   * @internal
   */
  extend(count: number): DataView {
    this.#reserve(count);
    return this.#view ?? this.#createView();
  }

  #createView(): DataView {
    this.#view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.length);
    return this.#view;
  }

  /** Grows the buffer for `count` more bytes in one step, so that many small writes do not copy it again and again. */
  makeRoom(count: number): void {
    this.#at = this.#reserve(count);
  }

  writeBoolean(value: boolean): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value ? 1 : 0;
  }

  writeByte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  writeInt(value: number): void {
    this.setInt(this.#reserve(4), value);
  }

  /** Overwrites the int at offset `at`. Used for lengths and counts that are known only later. */
  setInt(at: number, value: number): void {
    const b = this.#bytes;
    b[at] = value >>> 24;
    b[at + 1] = value >>> 16;
    b[at + 2] = value >>> 8;
    b[at + 3] = value;
  }

  /** Writes an integer within ±2^63, such as a time or a size, as an int64. */
  writeLong(value: number): void {
    const at = this.#reserve(8);
    this.setInt(at, Math.floor(value / 0x1_0000_0000));
    this.setInt(at + 4, value >>> 0);
  }

  writeHalves(hi: number, lo: number): void {
    const at = this.#reserve(8);
    this.setInt(at, hi);
    this.setInt(at + 4, lo);
  }

  writeInt64(value: Int64): void {
    this.writeHalves(value.hi, value.lo);
  }

  writeZxid(zxid: Zxid): void {
    this.writeHalves(zxidHigh(zxid), zxid >>> 0);
  }

  writeBuffer(value: Uint8Array | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(value.length);
    this.writeRaw(value);
  }

  /** Writes bytes without a length prefix. */
  writeRaw(value: Uint8Array): void {
    const at = this.#reserve(value.length);
    this.#bytes.set(value, at);
  }

  /**
   * Writes a length-prefixed UTF-8 string, or length -1 for null. Each surrogate, paired or not, is written as three
   * bytes, as Java's jute does (client-protocol 1.2).
   */
  writeString(value: string | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    const length = value.length;
    const lengthAt = this.#reserve(4);
    let at = this.#reserve(length * 3);
    const start = at;
    const b = this.#bytes;
    for (let i = 0; i < length; i++) {
      const unit = value.charCodeAt(i);
      if (unit < 0x80) {
        b[at++] = unit;
      } else if (unit < 0x800) {
        b[at++] = 0xc0 | (unit >>> 6);
        b[at++] = 0x80 | (unit & 0x3f);
      } else {
        b[at++] = 0xe0 | (unit >>> 12);
        b[at++] = 0x80 | ((unit >>> 6) & 0x3f);
        b[at++] = 0x80 | (unit & 0x3f);
      }
    }
    this.setInt(lengthAt, at - start);
    this.#at = at;
  }
}

/** Stores an integer within ±2^63, such as a zxid or a time, as an int64. */
export function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / 0x1_0000_0000));
  view.setInt32(at + 4, value);
}
