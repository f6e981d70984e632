// Encodes ASN.1 values in DER.
import { Buffer } from "node:buffer";

/** Any value, from its tag and its contents. */
export function encoded(tag: number, ...contents: Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  const digits = bigEndian(content.length);
  const length = content.length < 0x80 ? digits : [0x80 | digits.length, ...digits];
  return Buffer.concat([Buffer.of(tag, ...length), content]);
}

function bigEndian(value: number): Buffer {
  const hex = value.toString(16);
  return Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex");
}

export const NULL = encoded(0x05);

export const TRUE = encoded(0x01, Buffer.of(0xff));

export function sequence(...parts: Uint8Array[]): Buffer {
  return encoded(0x30, ...parts);
}

/** A SET OF, sorted by encoding as DER requires. */
export function setOf(...parts: Uint8Array[]): Buffer {
  return encoded(0x31, ...parts.toSorted(Buffer.compare));
}

export function oidValue(oid: string): Buffer {
  const [first = 0, second = 0, ...rest] = oid.split(".").map(Number);
  const base128 = (value: number, more = 0): number[] => [
    ...(value < 0x80 ? [] : base128(value >>> 7, 0x80)),
    (value & 0x7f) | more,
  ];
  return encoded(0x06, Buffer.from([40 * first + second, ...rest].flatMap((part) => base128(part))));
}

/** A non-negative INTEGER, from a number or from big-endian bytes. */
export function integer(value: number | Buffer): Buffer {
  const bytes = typeof value === "number" ? bigEndian(value) : value;
  // A leading 1 bit would make the number negative.
  return encoded(0x02, Buffer.alloc(bytes[0]! >> 7), bytes);
}

export function octetString(bytes: Uint8Array): Buffer {
  return encoded(0x04, bytes);
}

/** @param unusedBits of the last byte */
export function bitString(bytes: Uint8Array, unusedBits = 0): Buffer {
  return encoded(0x03, Buffer.of(unusedBits), bytes);
}

export function utf8String(text: string): Buffer {
  return encoded(0x0c, Buffer.from(text));
}

/** A BMPString, which PKCS#12 uses for aliases. */
export function bmpString(text: string): Buffer {
  return encoded(0x1e, Buffer.from(text, "utf16le").swap16());
}

/** A time to the second, in the form that certificates want: up to 2049 with two digits for the year. */
export function time(ms: number, isShort = ms < Date.UTC(2050)): Buffer {
  const digits = Buffer.from(new Date(ms).toISOString().replace(/\.\d+|[-:T]/g, ""));
  return isShort ? encoded(0x17, digits.subarray(2)) : encoded(0x18, digits);
}

/** An explicit tag `[number]`. */
export function tagged(number: number, ...parts: Uint8Array[]): Buffer {
  return encoded(0xa0 | number, ...parts);
}

/** An implicit tag `[number]`. */
export function taggedBytes(number: number, bytes: Uint8Array): Buffer {
  return encoded(0x80 | number, bytes);
}
