import type { X509Certificate } from "node:crypto";

/** Why a TLS connection was not established. */
export interface Rejection {
  /** OpenSSL's code (`CERT_HAS_EXPIRED`) or one of ours (`NO_BYTES`, `NOT_TLS`, `TIMEOUT`, `WRONG_HOST`). */
  readonly code: string;
  /** One line for a log or an error. "It" is the other side. */
  readonly reason: string;
}

const UNKNOWN_CA = "comes from an unknown CA";

/** What is wrong with a certificate, by the code of OpenSSL's verification. */
const CERTIFICATE_PROBLEMS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    CERT_HAS_EXPIRED: "has expired",
    CERT_NOT_YET_VALID: "is not valid yet, so a clock is probably off",
    CERT_REVOKED: "has been revoked",
    WRONG_HOST: "was issued for another host",
    INVALID_PURPOSE: "was not issued for this use (see its extended key usage and key usage)",
    INVALID_CA: "was used to issue certificates, but is not a CA (see its basic constraints and key usage)",
    PATH_LENGTH_EXCEEDED: "has more intermediate CAs in its chain than a path length allows",
    TOO_WEAK: "has a signature or a key that is too weak",
    UNABLE_TO_GET_CRL: "comes from an unknown CA, or from one whose revocation list is missing",
    CRL_HAS_EXPIRED: "cannot be checked, because the revocation list has expired",
    CRL_NOT_YET_VALID: "cannot be checked, because the revocation list is not valid yet",
    CRL_SIGNATURE_FAILURE: "cannot be checked, because its CA did not sign the revocation list",
    CERT_SIGNATURE_FAILURE: UNKNOWN_CA,
    DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_CA,
    SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_CA,
    UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_CA,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_CA,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_CA,
  }),
);

const NOT_TLS = "it does not speak TLS on this port";

/** Failures of the handshake itself, by OpenSSL's message. An alert is a rejection by the other side. */
const HANDSHAKE_PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/did not return a certificate/, "it presented no certificate, and one is required (clientAuth=need)"],
  [/alert certificate required/, "it requires a certificate, and we presented none"],
  [/alert certificate expired/, rejectedByPeer("CERT_HAS_EXPIRED")],
  [/alert certificate revoked/, rejectedByPeer("CERT_REVOKED")],
  [/alert unknown ca/, rejectedByPeer("UNABLE_TO_GET_ISSUER_CERT")],
  [/alert (bad |unsupported )?certificate/, "it refused our certificate; see its log"],
  [/unsupported protocol|protocol version/, "there is no TLS version in common; compare enabledProtocols"],
  [/no shared cipher/, "there is no cipher suite in common that fits our key; compare ciphersuites"],
  [/alert handshake failure/, "it has no cipher suite in common with us, or it requires a certificate"],
  [
    /bad signature|provider signature failure|:rsa routines:/,
    "it did not prove that it has the private key of its certificate",
  ],
  [/(key|md) too (small|weak)/, "it uses a key or a signature that is too weak"],
  [/no suitable signature algorithm/, "it accepts no signature algorithm that fits our key"],
  [/wrong version number|packet length too long/, NOT_TLS],
];

/** The connection ended without a TLS alert. */
export const CLOSED: Rejection = {
  code: "CLOSED",
  reason:
    "it closed the connection during the handshake: it may not speak TLS here, or may not accept our certificate",
};

/** The connection ended because of this server's delay. */
export const ABANDONED: Rejection = {
  code: CLOSED.code,
  reason: "it closed the connection while its handshake waited for this server",
};

/** Whether the other side may be a port without TLS. */
export function suggestsPlainPort({ reason }: Pick<Rejection, "reason">): boolean {
  return reason === CLOSED.reason || reason === NOT_TLS;
}

/** The line for a certificate of ours that the other side rejected with `code`. */
export function rejectedByPeer(code: string): string {
  const problem = CERTIFICATE_PROBLEMS.get(code);
  return `it refused our certificate${problem === undefined ? "; see its log" : `, which ${problem}`}`;
}

/** Explains an error of a socket during its handshake. */
export function handshakeRejection(error: NodeJS.ErrnoException & { readonly reason?: string }): Rejection {
  const { code = "UNKNOWN", message, reason = message } = error;
  const known = HANDSHAKE_PROBLEMS.find(([pattern]) => pattern.test(message));
  if (known === undefined && (code === "ECONNRESET" || code === "EPIPE")) return CLOSED;
  return { code, reason: known?.[1] ?? `the handshake failed: ${oneLine(reason)}` };
}

/** Explains why the other side's certificate did not pass verification. */
export function certificateRejection(
  { code = "UNKNOWN", message }: { readonly code?: string | undefined; readonly message: string },
  certificate: X509Certificate,
  nowMs: number,
  what = "its certificate",
): Rejection {
  const problem = CERTIFICATE_PROBLEMS.get(code) ?? `is not accepted (${message})`;
  const detail = detailOf(code, certificate, nowMs);
  return { code, reason: `${what} (${oneLine(certificate.subject ?? "")}) ${problem}: ${detail}` };
}

function detailOf(code: string, certificate: X509Certificate, nowMs: number): string {
  const { validFrom, validTo, issuer = "", serialNumber } = certificate;
  if (code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID") {
    const clock = `the local time is ${new Date(nowMs).toUTCString()}`;
    return Date.parse(validFrom) <= nowMs && nowMs < Date.parse(validTo)
      ? `the dates of its CA (${oneLine(issuer)}) are the cause, and ${clock}`
      : `it is valid from ${validFrom} to ${validTo}, and ${clock}`;
  }
  return isUnknownCa(code)
    ? `the trust store does not have its issuer (${oneLine(issuer)})`
    : `serial number ${oneLine(serialNumber)}, issued by ${oneLine(issuer)}`;
}

const QUOTED_CHARACTERS_MAX = 300;

/** Text from an untrusted certificate must not be able to forge log lines or flood the log. */
export function oneLine(text: string): string {
  return text
    .trim()
    .slice(0, QUOTED_CHARACTERS_MAX)
    .replace(/[\p{Cc}\u2028\u2029]+/gu, ", ");
}

/** Whether a rejection's code means that no trusted CA has issued the certificate. */
export function isUnknownCa(code: string): boolean {
  return CERTIFICATE_PROBLEMS.get(code) === UNKNOWN_CA;
}
