import forge, { type Asn1 } from "node-forge";

export type { Asn1 };

const UNIVERSAL = 0;

const DAMAGED = "its structure is damaged";

/** The numbers of ASN.1's own types. */
const TYPE = { integer: 2, octetString: 4, sequence: 16 } as const;

/** @throws Error when the bytes are not ASN.1 */
export function readAsn1(bytes: Uint8Array): Asn1 {
  try {
    return forge.asn1.fromDer(Buffer.from(bytes).toString("latin1"), { decodeBitStrings: false });
  } catch (cause) {
    throw new Error(DAMAGED, { cause });
  }
}

export function isAsn1(bytes: Uint8Array): boolean {
  try {
    return readAsn1(bytes) !== undefined;
  } catch {
    return false;
  }
}

/** The values in a sequence, a set or an explicit tag. @throws Error when it holds bytes */
export function partsOf(value: Asn1 | undefined): Asn1[] {
  if (!Array.isArray(value?.value)) throw new Error(DAMAGED);
  return value.value;
}

/** The bytes of a string or number. Old programs write long strings in pieces. */
export function bytesOf(value: Asn1 | undefined): Buffer {
  if (value === undefined) throw new Error(DAMAGED);
  return Array.isArray(value.value)
    ? Buffer.concat(value.value.map(bytesOf))
    : Buffer.from(value.value, "latin1");
}

export function oidOf(value: Asn1 | undefined): string {
  return forge.asn1.derToOid(bytesOf(value).toString("latin1"));
}

/** A whole number that is not negative. */
export function numberOf(value: Asn1 | undefined): number {
  return Number(`0x${bytesOf(value).toString("hex") || "0"}`);
}

export function isSequence({ tagClass, type }: Asn1): boolean {
  return tagClass === UNIVERSAL && type === TYPE.sequence;
}

export function isOctetString({ tagClass, type }: Asn1): boolean {
  return tagClass === UNIVERSAL && type === TYPE.octetString;
}

export function isInteger({ tagClass, type }: Asn1): boolean {
  return tagClass === UNIVERSAL && type === TYPE.integer;
}
