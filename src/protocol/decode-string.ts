import type { Buffer } from "node:buffer";

/** Up to this length, building an ASCII string in JavaScript is faster than a call to the native decoder. */
export const SHORT_STRING_BYTES_MAX = 32;

/** By length, the reused arguments of `String.fromCharCode`. */
const UNITS: readonly number[][] = Array.from({ length: SHORT_STRING_BYTES_MAX + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

/** Decodes `bytes[start … end)` as UTF-8. Malformed bytes become U+FFFD, as in Java. */
export function decodeString(bytes: Buffer, start: number, end: number): string {
  const length = end - start;
  if (length > SHORT_STRING_BYTES_MAX) return decodeLong(bytes, start, end);
  const units = UNITS[length]!;
  let bits = 0;
  for (let i = 0; i < length; i++) bits |= units[i] = bytes[start + i]!;
  return bits < 0x80 ? String.fromCharCode.apply(null, units) : bytes.toString("utf8", start, end);
}

/** For pure ASCII, latin1 gives the same result and is the cheapest native decoder. */
function decodeLong(bytes: Buffer, start: number, end: number): string {
  for (let i = start; i < end; i++) if (bytes[i]! >= 0x80) return bytes.toString("utf8", start, end);
  return bytes.toString("latin1", start, end);
}
