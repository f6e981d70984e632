import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { Negotiation } from "./negotiation.ts";

// OpenSSL loads these keys without an error, and then fails every handshake that needs them.

/** The curves of TLS 1.3, by the names of all runtimes. */
const CURVES = /^(prime256v1|secp(256|384|521)r1|p-?(256|384|521))$/i;
const WITHOUT_SIGNATURES = ["dsa", "dh", "x25519", "x448"];

/** The TLS 1.2 suites that a server can use with each type of key, by OpenSSL's names. */
const SUITES: Readonly<Record<string, RegExp>> = {
  rsa: /-RSA-|^AES/,
  "rsa-pss": /-RSA-/,
  ec: /-ECDSA-/,
  ed25519: /-ECDSA-/,
  ed448: /-ECDSA-/,
};

/** Why a server with this key can complete no handshake, or undefined if it can. */
export function serverKeyProblem(
  key: KeyObject,
  { maxVersion, ciphers }: Negotiation,
  prefix: string,
): string | undefined {
  const type = key.asymmetricKeyType ?? "";
  // The suites of TLS 1.3 work with every type.
  const fits =
    maxVersion === "TLSv1.3" ||
    (ciphers?.split(":").some((suite) => SUITES[type]?.test(suite)) ?? type in SUITES);
  const misfit = `its ${type.toUpperCase()} key fits no enabled cipher suite: add one to ${prefix}ciphersuites, or use another type of key`;
  return typeProblem(key) ?? (fits ? undefined : misfit);
}

/** Why a client would present no certificate with these options. OpenSSL compares a pair only within one type. */
export function clientKeyProblem({ cert, key, passphrase }: SecureContextOptions): string | undefined {
  if (!cert || !key || Array.isArray(cert) || Array.isArray(key)) return undefined;
  try {
    const certificate = new X509Certificate(cert);
    const own = createPrivateKey({ key, passphrase });
    if (own.asymmetricKeyType !== certificate.publicKey.asymmetricKeyType)
      return "the key does not belong to the certificate";
    return typeProblem(own);
  } catch {
    // Bun and Deno cannot parse every key that their TLS libraries accept.
    return undefined;
  }
}

/** Why this key is of no use on either side of a handshake. */
export function typeProblem({
  asymmetricKeyType: type,
  asymmetricKeyDetails: details,
}: KeyObject): string | undefined {
  const curve = type === "ec" ? details?.namedCurve : undefined;
  if (curve === undefined ? !WITHOUT_SIGNATURES.includes(String(type)) : CURVES.test(curve)) return undefined;
  return `peers do not accept a key of the type ${curve ?? type}: use RSA, or EC with P-256, P-384 or P-521`;
}
