import type { X509Certificate } from "node:crypto";
import { certificateFields, childrenOf, hasSignatureOf, haveSameKey } from "./certificate-fields.ts";
import { keyWeakness, signatureWeakness } from "./certificate-strength.ts";
import { certificateRejection, oneLine, type Rejection } from "./rejection.ts";
import { type RevocationList, revocationCode } from "./revocation-status.ts";
import { type Asn1, oidText, Tag } from "./stores/asn1.ts";

/*
 * Validates a chain by Java's rules, which differ from OpenSSL's: a trust anchor is a name and a key without dates, and
 * every anchor with the issuer's name is tried. OpenSSL reports only its last error, which may hide others, so no error
 * of its is ever waived: every check is repeated here, and a chain that needs any other check is rejected.
 */

/** What a chain is validated against. */
export interface Trust {
  readonly anchors: readonly X509Certificate[];
  /** Empty when revocation is not checked. */
  readonly revocationLists: readonly RevocationList[];
  readonly allowsWeakCertificates: boolean;
  /** Set for a client's `ca`, whose dates count as they do in OpenSSL. */
  readonly anchorsExpire?: boolean;
}

/** How the peer uses its certificate in this handshake. */
export interface CertificateUse {
  readonly role: "client" | "server";
  /** Whether the key decrypts (RSA key exchange) instead of signing. */
  readonly decrypts: boolean;
  readonly nowMs: number;
}

/** The code for a chain with an extension that only OpenSSL evaluates. */
export const UNSUPPORTED_EXTENSION = "UNSUPPORTED_EXTENSION";

const KEY_USAGE = "2.5.29.15";
const BASIC_CONSTRAINTS = "2.5.29.19";
const NETSCAPE_TYPE = "2.16.840.1.113730.1.1";
const UNDERSTOOD = [KEY_USAGE, BASIC_CONSTRAINTS, "2.5.29.17", "2.5.29.37"];
const CONSTRAINTS: Readonly<Record<string, string>> = {
  "2.5.29.30": "name constraints",
  "2.5.29.36": "policy constraints",
};
export const ANY_USAGE = "2.5.29.37.0";
const ROLES = {
  server: { usage: "1.3.6.1.5.5.7.3.1", netscapeBit: 0x40 },
  client: { usage: "1.3.6.1.5.5.7.3.2", netscapeBit: 0x80 },
} as const;
const KEY_BITS = {
  digitalSignature: 0x80,
  keyEncipherment: 0x20,
  keyAgreement: 0x08,
  keyCertSign: 0x04,
  cRLSign: 0x02,
} as const;

/**
 * Returns why a chain is rejected, or undefined if it is valid.
 * @param chain the peer's certificate, then its supposed issuers; none of them is taken on trust
 */
export function chainRejection(
  chain: readonly X509Certificate[],
  trust: Trust,
  use: CertificateUse,
): Rejection | undefined {
  const leaf = chain[0]!;
  if (trust.anchors.some(({ raw }) => raw.equals(leaf.raw))) return trustedLeafRejection(chain, trust, use);
  let first: Rejection | undefined;
  for (const [at, certificate] of chain.entries()) {
    if (at > 0 && !hasSigned(certificate, chain[at - 1]!)) break;
    for (const anchor of trust.anchors.filter((each) => hasSigned(each, certificate))) {
      const rejection = pathRejection([...chain.slice(0, at + 1), anchor], trust, use);
      if (rejection === undefined) return undefined;
      first ??= rejection;
    }
  }
  return first ?? unknownCa(chain, trust, use);
}

/** Names the first extension of a certificate that this module cannot evaluate. */
export function unsupportedExtension(certificate: X509Certificate): string | undefined {
  const found = certificateFields(certificate).extensions.find(
    ({ oid, isCritical }) => oid in CONSTRAINTS || (isCritical && !UNDERSTOOD.includes(oid)),
  );
  return found && (CONSTRAINTS[found.oid] ?? `the critical extension ${oneLine(found.oid)}`);
}

/** Whether the certificate has the name and the signature of this issuer. */
export function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  const isNamed = certificate.issuer === issuer.subject || certificate.checkIssued(issuer);
  return isNamed && hasSignatureOf(issuer, certificate);
}

/** Returns why OpenSSL would not let the last certificate of a path be used in its place. */
export function usageCode(
  path: readonly X509Certificate[],
  role: CertificateUse["role"],
): string | undefined {
  const certificate = path.at(-1)!;
  if (!allowsRole(certificate, role)) return "INVALID_PURPOSE";
  const { digitalSignature, keyEncipherment, keyAgreement, keyCertSign } = KEY_BITS;
  if (path.length === 1) {
    const fits = allowsBit(certificate, KEY_USAGE, digitalSignature | keyEncipherment | keyAgreement);
    return fits ? undefined : "INVALID_PURPOSE";
  }
  return allowsBit(certificate, KEY_USAGE, keyCertSign)
    ? caCode(path, path.length - 1, { role })
    : "INVALID_CA";
}

/** Whether the signatures of a chain lead to one of these anchors. Nothing else is checked. */
export function reachesAnchor(
  chain: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
): boolean {
  for (const [at, certificate] of chain.entries()) {
    if (at > 0 && !hasSigned(certificate, chain[at - 1]!)) return false;
    if (anchors.some((anchor) => haveSameKey(anchor, certificate) || hasSigned(anchor, certificate)))
      return true;
  }
  return false;
}

/** A certificate that is itself in the trust store is trusted for its key, whatever its dates and usage. */
function trustedLeafRejection(
  chain: readonly X509Certificate[],
  trust: Trust,
  { nowMs }: CertificateUse,
): Rejection | undefined {
  const leaf = chain[0]!;
  const expiry = trust.anchorsExpire ? dateCode(leaf, nowMs) : undefined;
  if (expiry !== undefined) return certificateRejection({ code: expiry, message: expiry }, leaf, nowMs);
  const weak = weakness(leaf, "its certificate", true, trust);
  if (weak !== undefined || trust.revocationLists.length === 0) return weak;
  const issuer = [...chain, ...trust.anchors].find((each) => hasSigned(each, leaf));
  const code = revocationCode(leaf, issuer, trust.revocationLists, nowMs);
  return code === undefined ? undefined : certificateRejection({ code, message: code }, leaf, nowMs);
}

/** @param path from the peer's certificate to an anchor, with verified signatures */
function pathRejection(
  path: readonly X509Certificate[],
  trust: Trust,
  use: CertificateUse,
): Rejection | undefined {
  for (const [at, certificate] of path.entries()) {
    const issuer = path[at + 1];
    const what = at === 0 ? "its certificate" : "a CA of its certificate";
    const code =
      (at === 0 ? leafCode(certificate, use) : caCode(path, at, use)) ??
      (trust.anchorsExpire ? dateCode(certificate, use.nowMs) : undefined) ??
      (issuer === undefined ? anchorCode(certificate, trust) : statusCode(certificate, issuer, trust, use));
    if (code !== undefined)
      return certificateRejection({ code, message: code }, certificate, use.nowMs, what);
    const weak = weakness(certificate, what, issuer === undefined, trust);
    if (weak !== undefined) return weak;
    const extension = unsupportedExtension(certificate);
    if (extension !== undefined)
      return { code: UNSUPPORTED_EXTENSION, reason: `${named(what, certificate)} has ${extension}` };
  }
  return undefined;
}

function leafCode(leaf: X509Certificate, { role, decrypts }: CertificateUse): string | undefined {
  const keyBit = decrypts ? KEY_BITS.keyEncipherment : KEY_BITS.digitalSignature;
  const fits =
    allowsRole(leaf, role) &&
    allowsBit(leaf, KEY_USAGE, keyBit) &&
    allowsBit(leaf, NETSCAPE_TYPE, ROLES[role].netscapeBit);
  return fits ? undefined : "INVALID_PURPOSE";
}

function caCode(
  path: readonly X509Certificate[],
  at: number,
  { role }: Pick<CertificateUse, "role">,
): string | undefined {
  const issuer = path[at]!;
  // Version 1 has no extensions, so such a root cannot declare that it is a CA.
  const isOldRoot = at === path.length - 1 && certificateFields(issuer).isVersion1 && isSelfIssued(issuer);
  if (!(issuer.ca || isOldRoot) || !path[at - 1]!.checkIssued(issuer)) return "INVALID_CA";
  const below = path.slice(1, at).filter((each) => !isSelfIssued(each)).length;
  if (below > pathLengthOf(issuer)) return "PATH_LENGTH_EXCEEDED";
  return allowsRole(issuer, role) ? undefined : "INVALID_PURPOSE";
}

/** Returns why a certificate is not valid at this time. */
export function dateCode({ validFrom, validTo }: X509Certificate, nowMs: number): string | undefined {
  if (!(Date.parse(validFrom) <= nowMs)) return "CERT_NOT_YET_VALID";
  return nowMs <= Date.parse(validTo) ? undefined : "CERT_HAS_EXPIRED";
}

/** Dates and revocation, which count for everything but the anchor. */
function statusCode(
  certificate: X509Certificate,
  issuer: X509Certificate,
  { revocationLists }: Trust,
  { nowMs }: CertificateUse,
): string | undefined {
  const code = dateCode(certificate, nowMs);
  if (code !== undefined || revocationLists.length === 0) return code;
  if (!allowsBit(issuer, KEY_USAGE, KEY_BITS.cRLSign)) return "UNABLE_TO_GET_CRL";
  return revocationCode(certificate, issuer, revocationLists, nowMs);
}

/** A trusted intermediate CA is revoked by its issuer's list, or together with all trusted certificates of that issuer. */
function anchorCode(anchor: X509Certificate, trust: Trust): string | undefined {
  if (trust.revocationLists.some((list) => list.covers(anchor) && list.lists(anchor))) return "CERT_REVOKED";
  if (trust.revocationLists.length === 0 || isSelfIssued(anchor)) return undefined;
  // The set shrinks with each step, because CAs may have signed each other.
  const anchors = trust.anchors.filter(({ subject }) => subject !== anchor.subject);
  const issuers = anchors.filter((each) => hasSigned(each, anchor));
  const isRevoked = issuers.length > 0 && issuers.every((each) => anchorCode(each, { ...trust, anchors }));
  return isRevoked ? "CERT_REVOKED" : undefined;
}

function weakness(
  certificate: X509Certificate,
  what: string,
  isAnchor: boolean,
  { allowsWeakCertificates }: Trust,
): Rejection | undefined {
  const found = [keyWeakness(certificate), isAnchor ? undefined : signatureWeakness(certificate)].find(
    (each) => each !== undefined && !(each.isAllowable && allowsWeakCertificates),
  );
  if (found === undefined) return undefined;
  const option = found.isAllowable
    ? " (until then, a server accepts it with allowWeakCertificates=true)"
    : "";
  return { code: "TOO_WEAK", reason: `${named(what, certificate)} ${found.text}: replace it${option}` };
}

function unknownCa(chain: readonly X509Certificate[], trust: Trust, use: CertificateUse): Rejection {
  const leaf = chain[0]!;
  const sameSubject = trust.anchors.find(({ subject }) => chain.some(({ issuer }) => issuer === subject));
  const code = "UNABLE_TO_VERIFY_LEAF_SIGNATURE";
  if (sameSubject === undefined) return certificateRejection({ code, message: code }, leaf, use.nowMs);
  return {
    code: "CERT_SIGNATURE_FAILURE",
    reason:
      `${named("its certificate", leaf)} comes from an unknown CA: the trust store has ` +
      `${named("a certificate of that name", sameSubject)}, but with another key`,
  };
}

function named(what: string, { subject }: X509Certificate): string {
  return `${what} (${oneLine(subject ?? "")})`;
}

function isSelfIssued({ subject, issuer }: X509Certificate): boolean {
  return subject === issuer;
}

/** Reads the extended key usage itself, because `keyUsage` has another meaning on Deno. */
function allowsRole(certificate: X509Certificate, role: CertificateUse["role"]): boolean {
  const usages = extensionOf(certificate, "2.5.29.37");
  if (usages === undefined) return true;
  const fitting: readonly string[] = [ANY_USAGE, ROLES[role].usage];
  return childrenOf(usages).some(({ tag, content }) => tag === Tag.oid && fitting.includes(oidText(content)));
}

/** Tests the first byte of a bit string. A missing extension allows everything. */
function allowsBit(certificate: X509Certificate, oid: string, bit: number): boolean {
  const bits = extensionOf(certificate, oid);
  return bits === undefined || ((bits.content[1] ?? 0) & bit) !== 0;
}

function pathLengthOf(issuer: X509Certificate): number {
  const constraints = extensionOf(issuer, BASIC_CONSTRAINTS);
  const limit = constraints && childrenOf(constraints).find(({ tag }) => tag === Tag.integer);
  return limit?.content.reduce((sum, byte) => sum * 256 + byte, 0) ?? Number.POSITIVE_INFINITY;
}

function extensionOf(certificate: X509Certificate, oid: string): Asn1 | undefined {
  return certificateFields(certificate).extensions.find((each) => each.oid === oid)?.value;
}
