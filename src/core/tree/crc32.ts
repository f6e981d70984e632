/*
 * CRC-32 (IEEE 802.3), the same as Java's CRC32. The functions take and return the raw state: start with -1 and finish
 * with `~state >>> 0`.
 */
import { crc32 } from "node:zlib";
import { bytesAt } from "./copy-bytes.ts";

/** From this length on, zlib's speed makes up for the cost of calling it. At 1 KiB it is three times as fast. */
const NATIVE_BYTES_MIN = 192;

/**
 * The eight tables of the slicing-by-8 method, in one array. Entry `0x100 * n + byte` is the contribution of a byte
 * that is followed by n more bytes in the same step.
 */
const TABLE = new Int32Array(0x800);
for (let byte = 0; byte < 0x100; byte++) {
  let c = byte;
  for (let bit = 0; bit < 8; bit++) c = c & 1 ? (c >>> 1) ^ 0xedb88320 : c >>> 1;
  TABLE[byte] = c;
}
for (let at = 0x100; at < TABLE.length; at++) {
  const c = TABLE[at - 0x100]!;
  TABLE[at] = (c >>> 8) ^ TABLE[c & 0xff]!;
}

/** Updates the CRC with `bytes[start … end)`. */
export function crc32OfBytes(state: number, bytes: Uint8Array, start: number, end: number): number {
  if (end - start >= NATIVE_BYTES_MIN)
    return ~crc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), ~state >>> 0);
  const t = TABLE;
  let c = state;
  let i = start;
  for (const stepsEnd = end - 7; i < stepsEnd; i += 8) {
    c =
      t[0x700 | ((c & 0xff) ^ bytes[i]!)]! ^
      t[0x600 | (((c >>> 8) & 0xff) ^ bytes[i + 1]!)]! ^
      t[0x500 | (((c >>> 16) & 0xff) ^ bytes[i + 2]!)]! ^
      t[0x400 | ((c >>> 24) ^ bytes[i + 3]!)]! ^
      t[0x300 | bytes[i + 4]!]! ^
      t[0x200 | bytes[i + 5]!]! ^
      t[0x100 | bytes[i + 6]!]! ^
      t[bytes[i + 7]!]!;
  }
  for (; i < end; i++) c = (c >>> 8) ^ t[(c ^ bytes[i]!) & 0xff]!;
  return c;
}

/** Like {@link crc32OfBytes}, and faster because it reads words. */
export function crc32OfView(state: number, view: DataView, start: number, end: number): number {
  if (end - start >= NATIVE_BYTES_MIN) return ~crc32(bytesAt(view, start, end - start), ~state >>> 0);
  const t = TABLE;
  let c = state | 0;
  let i = start;
  for (const stepsEnd = end - 7; i < stepsEnd; i += 8) {
    const first = c ^ view.getInt32(i, true);
    const second = view.getInt32(i + 4, true);
    // The second word comes first, because the processor can work on it before the previous step has ended.
    c =
      t[0x300 + (second & 0xff)]! ^
      t[0x200 + ((second >>> 8) & 0xff)]! ^
      t[0x100 + ((second >>> 16) & 0xff)]! ^
      t[second >>> 24]! ^
      t[0x700 + (first & 0xff)]! ^
      t[0x600 + ((first >>> 8) & 0xff)]! ^
      t[0x500 + ((first >>> 16) & 0xff)]! ^
      t[0x400 + (first >>> 24)]!;
  }
  if (i + 4 <= end) {
    c = crc32OfInt(c, view.getInt32(i));
    i += 4;
  }
  for (; i < end; i++) c = (c >>> 8) ^ t[(c ^ view.getUint8(i)) & 0xff]!;
  return c;
}

/** Updates the CRC with an int32, big endian. */
export function crc32OfInt(state: number, value: number): number {
  const t = TABLE;
  return (
    t[0x300 | ((state ^ (value >>> 24)) & 0xff)]! ^
    t[0x200 | (((state >>> 8) ^ (value >>> 16)) & 0xff)]! ^
    t[0x100 | (((state >>> 16) ^ (value >>> 8)) & 0xff)]! ^
    t[((state >>> 24) ^ value) & 0xff]!
  );
}

/** Updates the CRC with an integer such as a zxid or a time, as eight bytes of big-endian two's complement. */
export function crc32OfLong(state: number, value: number): number {
  return crc32OfHalves(state, Math.floor(value / 0x1_0000_0000) | 0, value | 0);
}

/** Updates the CRC with two int32 values, big endian. */
export function crc32OfHalves(state: number, hi: number, lo: number): number {
  const t = TABLE;
  // One step of eight bytes, so that the processor can look up the low half without waiting for the state.
  return (
    t[0x300 | (lo >>> 24)]! ^
    t[0x200 | ((lo >>> 16) & 0xff)]! ^
    t[0x100 | ((lo >>> 8) & 0xff)]! ^
    t[lo & 0xff]! ^
    t[0x700 | ((state ^ (hi >>> 24)) & 0xff)]! ^
    t[0x600 | (((state >>> 8) ^ (hi >>> 16)) & 0xff)]! ^
    t[0x500 | (((state >>> 16) ^ (hi >>> 8)) & 0xff)]! ^
    t[0x400 | (((state >>> 24) ^ hi) & 0xff)]!
  );
}

/**
 * Updates the CRC with the UTF-8 bytes of `text[start … end)`. Each UTF-16 code unit is encoded separately, which is
 * correct because paths contain no surrogates (client-protocol 4.2).
 */
export function crc32OfText(state: number, text: string, start: number, end: number): number {
  const t = TABLE;
  let c = state;
  for (let i = start; i < end; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) {
      c = (c >>> 8) ^ t[(c ^ unit) & 0xff]!;
    } else if (unit < 0x800) {
      c = (c >>> 8) ^ t[(c ^ (0xc0 | (unit >>> 6))) & 0xff]!;
      c = (c >>> 8) ^ t[(c ^ (0x80 | (unit & 0x3f))) & 0xff]!;
    } else {
      c = (c >>> 8) ^ t[(c ^ (0xe0 | (unit >>> 12))) & 0xff]!;
      c = (c >>> 8) ^ t[(c ^ (0x80 | ((unit >>> 6) & 0x3f))) & 0xff]!;
      c = (c >>> 8) ^ t[(c ^ (0x80 | (unit & 0x3f))) & 0xff]!;
    }
  }
  return c;
}

/** Updates the CRC with the one to four bytes of an encoded character, given as a big-endian number. */
export function crc32OfCode(state: number, code: number): number {
  const t = TABLE;
  let c = state;
  if (code > 0xff) {
    if (code > 0xffffff) c = (c >>> 8) ^ t[(c ^ (code >>> 24)) & 0xff]!;
    if (code > 0xffff) c = (c >>> 8) ^ t[(c ^ (code >>> 16)) & 0xff]!;
    c = (c >>> 8) ^ t[(c ^ (code >>> 8)) & 0xff]!;
  }
  return (c >>> 8) ^ t[(c ^ code) & 0xff]!;
}

/** Multiplies two states as polynomials, modulo that of the CRC. */
function crc32Product(a: number, b: number): number {
  let product = 0;
  for (let bits = a | 0, term = b | 0; bits !== 0; bits <<= 1) {
    product ^= term & (bits >> 31);
    term = (term >>> 1) ^ (0xedb88320 & -(term & 1));
  }
  return product;
}

/** If two states are updated with the same `length` bytes, their XOR is multiplied by x^(8 * length). */
export class Crc32Shift {
  /** Entry `16 * n + value` is the product for that value of the XOR's nth nibble. */
  readonly #products = new Int32Array(8 * 16);

  constructor(length: number) {
    let factor = 1 << 31;
    for (let bits = length, power = 1 << 23; bits !== 0; bits >>>= 1) {
      if (bits & 1) factor = crc32Product(factor, power);
      power = crc32Product(power, power);
    }
    for (let at = 0; at < this.#products.length; at++)
      this.#products[at] = crc32Product((at & 15) << (4 * (at >> 4)), factor);
  }

  /** The XOR of two states after the bytes, given their XOR before. */
  apply(difference: number): number {
    const t = this.#products;
    return (
      t[difference & 15]! ^
      t[0x10 | ((difference >>> 4) & 15)]! ^
      t[0x20 | ((difference >>> 8) & 15)]! ^
      t[0x30 | ((difference >>> 12) & 15)]! ^
      t[0x40 | ((difference >>> 16) & 15)]! ^
      t[0x50 | ((difference >>> 20) & 15)]! ^
      t[0x60 | ((difference >>> 24) & 15)]! ^
      t[0x70 | ((difference >>> 28) & 15)]!
    );
  }
}
