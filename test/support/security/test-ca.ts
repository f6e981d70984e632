import { generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import {
  type CertificateContent,
  type Issuer,
  newCertificate,
} from "../../../src/tools/certs/new-certificate.ts";
import { newRevocationList } from "../../../src/tools/certs/revocation-list.ts";

const DAY_MS = 86_400_000;

/** A validity period, with both ends in days from now. */
export function validDays(from: number, to: number): { validFromMs: number; validToMs: number } {
  return { validFromMs: Date.now() + from * DAY_MS, validToMs: Date.now() + to * DAY_MS };
}

/** An in-memory CA that issues valid and invalid certificates as PEM. It needs no openssl. */
export class TestCa {
  readonly #issuer: Required<Issuer>;

  constructor(name = "Test Authority", days = 365) {
    this.#issuer = make({ name, use: "authority", hosts: [], ...validDays(-365, days) });
  }

  /** The CA's certificate, as a trust store. */
  get pem(): string {
    return this.#issuer.certificate.toString();
  }

  /** A key store. By default it is valid now, for both ends of a connection on this machine. */
  issue(name: string, content: Partial<CertificateContent> = {}): string {
    const defaults = {
      name,
      use: "server",
      hosts: ["localhost", "127.0.0.1"],
      ...validDays(-1, 60),
    } as const;
    const { key, certificate } = make({ ...defaults, ...content }, this.#issuer);
    return `${key.export({ type: "pkcs8", format: "pem" })}${certificate}`;
  }

  /** A list that revokes the certificates of these key stores. */
  revocationList(keyStores: readonly string[], validity = validDays(-1, 60)): string {
    const serialNumbers = keyStores.map((pem) => new X509Certificate(pem).serialNumber);
    return newRevocationList({ serialNumbers, ...validity }, this.#issuer);
  }
}

function make(
  content: Omit<CertificateContent, "publicKey">,
  issuer?: Issuer,
): { key: KeyObject; certificate: X509Certificate } {
  const { privateKey: key, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return {
    key,
    certificate: new X509Certificate(newCertificate({ ...content, publicKey }, issuer ?? { key })),
  };
}

/** One key store for each way in which a certificate can be invalid, with the expected error text. */
export function badKeyStores(ca: TestCa) {
  return {
    expired: { pem: ca.issue("old", validDays(-3, -1)), message: "has expired" },
    "clock off": { pem: ca.issue("early", validDays(1, 3)), message: "is not valid yet" },
    "unknown authority": { pem: new TestCa("Other").issue("stranger"), message: "unknown CA" },
    "wrong host": {
      pem: ca.issue("elsewhere", { hosts: ["192.0.2.1"] }),
      message: "issued for another host",
    },
    revoked: { pem: ca.issue("stolen"), message: "has been revoked" },
  };
}
