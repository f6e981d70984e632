import { X509Certificate } from "node:crypto";
import tls, { type SecureContextOptions } from "node:tls";
import { hasSigned } from "../tls/chain-validation.ts";
import { CERTIFICATE_LABEL, pemBlocks } from "../tls/stores/pem.ts";

/** The certificates that Bun or Deno is known to trust with these options. Neither says which one a handshake has used. */
export function runtimeAnchors({ ca }: SecureContextOptions): X509Certificate[] {
  return [ca || defaultCas()].flat().flatMap(certificatesIn);
}

/** What Deno asks for to list its CAs. Even then it omits those of `DENO_CERT` and `--cert`. */
const PERMISSIONS = [
  { name: "sys", kind: "ca" },
  { name: "env", variable: "NODE_USE_SYSTEM_CA" },
];

function defaultCas(): readonly string[] {
  const { Deno } = globalThis as { Deno?: { permissions: { querySync(what: object): { state: string } } } };
  if (Deno && PERMISSIONS.some((each) => Deno.permissions.querySync(each).state !== "granted")) return [];
  const { getCACertificates } = tls as { getCACertificates?: () => string[] };
  return getCACertificates?.() ?? tls.rootCertificates;
}

/** The intact certificates of a PEM text. */
export function certificatesIn(pem: string | Uint8Array): X509Certificate[] {
  return pemBlocks(Buffer.from(pem).toString(), CERTIFICATE_LABEL).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      // The runtime does not trust a damaged certificate either.
      return [];
    }
  });
}

/** Whether one of these certificates has an issuer that is not among them. */
export function lacksRoot(certificates: readonly X509Certificate[]): boolean {
  return certificates.some(
    (each) => each.issuer !== each.subject && !certificates.some((issuer) => hasSigned(issuer, each)),
  );
}
