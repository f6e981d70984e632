/** The initial value of an Adler-32 checksum. */
export const ADLER_START = 1;

const MODULUS = 65521;
/** How many bytes can be summed between modulo reductions without overflowing a 32-bit integer. */
const BLOCK_BYTES = 2880;
/** From this length on, summing words makes up for the cost of a DataView. */
const WORDS_BYTES_MIN = 768;

/**
 * Computes Adler-32 (RFC 1950) as an unsigned number. Pass an earlier result as `seed` to continue it. The log has one
 * checksum per record, and a snapshot has a running checksum over the whole file. Decision 11 explains why it
 * is not taken from a library.
 */
export function adlerOf(bytes: Uint8Array, seed: number = ADLER_START): number {
  if (bytes.length < WORDS_BYTES_MIN) return adlerOfBytes(bytes, 0, bytes.length, seed);
  return adlerOfRange(
    bytes,
    new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
    0,
    bytes.length,
    seed,
  );
}

/** Like {@link adlerOf}, for `bytes[start … end)`. `view` must cover the same memory as `bytes`. */
export function adlerOfRange(
  bytes: Uint8Array,
  view: DataView,
  start: number,
  end: number,
  seed: number = ADLER_START,
): number {
  const wordsEnd = end - ((end - start) % 64);
  return adlerOfBytes(bytes, wordsEnd, end, adlerOfWords(view, start, wordsEnd, seed));
}

/**
 * Sums steps of sixteen words, which is twice as fast as summing bytes. Each variable of the inner loop holds two sums
 * of 16 bits, which sixteen words cannot overflow.
 */
function adlerOfWords(view: DataView, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  for (let i = start; i < end; a %= MODULUS, b %= MODULUS) {
    for (const blockEnd = Math.min(end, i + BLOCK_BYTES); i < blockEnd;) {
      let even = 0; // bytes 0 and 2 of the words
      let odd = 0; // bytes 1 and 3
      let earlier = 0; // for each word, all bytes of the words before it
      for (const stepEnd = i + 64; i < stepEnd; i += 8) {
        const first = view.getInt32(i, true);
        const second = view.getInt32(i + 4, true);
        earlier = (earlier + even + odd) | 0;
        even = (even + (first & 0xff00ff)) | 0;
        odd = (odd + ((first >> 8) & 0xff00ff)) | 0;
        earlier = (earlier + even + odd) | 0;
        even = (even + (second & 0xff00ff)) | 0;
        odd = (odd + ((second >> 8) & 0xff00ff)) | 0;
      }
      b += 64 * a + 4 * ((earlier & 0xffff) + (earlier >>> 16));
      b += 4 * (even & 0xffff) + 3 * (odd & 0xffff) + 2 * (even >>> 16) + (odd >>> 16);
      a += ((even + odd) & 0xffff) + ((even + odd) >>> 16);
    }
  }
  return ((b << 16) | a) >>> 0;
}

/** Sums `bytes[start … end)` in a loop that is unrolled to sixteen bytes. */
function adlerOfBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  for (let i = start; i < end;) {
    const blockEnd = Math.min(end, i + BLOCK_BYTES);
    for (const last = blockEnd - 15; i < last; i += 16) {
      const b0 = bytes[i]!;
      const b1 = bytes[i + 1]!;
      const b2 = bytes[i + 2]!;
      const b3 = bytes[i + 3]!;
      const b4 = bytes[i + 4]!;
      const b5 = bytes[i + 5]!;
      const b6 = bytes[i + 6]!;
      const b7 = bytes[i + 7]!;
      const b8 = bytes[i + 8]!;
      const b9 = bytes[i + 9]!;
      const b10 = bytes[i + 10]!;
      const b11 = bytes[i + 11]!;
      const b12 = bytes[i + 12]!;
      const b13 = bytes[i + 13]!;
      const b14 = bytes[i + 14]!;
      const b15 = bytes[i + 15]!;
      b += 16 * a + 16 * b0 + 15 * b1 + 14 * b2 + 13 * b3 + 12 * b4 + 11 * b5 + 10 * b6 + 9 * b7;
      b += 8 * b8 + 7 * b9 + 6 * b10 + 5 * b11 + 4 * b12 + 3 * b13 + 2 * b14 + b15;
      a += b0 + b1 + b2 + b3 + b4 + b5 + b6 + b7 + b8 + b9 + b10 + b11 + b12 + b13 + b14 + b15;
    }
    for (; i < blockEnd; i++) {
      a += bytes[i]!;
      b += a;
    }
    a %= MODULUS;
    b %= MODULUS;
  }
  return b * 0x1_0000 + a;
}

/**
 * Whether a single changed byte, in `bytes` or in the checksum itself, would explain a mismatch with `expected`.
 * Changing the byte at distance k from the end by d changes the checksum's low half by d and its high half by k * d.
 */
export function isOneByteOff(bytes: Uint8Array, expected: number): boolean {
  const actual = adlerOf(bytes);
  const changed = (actual ^ expected) >>> 0;
  if (changed === 0) return false;
  for (const mask of [0xff, 0xff00, 0xff_0000, 0xff00_0000]) {
    if ((changed & ~mask) === 0) return true;
  }
  const low = ((expected & 0xffff) - (actual & 0xffff) + MODULUS) % MODULUS;
  const high = ((expected >>> 16) - (actual >>> 16) + MODULUS) % MODULUS;
  const difference = low <= 0xff ? low : low - MODULUS;
  if (difference === 0 || difference < -0xff) return false;
  for (let distance = 1; distance <= bytes.length; distance++) {
    if ((low * distance) % MODULUS !== high) continue;
    const original = bytes[bytes.length - distance]! + difference;
    if (original >= 0 && original <= 0xff) return true;
  }
  return false;
}
