import type { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { certificateFields } from "./certificate-fields.ts";

/** A signature or a key that is too weak to rely on. */
export interface Weakness {
  /** Continues a sentence about the certificate: "is signed with SHA-1". */
  readonly text: string;
  /** Whether Java accepts it, and therefore `allowWeakCertificates` does. */
  readonly isAllowable: boolean;
}

const STRONG_KEY_BITS = 2048;
const JAVA_KEY_BITS_MIN = 1024;
const STRONG_CURVE = /^(prime256v1|secp(384|521)r1|brainpoolP(256|384|512)r1)$/;

/** The signature of a certificate in the trust store protects nothing, so callers skip this check for it. */
export function signatureWeakness(certificate: X509Certificate): Weakness | undefined {
  const hash = certificateFields(certificate).signatureHash;
  if (hash === "sha1") return { text: "is signed with SHA-1", isAllowable: true };
  if (hash === undefined) return { text: "is signed with MD5 or an unknown algorithm", isAllowable: false };
  return undefined;
}

export function keyWeakness({ publicKey }: X509Certificate): Weakness | undefined {
  const { modulusLength: bits, namedCurve } = publicKey.asymmetricKeyDetails ?? {};
  if (bits !== undefined && bits < STRONG_KEY_BITS)
    return { text: `has a key of only ${bits} bits`, isAllowable: bits >= JAVA_KEY_BITS_MIN };
  if (publicKey.asymmetricKeyType === "ec" && !STRONG_CURVE.test(namedCurve ?? ""))
    return { text: `has a key on the unsupported curve ${namedCurve}`, isAllowable: false };
  return undefined;
}

/** The smallest key that OpenSSL takes depends on the version of Node.js. */
export function isKeyTooSmall(certificate: X509Certificate): boolean {
  return /key too small/.test(loadError(certificate));
}

/** Whether a server cannot even load this certificate as its own. */
export function isTooWeakToLoad(certificate: X509Certificate): boolean {
  return /too (weak|small)/.test(loadError(certificate));
}

function loadError(certificate: X509Certificate): string {
  try {
    createSecureContext({ cert: certificate.toString() });
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}
