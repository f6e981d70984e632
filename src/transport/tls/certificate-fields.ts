import type { KeyObject, X509Certificate } from "node:crypto";
import { type Asn1, derValues, oidText, present, Tag } from "./stores/asn1.ts";

/** An extension of a certificate or of a revocation list. */
export interface Extension {
  readonly oid: string;
  readonly isCritical: boolean;
  readonly value: Asn1;
}

/** The parts of a certificate that `X509Certificate` does not expose. */
export interface CertificateFields {
  readonly isVersion1: boolean;
  readonly serialNumber: Uint8Array;
  /** The encoded name. */
  readonly issuer: Uint8Array;
  /** Undefined for an algorithm that is unknown or broken, such as MD5. */
  readonly signatureHash: SignatureHash | undefined;
  readonly extensions: readonly Extension[];
}

/** `intrinsic` stands for EdDSA, which has no separate hash function. */
export type SignatureHash = "sha1" | "sha224" | "sha256" | "sha384" | "sha512" | "intrinsic";

/** The values of a certificate (RFC 5280, 4.1), not yet decoded. Any of them may be missing. */
type CertificateParts = { readonly isVersion1: boolean } & Readonly<
  Record<"serialNumber" | "issuer" | "subject" | "publicKey" | "algorithm" | "extensions", Asn1 | undefined>
>;

const VERSION_TAG = 0xa0;
const EXTENSIONS_TAG = 0xa3;
const PSS_HASH_TAG = 0xa0;
export const RSA_PSS = "1.2.840.113549.1.1.10";

/** The RSA, ECDSA, DSA and EdDSA signature algorithms, and the bare hash functions that RSA-PSS names. */
const HASHES: ReadonlyMap<string, SignatureHash> = new Map(
  (
    [
      ["sha1", "1.2.840.113549.1.1.5 1.2.840.10045.4.1 1.2.840.10040.4.3 1.3.14.3.2.26"],
      ["sha224", "1.2.840.113549.1.1.14 1.2.840.10045.4.3.1 2.16.840.1.101.3.4.3.1 2.16.840.1.101.3.4.2.4"],
      ["sha256", "1.2.840.113549.1.1.11 1.2.840.10045.4.3.2 2.16.840.1.101.3.4.3.2 2.16.840.1.101.3.4.2.1"],
      ["sha384", "1.2.840.113549.1.1.12 1.2.840.10045.4.3.3 2.16.840.1.101.3.4.2.2"],
      ["sha512", "1.2.840.113549.1.1.13 1.2.840.10045.4.3.4 2.16.840.1.101.3.4.2.3"],
      ["intrinsic", "1.3.101.112 1.3.101.113"],
    ] as const
  ).flatMap(([hash, oids]) => oids.split(" ").map((oid) => [oid, hash] as const)),
);

/** Undefined if this runtime lacks the key's algorithm. One such CA must not spoil the rest of a bundle. */
export function publicKeyOf(certificate: X509Certificate): KeyObject | undefined {
  try {
    return certificate.publicKey;
  } catch {
    return undefined;
  }
}

/** Whether both certificates have the same key, of a known algorithm. */
export function haveSameKey(one: X509Certificate, other: X509Certificate): boolean {
  const [a, b] = [one, other].map(publicKeyOf);
  return a !== undefined && b !== undefined && a.equals(b);
}

/** Whether the key of `issuer` has signed the certificate, whatever their names. */
export function hasSignatureOf(issuer: X509Certificate, certificate: X509Certificate): boolean {
  const key = publicKeyOf(issuer);
  return key !== undefined && certificate.verify(key);
}

/** The values inside a sequence or an explicit tag. @throws MalformedCertificateError if it is missing */
export function childrenOf(value: Asn1 | undefined): Asn1[] {
  return derValues(present(value).content);
}

/** @throws MalformedCertificateError */
export function certificateParts({ raw }: Pick<X509Certificate, "raw">): CertificateParts {
  const [signed, algorithm] = childrenOf(derValues(raw)[0]);
  const fields = childrenOf(signed);
  const isVersion1 = fields[0]?.tag !== VERSION_TAG;
  const [serialNumber, , issuer, , subject, publicKey] = fields.slice(isVersion1 ? 0 : 1);
  const wrapped = fields.find(({ tag }) => tag === EXTENSIONS_TAG);
  const extensions = wrapped && present(childrenOf(wrapped)[0]);
  return { isVersion1, serialNumber, issuer, subject, publicKey, algorithm, extensions };
}

/** @throws MalformedCertificateError */
export function certificateFields(certificate: X509Certificate): CertificateFields {
  const { isVersion1, serialNumber, issuer, algorithm, extensions } = certificateParts(certificate);
  return {
    isVersion1,
    serialNumber: present(serialNumber).content,
    issuer: present(issuer).bytes,
    signatureHash: signatureHashOf(algorithm),
    extensions: extensionsIn(extensions),
  };
}

/** @throws MalformedCertificateError */
export function isVersion3({ raw }: Pick<X509Certificate, "raw">): boolean {
  const [version] = childrenOf(childrenOf(derValues(raw)[0])[0]);
  return version?.tag === VERSION_TAG && present(childrenOf(version)[0]).content.join() === "2";
}

/** Reads a sequence of extensions, which may be absent. With `only`, the others are not decoded. */
export function extensionsIn(list: Asn1 | undefined, only?: string): Extension[] {
  return (list === undefined ? [] : childrenOf(list)).flatMap((extension) => {
    const [type, ...rest] = childrenOf(extension);
    const oid = oidText(present(type).content);
    if (only !== undefined && oid !== only) return [];
    const value = present(childrenOf(rest.find(({ tag }) => tag === Tag.octetString))[0]);
    return { oid, isCritical: rest.length > 1 && rest[0]!.content[0] !== 0, value };
  });
}

/** The hash function of an AlgorithmIdentifier. */
export function signatureHashOf(algorithm: Asn1 | undefined): SignatureHash | undefined {
  const [name, parameters] = childrenOf(algorithm);
  const oid = oidText(present(name).content);
  if (oid !== RSA_PSS) return HASHES.get(oid);
  const hash = childrenOf(parameters).find(({ tag }) => tag === PSS_HASH_TAG);
  return hash === undefined ? "sha1" : signatureHashOf(childrenOf(hash)[0]);
}
