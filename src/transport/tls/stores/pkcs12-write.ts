import { createCipheriv, createHash, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";
import {
  bmpString,
  integer,
  NULL,
  octetString,
  oidValue,
  sequence,
  setOf,
  tagged,
  taggedBytes,
} from "./asn1-write.ts";
import { pkcs12Key } from "./password-encryption.ts";
import { BAGS, DATA, ENCRYPTED_DATA, JAVA_TRUSTED, X509_CERTIFICATE } from "./pkcs12.ts";
import type { NewEntry } from "./store-entries.ts";

/** The same as keytool 17 uses. */
const ITERATIONS = 10_000;
const SALT_BYTES = 20;
const SHA256 = "2.16.840.1.101.3.4.2.1";
const ANY_USE = "2.5.29.37.0";

/** A store with the ciphers of today (AES-256, SHA-256), which Java reads since 8u301, and openssl since 1.0. */
export function writePkcs12(
  entries: readonly NewEntry[],
  password: string,
  iterations: number = ITERATIONS,
): Buffer {
  const keys: Buffer[] = [];
  const certificates: Buffer[] = [];
  for (const entry of entries) {
    const name = attribute("1.2.840.113549.1.9.20", bmpString(entry.alias));
    if ("certificate" in entry) {
      certificates.push(certificateBag(entry.certificate, name, attribute(JAVA_TRUSTED, oidValue(ANY_USE))));
      continue;
    }
    // This attribute links the key to its certificate.
    const id = attribute(
      "1.2.840.113549.1.9.21",
      octetString(createHash("sha256").update(entry.chain[0]!).digest()),
    );
    const key = sequence(...encrypted(entry.key, password, iterations, octetString));
    keys.push(sequence(oidValue(`${BAGS}2`), tagged(0, key), setOf(name, id)));
    const [own, ...issuers] = entry.chain;
    certificates.push(certificateBag(own!, name, id), ...issuers.map((issuer) => certificateBag(issuer)));
  }
  const safe = encrypted(sequence(...certificates), password, iterations, (bytes) => taggedBytes(0, bytes));
  const parts = [
    sequence(oidValue(ENCRYPTED_DATA), tagged(0, sequence(integer(0), sequence(oidValue(DATA), ...safe)))),
  ];
  if (keys.length > 0) parts.unshift(dataOf(sequence(...keys)));
  const contents = sequence(...parts);
  return sequence(integer(3), dataOf(contents), sealOf(contents, password, iterations));
}

function dataOf(bytes: Buffer): Buffer {
  return sequence(oidValue(DATA), tagged(0, octetString(bytes)));
}

function attribute(oid: string, value: Buffer): Buffer {
  return sequence(oidValue(oid), setOf(value));
}

function certificateBag(certificate: Buffer, ...attributes: Buffer[]): Buffer {
  const content = sequence(oidValue(X509_CERTIFICATE), tagged(0, octetString(certificate)));
  const bag = [oidValue(`${BAGS}3`), tagged(0, content)];
  return sequence(...bag, ...(attributes.length === 0 ? [] : [setOf(...attributes)]));
}

/** Returns the algorithm identifier and the encrypted data. */
function encrypted(
  data: Buffer,
  password: string,
  iterations: number,
  wrap: (bytes: Buffer) => Buffer,
): [Buffer, Buffer] {
  const salt = randomBytes(SALT_BYTES);
  const iv = randomBytes(16);
  const cipher = createCipheriv("aes-256-cbc", pbkdf2Sync(password, salt, iterations, 32, "sha256"), iv);
  const hash = sequence(oidValue("1.2.840.113549.2.9"), NULL);
  const stretching = sequence(octetString(salt), integer(iterations), integer(32), hash);
  const algorithm = sequence(
    oidValue("1.2.840.113549.1.5.13"),
    sequence(
      sequence(oidValue("1.2.840.113549.1.5.12"), stretching),
      sequence(oidValue("2.16.840.1.101.3.4.1.42"), octetString(iv)),
    ),
  );
  return [algorithm, wrap(Buffer.concat([cipher.update(data), cipher.final()]))];
}

function sealOf(contents: Buffer, password: string, iterations: number): Buffer {
  const salt = randomBytes(SALT_BYTES);
  const key = pkcs12Key({ hash: "sha256", password, salt, iterations, purpose: 3, bytes: 32 });
  const seal = createHmac("sha256", key).update(contents).digest();
  const info = sequence(sequence(oidValue(SHA256), NULL), octetString(seal));
  return sequence(info, octetString(salt), integer(iterations));
}
