import forge, { type Asn1 } from "node-forge";

const UNIVERSAL = 0;
const CONTEXT = 0x80;
const { create } = forge.asn1;

export function writeAsn1(value: Asn1): Buffer {
  return Buffer.from(forge.asn1.toDer(value).getBytes(), "latin1");
}

export const NULL: Asn1 = create(UNIVERSAL, 5, false, "");

export const TRUE: Asn1 = create(UNIVERSAL, 1, false, "\xff");

export function sequence(...parts: Asn1[]): Asn1 {
  return create(UNIVERSAL, 16, true, parts);
}

/** A SET OF, sorted by encoding as DER requires. */
export function setOf(...parts: Asn1[]): Asn1 {
  const sorted = parts.toSorted((a, b) => Buffer.compare(writeAsn1(a), writeAsn1(b)));
  return create(UNIVERSAL, 17, true, sorted);
}

export function oidValue(oid: string): Asn1 {
  return create(UNIVERSAL, 6, false, forge.asn1.oidToDer(oid).getBytes());
}

/** A non-negative INTEGER, from a number or from big-endian bytes. */
export function integer(value: number | Buffer): Asn1 {
  const hex = typeof value === "number" ? value.toString(16) : value.toString("hex");
  const bytes = Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex");
  // A leading 1 bit would make the number negative.
  return create(UNIVERSAL, 2, false, `${bytes[0]! & 0x80 ? "\0" : ""}${bytes.toString("latin1")}`);
}

export function octetString(bytes: Uint8Array): Asn1 {
  return create(UNIVERSAL, 4, false, Buffer.from(bytes).toString("latin1"));
}

/** @param unusedBits of the last byte */
export function bitString(bytes: Uint8Array, unusedBits = 0): Asn1 {
  return create(UNIVERSAL, 3, false, String.fromCharCode(unusedBits) + Buffer.from(bytes).toString("latin1"));
}

export function utf8String(text: string): Asn1 {
  return create(UNIVERSAL, 12, false, Buffer.from(text).toString("latin1"));
}

/** A BMPString, which PKCS#12 uses for aliases. node-forge encodes it as UTF-16. */
export function bmpString(text: string): Asn1 {
  return create(UNIVERSAL, 30, false, text);
}

/** A time to the second, in the form that certificates want: up to 2049 with two digits for the year. */
export function time(ms: number): Asn1 {
  const digits = `${new Date(ms).toISOString().replace(/\.\d+|[-:T]/g, "")}`;
  return ms < Date.UTC(2050)
    ? create(UNIVERSAL, 23, false, digits.slice(2))
    : create(UNIVERSAL, 24, false, digits);
}

/** An explicit tag `[number]`. */
export function tagged(number: number, ...parts: Asn1[]): Asn1 {
  return create(CONTEXT, number, true, parts);
}

/** An implicit tag `[number]`. */
export function taggedBytes(number: number, bytes: Uint8Array): Asn1 {
  return create(CONTEXT, number, false, Buffer.from(bytes).toString("latin1"));
}
