import { constants, type KeyObject, subtle, verify, X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { certificateFields, childrenOf, isVersion3, RSA_PSS, signatureHashOf } from "./certificate-fields.ts";
import { keyWeakness, signatureWeakness } from "./certificate-strength.ts";
import { dateCode, hasSigned, usageCode } from "./chain-validation.ts";
import { keepsNameConstraints } from "./name-constraints.ts";
import { openSslName } from "./negotiation.ts";
import { certificateRejection, type Rejection } from "./rejection.ts";
import { derValues, oidText, present } from "./stores/asn1.ts";
import { hasStrictFields, hasStrictStructure, KNOWN_EXTENSIONS } from "./strict-encoding.ts";

/*
 * Bun and Deno have other TLS libraries, which omit some checks that OpenSSL makes during a handshake. Both ignore some
 * restrictions of the cipher suites. Bun accepts SHA-1 and short keys. Deno ignores key usages and most of a root, and
 * checks only the names of a chain that its library cannot parse (denoland/deno#36248).
 */

export const IS_DENO: boolean = process.versions.deno !== undefined;
export const HAS_OPENSSL: boolean = process.versions.bun === undefined && !IS_DENO;

/** Java's limit. It also bounds the work that a peer can cause. */
export const CHAIN_LENGTH_MAX = 10;

/** Returns why the agreed cipher suite is rejected. @param ciphers the option of node:tls that the handshake began with */
export function cipherRejection(socket: TLSSocket, ciphers: string | undefined): Rejection | undefined {
  if (HAS_OPENSSL || ciphers === undefined) return undefined;
  const { name, standardName } = socket.getCipher();
  const listed = ciphers.split(":");
  if (listed.includes(name) || listed.includes(openSslName(standardName) ?? standardName)) return undefined;
  return {
    code: "CIPHER_NOT_LISTED",
    reason: `this runtime has agreed on the unlisted cipher suite ${standardName}: list it, or use Node.js`,
  };
}

/** Deno does not check that the peer has the key of a certificate that it cannot parse, and nor can we. */
export function encodingRejection(raw: X509Certificate["raw"], nowMs: number): Rejection | undefined {
  if (!IS_DENO || hasStrictStructure(raw)) return undefined;
  const message =
    "Deno verifies only certificates of X.509 version 3 in strict DER: replace it, or use Node.js";
  return certificateRejection({ code: "UNSUPPORTED_ENCODING", message }, new X509Certificate(raw), nowMs);
}

interface ChainRules {
  readonly anchors: readonly X509Certificate[];
  /** Java ignores the dates of an anchor, and everything but the key of a peer that is itself an anchor. */
  readonly followsJava: boolean;
  readonly role: "client" | "server";
  readonly nowMs: number;
}

/**
 * Returns why a chain that Bun or Deno has accepted is rejected. They show what the peer has sent, in any order and with
 * unused certificates, so this searches for a signed path to an anchor.
 */
export async function acceptedChainRejection(
  chain: readonly X509Certificate[],
  rules: ChainRules,
): Promise<Rejection | undefined> {
  const [leaf, ...sent] = chain;
  const unused = new Set([...rules.anchors, ...sent]);
  const paths = [[leaf!]];
  let rejection: Rejection | undefined;
  for (const path of paths) {
    const last = path.at(-1)!;
    const isAnchor = rules.anchors.some(({ raw }) => raw.equals(last.raw));
    // The peer may send a root that only the runtime knows as an anchor.
    const isEnd = isAnchor || (last !== leaf && (await hasIssued(last, last)));
    const code = faultOf(path, isEnd, rules);
    if (code !== undefined) {
      const what = last === leaf ? "its certificate" : "a CA of its certificate";
      rejection ??= certificateRejection({ code, message: code }, last, rules.nowMs, what);
    } else if (isAnchor) return undefined;
    else if (!isEnd)
      for (const issuer of unused)
        if ((await hasIssued(issuer, last)) && unused.delete(issuer)) paths.push([...path, issuer]);
  }
  // Bun has verified the signatures, so it must have an anchor that is unknown here.
  if (rejection !== undefined || !IS_DENO || hasUnlistedAnchor(chain, rules)) return rejection;
  const code = "UNABLE_TO_VERIFY_LEAF_SIGNATURE";
  return certificateRejection({ code, message: code }, leaf!, rules.nowMs);
}

/** Whether Deno has verified the signatures, with a default CA. It does so if it can parse all that the peer has sent. */
function hasUnlistedAnchor(chain: readonly X509Certificate[], { anchors, followsJava }: ChainRules): boolean {
  const namesAnchor = chain.some(({ issuer }) => anchors.some(({ subject }) => subject === issuer));
  return !followsJava && !namesAnchor && chain.length < CHAIN_LENGTH_MAX && chain.every(hasStrictFields);
}

/** On Deno, `X509Certificate.verify` lacks RSA-PSS and P-521. */
async function hasIssued(issuer: X509Certificate, certificate: X509Certificate): Promise<boolean> {
  if (!IS_DENO) return hasSigned(issuer, certificate);
  const [signed, algorithm, signature] = childrenOf(derValues(certificate.raw)[0]);
  const hash = signatureHashOf(algorithm);
  if (hash === undefined || certificate.issuer !== issuer.subject) return false;
  const isPss = oidText(present(childrenOf(algorithm)[0]).content) === RSA_PSS;
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  try {
    const key = { key: issuer.publicKey, ...(isPss && pss) };
    const bits = present(signature).content.subarray(1);
    if (hash === "sha256" && key.key.asymmetricKeyDetails?.namedCurve === "secp521r1")
      return await verifyP521(present(signed).bytes, key.key, bits);
    return verify(hash === "intrinsic" ? null : hash, present(signed).bytes, key, bits);
  } catch {
    // The key is of another type than the signature.
    return false;
  }
}

/** On Deno, only Web Crypto combines P-521 with SHA-256. It takes the signature as two numbers of 66 bytes. */
async function verifyP521(data: Uint8Array, key: KeyObject, signature: Uint8Array): Promise<boolean> {
  const algorithm = { name: "ECDSA", namedCurve: "P-521", hash: "SHA-256" };
  const spki = key.export({ type: "spki", format: "der" });
  const imported = await subtle.importKey("spki", spki, algorithm, false, ["verify"]);
  const numbers = childrenOf(derValues(signature)[0]);
  const padded = numbers.flatMap(({ content }) => [Buffer.alloc(66 - content.length), content]);
  return subtle.verify(algorithm, imported, Buffer.concat(padded), Buffer.from(data));
}

/** Checks the last certificate of a path. */
function faultOf(
  path: readonly X509Certificate[],
  isAnchor: boolean,
  { followsJava, role, nowMs }: ChainRules,
): string | undefined {
  const certificate = path.at(-1)!;
  if (isWeak(certificate, isAnchor)) return "TOO_WEAK";
  if (!IS_DENO) return undefined;
  if (!keepsNameConstraints(path)) return "NAME_CONSTRAINT_VIOLATION";
  if (isAnchor && followsJava) return path.length === 1 ? undefined : usageCode(path, role);
  if (!isAnchor && !isVersion3(certificate)) return "INVALID_CA";
  const { extensions } = certificateFields(certificate);
  if (!isAnchor && extensions.some(({ oid, isCritical }) => isCritical && !KNOWN_EXTENSIONS.has(oid)))
    return "UNHANDLED_CRITICAL_EXTENSION";
  return usageCode(path, role) ?? dateCode(certificate, nowMs);
}

/** By OpenSSL's security level 1, which accepts keys of 1024 bits and P-224. An anchor's signature protects nothing. */
function isWeak(certificate: X509Certificate, isAnchor: boolean): boolean {
  const isP224 = certificate.publicKey.asymmetricKeyDetails?.namedCurve === "secp224r1";
  if (!isP224 && keyWeakness(certificate)?.isAllowable === false) return true;
  return !isAnchor && signatureWeakness(certificate) !== undefined;
}
