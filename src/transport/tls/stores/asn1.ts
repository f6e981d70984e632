// The one reader of ASN.1, for certificates, key stores and Kerberos. It reads DER, and the BER of old key stores.
import { Buffer } from "node:buffer";

/** Tags of the values that we look into. */
export const Tag = {
  integer: 0x02,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  generalString: 0x1b,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
} as const;

const CONSTRUCTED = 0x20;
/** In place of a length, it means that two zeros end the value. */
const INDEFINITE = 0x80;
/** Far deeper than any real structure, so that damaged input cannot overflow the stack. */
const DEPTH_MAX = 64;
const DAMAGED = "its structure is damaged";

/** One value. */
export interface Asn1 {
  readonly tag: number;
  /** The contents, without tag and length. */
  readonly content: Uint8Array;
  /** The complete encoding, including tag and length. */
  readonly bytes: Uint8Array;
  /** Whether its length reaches beyond the input. */
  readonly isCutOff: boolean;
}

/** A certificate lacks a value that X.509 requires. */
export class MalformedCertificateError extends Error {
  override readonly name = "MalformedCertificate";
}

/** Checks that a required value is there. OpenSSL parses a certificate without looking into its extensions. */
export function present(value: Asn1 | undefined): Asn1 {
  if (value !== undefined) return value;
  throw new MalformedCertificateError("a name in the certificate is malformed. Issue the certificate again");
}

/** Splits `bytes` into consecutive values. A value whose length reaches beyond `bytes` is cut off there. */
export function derValues(bytes: Uint8Array): Asn1[] {
  const values: Asn1[] = [];
  for (let at = 0; at < bytes.length; at += values.at(-1)!.bytes.length)
    values.push(firstValue(bytes.subarray(at)));
  return values;
}

function firstValue(bytes: Uint8Array, depth = 0): Asn1 {
  const tag = bytes[0]!;
  const first = bytes[1] ?? 0;
  let start = 2;
  let length = first;
  let trailer = 0;
  if (first === INDEFINITE && tag & CONSTRUCTED) {
    length = depth < DEPTH_MAX ? 0 : bytes.length;
    trailer = 2;
    while (bytes[start + length])
      length += firstValue(bytes.subarray(start + length), depth + 1).bytes.length;
  } else if (first >= 0x80) {
    start += first & 0x7f;
    length = bytes.subarray(2, start).reduce((sum, digit) => sum * 256 + digit, 0);
  }
  const end = start + length + trailer;
  return {
    tag,
    content: bytes.subarray(start, start + length),
    bytes: bytes.subarray(0, end),
    isCutOff: end > bytes.length,
  };
}

/** Whether the bytes are exactly one value, all of whose parts are complete. */
export function isAsn1(bytes: Uint8Array): boolean {
  const isIntact = ({ tag, content, isCutOff }: Asn1, depth: number): boolean =>
    !isCutOff &&
    depth < DEPTH_MAX &&
    (!(tag & CONSTRUCTED) || derValues(content).every((part) => isIntact(part, depth + 1)));
  const value = firstValue(bytes);
  return value.bytes.length === bytes.length && isIntact(value, 0);
}

/** @throws Error when the bytes are not ASN.1 */
export function readAsn1(bytes: Uint8Array): Asn1 {
  if (!isAsn1(bytes)) throw new Error(DAMAGED);
  return firstValue(bytes);
}

/** The values in a sequence, a set or an explicit tag. @throws Error when it holds bytes */
export function partsOf(value: Asn1 | undefined): Asn1[] {
  if (value === undefined || !(value.tag & CONSTRUCTED)) throw new Error(DAMAGED);
  return derValues(value.content);
}

/** The bytes of a string or number. Old programs write long strings in pieces. */
export function bytesOf(value: Asn1 | undefined): Buffer {
  if (value === undefined) throw new Error(DAMAGED);
  return value.tag & CONSTRUCTED ? Buffer.concat(partsOf(value).map(bytesOf)) : Buffer.from(value.content);
}

export function oidOf(value: Asn1 | undefined): string {
  return oidText(bytesOf(value));
}

/** A whole number that is not negative. */
export function numberOf(value: Asn1 | undefined): number {
  return Number(`0x${bytesOf(value).toString("hex") || "0"}`);
}

export function isSequence({ tag }: Asn1): boolean {
  return tag === Tag.sequence;
}

export function isOctetString({ tag }: Asn1): boolean {
  return (tag & ~CONSTRUCTED) === Tag.octetString;
}

/** An object identifier in dots: `2.5.4.3`. */
export function oidText(content: Uint8Array): string {
  const parts: bigint[] = [];
  let part = 0n;
  for (const byte of content) {
    part = (part << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    parts.push(part);
    part = 0n;
  }
  const [first = 0n, ...rest] = parts;
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - top * 40n, ...rest].join(".");
}
