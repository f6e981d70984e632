import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { keyWeakness, signatureWeakness } from "./certificate-strength.ts";
import { maySignCertificates } from "./chain-validation.ts";
import { openSslName } from "./negotiation.ts";
import { certificateRejection, type Rejection } from "./rejection.ts";

/*
 * Bun and Deno have other TLS libraries, which omit some checks that OpenSSL makes during a handshake. Both ignore some
 * restrictions of the cipher suites. Bun accepts SHA-1 and short keys, and Deno a CA that may not sign certificates.
 */

export const HAS_OPENSSL: boolean = process.versions.bun === undefined && process.versions.deno === undefined;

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

/** Returns why a chain that Bun or Deno has accepted is rejected. */
export function acceptedChainRejection(
  chain: readonly X509Certificate[],
  nowMs: number,
): Rejection | undefined {
  for (const [at, certificate] of chain.entries()) {
    const what = at === 0 ? "its certificate" : "a CA of its certificate";
    const rejection = (code: string): Rejection =>
      certificateRejection({ code, message: code }, certificate, nowMs, what);
    if (isWeak(certificate)) return rejection("TOO_WEAK");
    if (at > 0 && !maySignCertificates(certificate)) return rejection("INVALID_CA");
  }
  return undefined;
}

/** By the rules of Node.js 20, which accepts keys of 1024 bits. A root's own signature protects nothing. */
function isWeak(certificate: X509Certificate): boolean {
  const isSha1 = signatureWeakness(certificate)?.isAllowable === true;
  return (
    keyWeakness(certificate)?.isAllowable === false || (isSha1 && certificate.subject !== certificate.issuer)
  );
}
