import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from "node:crypto";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import { type CertificateContent, newCertificate, SERVER_USE } from "./new-certificate.ts";

const DAY_MS = 86_400_000;
/** Certificates are backdated by this much, so that machines whose clocks are behind accept them. */
export const CLOCKS_APART_MS = 3_600_000;

/** The holder of a certificate, as read from its folder. */
export interface Certified {
  /** The name of the folder. */
  readonly name: string;
  readonly use: CertificateContent["use"];
  readonly hosts: readonly string[];
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

/** Issues a certificate that does not outlast its issuer. Without one, it is self-signed. */
export function certify(
  { key, days, ...names }: Omit<Certified, "certificate"> & { readonly days: number },
  nowMs: number,
  issuer?: Certified,
): X509Certificate {
  const endMs = issuer === undefined ? Number.POSITIVE_INFINITY : Date.parse(issuer.certificate.validTo);
  const validFromMs = nowMs - CLOCKS_APART_MS;
  const validToMs = Math.min(nowMs + days * DAY_MS, endMs);
  const content = { ...names, publicKey: createPublicKey(key), validFromMs, validToMs };
  return new X509Certificate(newCertificate(content, issuer ?? { key }));
}

/** `apply` compares the same few files for every pair of hosts at every step. */
const parsed = new Map<string, X509Certificate>();

/** The certificates of a PEM file, without any that are damaged. */
export function certificatesIn(pem = ""): X509Certificate[] {
  return pemBlocks(pem, "CERTIFICATE").flatMap((block) => {
    try {
      return parsed.getOrInsertComputed(block, () => new X509Certificate(block));
    } catch {
      return [];
    }
  });
}

export function parseHolder(name: string, pem: string): Certified {
  const key = createPrivateKey(pem);
  const certificate = new X509Certificate(pem);
  if (key.asymmetricKeyType !== "ec" || !certificate.checkPrivateKey(key))
    throw new Error("the key does not match the certificate");
  const isServer = certificate.keyUsage?.includes(SERVER_USE) === true;
  const use = certificate.ca ? "authority" : isServer ? "server" : "client";
  return { name, use, hosts: hostsOf(certificate), certificate, key };
}

export function newKey(): KeyObject {
  return generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** The lifetime of a certificate in days. One that a wrong clock has dated after its CA's end has none, and gets a year. */
export function daysOf({ validFrom, validTo }: X509Certificate): number {
  const days = Math.round((Date.parse(validTo) - Date.parse(validFrom) - CLOCKS_APART_MS) / DAY_MS);
  return days > 0 ? days : 365;
}

/** Whether a certificate is not valid yet. Ours are backdated, so either its issuer's clock or this one is wrong. */
export function startsAfter({ validFrom }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validFrom) > nowMs;
}

function hostsOf({ subjectAltName }: X509Certificate): string[] {
  return (subjectAltName?.split(", ") ?? []).map((name) => name.replace(/^(DNS|IP Address):/, ""));
}
