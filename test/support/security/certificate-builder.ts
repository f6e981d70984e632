import { generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { extension } from "../../../src/tools/certs/new-certificate.ts";
import * as der from "../../../src/transport/tls/stores/asn1-write.ts";
import { validDays } from "./test-ca.ts";

/** A certificate with its key. */
export interface Built {
  readonly key: KeyObject;
  readonly certificate: X509Certificate;
  /** The certificate alone: a trust store. */
  readonly pem: string;
  /** A key store: the key, the certificate and its intermediate CAs. */
  readonly store: string;
  readonly name: Buffer;
  readonly intermediates: string;
}

export interface CertificateSpec {
  /** Default: self-signed. */
  readonly issuer?: Built;
  readonly days?: readonly [from: number, to: number];
  readonly extensions?: readonly Buffer[];
  readonly hash?: "sha1" | "sha256" | "md5";
  /** Default: an EC key. */
  readonly rsaBits?: number;
  /** Default: P-256. */
  readonly curve?: string;
  /** A name, or the bytes of an address. */
  readonly host?: string | Buffer;
  /** Changes the encoded fields before they are signed. */
  readonly edit?: (fields: Buffer[]) => Buffer[];
  /** Certifies the key of this certificate again. */
  readonly keyOf?: Built;
  /** Default: 3. Earlier versions have no extensions, so their common name must be the host. */
  readonly version?: 1 | 2 | 3;
}

const ALGORITHMS: Readonly<Record<string, string>> = {
  "ec sha1": "1.2.840.10045.4.1",
  "ec sha256": "1.2.840.10045.4.3.2",
  "rsa md5": "1.2.840.113549.1.1.4",
  "rsa sha1": "1.2.840.113549.1.1.5",
  "rsa sha256": "1.2.840.113549.1.1.11",
};

export const EXPIRED = [-120, -30] as const;

export const EXTENSIONS = {
  ca: extension(19, der.sequence(der.TRUE), der.TRUE),
  lastCa: extension(19, der.sequence(der.TRUE, der.integer(0)), der.TRUE),
  serverAuth: extension(37, der.sequence(der.oidValue("1.3.6.1.5.5.7.3.1"))),
  codeSigning: extension(37, der.sequence(der.oidValue("1.3.6.1.5.5.7.3.3"))),
  anyUsage: extension(37, der.sequence(der.oidValue("2.5.29.37.0"))),
  onlyCrlSign: extension(15, der.bitString(Buffer.from([0x02]), 1), der.TRUE),
  unknownCritical: extension(99, der.NULL, der.TRUE),
  onlyExampleNames: extension(
    30,
    der.sequence(der.tagged(0, der.sequence(der.taggedBytes(2, Buffer.from("example.test"))))),
  ),
};

/** Builds a certificate without key identifiers, including kinds that `menagerie certs` would never issue. */
export function build(commonName: string, spec: CertificateSpec = {}): Built {
  const { issuer, days = [-1, 90], extensions = [], hash = "sha256", rsaBits, host = "localhost" } = spec;
  const { privateKey: key, publicKey } = spec.keyOf
    ? { privateKey: spec.keyOf.key, publicKey: spec.keyOf.certificate.publicKey }
    : rsaBits
      ? generateKeyPairSync("rsa", { modulusLength: rsaBits })
      : generateKeyPairSync("ec", { namedCurve: spec.curve ?? "P-256" });
  const name = der.sequence(der.setOf(der.sequence(der.oidValue("2.5.4.3"), der.utf8String(commonName))));
  const signer = issuer?.key ?? key;
  const oid = der.oidValue(ALGORITHMS[`${signer.asymmetricKeyType} ${hash}`]!);
  const algorithm = signer.asymmetricKeyType === "rsa" ? der.sequence(oid, der.NULL) : der.sequence(oid);
  const { validFromMs, validToMs } = validDays(...days);
  const hosts = extension(
    17,
    der.sequence(der.taggedBytes(typeof host === "string" ? 2 : 7, Buffer.from(host))),
  );
  const { version = 3 } = spec;
  const fields = [
    ...(version > 1 ? [der.tagged(0, der.integer(version - 1))] : []),
    der.integer(Buffer.concat([Buffer.from([1]), randomBytes(8)])),
    algorithm,
    issuer?.name ?? name,
    der.sequence(der.time(validFromMs), der.time(validToMs)),
    name,
    publicKey.export({ type: "spki", format: "der" }),
    ...(version === 3 ? [der.tagged(3, der.sequence(hosts, ...extensions))] : []),
  ];
  const signed = der.sequence(...(spec.edit?.(fields) ?? fields));
  const signature = der.bitString(sign(hash, signed, signer));
  const certificate = new X509Certificate(der.sequence(signed, algorithm, signature));
  const pem = certificate.toString();
  const chain = pem + (issuer?.intermediates ?? "");
  const store = key.export({ type: "pkcs8", format: "pem" }) + chain;
  return { key, certificate, pem, store, name, intermediates: issuer === undefined ? "" : chain };
}

/** Builds a certificate that may issue others. */
export function buildCa(commonName: string, spec: CertificateSpec = {}): Built {
  return build(commonName, {
    ...spec,
    extensions: [EXTENSIONS.ca, ...(spec.extensions ?? [])],
  });
}
