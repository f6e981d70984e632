import { constants, verify, X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { childrenOf, isVersion3, RSA_PSS, signatureHashOf } from "./certificate-fields.ts";
import { keyWeakness, signatureWeakness } from "./certificate-strength.ts";
import { dateCode, hasSigned, usageCode } from "./chain-validation.ts";
import { openSslName } from "./negotiation.ts";
import { certificateRejection, type Rejection } from "./rejection.ts";
import { derValues, oidText, present } from "./stores/asn1.ts";

/*
 * Bun and Deno have other TLS libraries, which omit some checks that OpenSSL makes during a handshake. Both ignore some
 * restrictions of the cipher suites. Bun accepts SHA-1 and short keys. Deno ignores key usages and most of a root, and
 * checks only the names of a chain that its library cannot parse (denoland/deno#36248).
 */

const IS_DENO = process.versions.deno !== undefined;
export const HAS_OPENSSL: boolean = process.versions.bun === undefined && !IS_DENO;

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

/** Deno does not check that the peer has the key of a certificate of version 1 or 2, and nor can we. */
export function versionRejection(raw: X509Certificate["raw"], nowMs: number): Rejection | undefined {
  if (!IS_DENO || isVersion3({ raw })) return undefined;
  const message = "Deno verifies only certificates of X.509 version 3: replace it, or use Node.js";
  return certificateRejection({ code: "UNSUPPORTED_VERSION", message }, new X509Certificate(raw), nowMs);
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
export function acceptedChainRejection(
  [leaf, ...sent]: readonly X509Certificate[],
  rules: ChainRules,
): Rejection | undefined {
  const unused = new Set([...rules.anchors, ...sent]);
  const paths = [[leaf!]];
  let rejection: Rejection | undefined;
  for (const path of paths) {
    const last = path.at(-1)!;
    const isAnchor = rules.anchors.some(({ raw }) => raw.equals(last.raw));
    const code = faultOf(path, isAnchor, rules);
    if (code !== undefined) {
      const what = last === leaf ? "its certificate" : "a CA of its certificate";
      rejection ??= certificateRejection({ code, message: code }, last, rules.nowMs, what);
    } else if (isAnchor) return undefined;
    else
      for (const issuer of unused)
        if (hasIssued(issuer, last) && unused.delete(issuer)) paths.push([...path, issuer]);
  }
  const code = "UNABLE_TO_VERIFY_LEAF_SIGNATURE";
  // Bun has verified the signatures, so it must have an anchor that is unknown here.
  return (
    rejection ?? (IS_DENO ? certificateRejection({ code, message: code }, leaf!, rules.nowMs) : undefined)
  );
}

/** On Deno, `X509Certificate.verify` lacks RSA-PSS and P-521. */
function hasIssued(issuer: X509Certificate, certificate: X509Certificate): boolean {
  if (!IS_DENO) return hasSigned(issuer, certificate);
  const [signed, algorithm, signature] = childrenOf(derValues(certificate.raw)[0]);
  const hash = signatureHashOf(algorithm);
  if (hash === undefined || certificate.issuer !== issuer.subject) return false;
  const isPss = oidText(present(childrenOf(algorithm)[0]).content) === RSA_PSS;
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  try {
    const key = { key: issuer.publicKey, ...(isPss && pss) };
    const bits = present(signature).content.subarray(1);
    return verify(hash === "intrinsic" ? null : hash, present(signed).bytes, key, bits);
  } catch {
    // The key is of another type than the signature.
    return false;
  }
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
  if (isAnchor && followsJava) return path.length === 1 ? undefined : usageCode(path, role);
  if (!isAnchor && !isVersion3(certificate)) return "INVALID_CA";
  return usageCode(path, role) ?? dateCode(certificate, nowMs);
}

/** By the rules of Node.js 20, which accepts keys of 1024 bits and P-224. An anchor's signature protects nothing. */
function isWeak(certificate: X509Certificate, isAnchor: boolean): boolean {
  const isP224 = certificate.publicKey.asymmetricKeyDetails?.namedCurve === "secp224r1";
  if (!isP224 && keyWeakness(certificate)?.isAllowable === false) return true;
  return !isAnchor && signatureWeakness(certificate) !== undefined;
}
