import { createHash, type KeyObject, randomBytes, sign, type X509Certificate } from "node:crypto";
import { parseIpAddress } from "../../core/auth/ip-address.ts";
import { bytesOf, partsOf, readAsn1 } from "../../transport/tls/stores/asn1.ts";
import {
  bitString,
  integer,
  octetString,
  oidValue,
  sequence,
  setOf,
  TRUE,
  tagged,
  taggedBytes,
  time,
  utf8String,
} from "../../transport/tls/stores/asn1-write.ts";

/** The fields of an X.509 certificate that we issue (RFC 5280). */
export interface CertificateContent {
  /** The `CN` of its subject, which has nothing else. */
  readonly name: string;
  readonly publicKey: KeyObject;
  readonly use: "authority" | "server" | "client";
  /** Names and addresses of a server. */
  readonly hosts: readonly string[];
  readonly validFromMs: number;
  readonly validToMs: number;
}

/** The signer of a certificate. */
export interface Issuer {
  /** An EC key. */
  readonly key: KeyObject;
  /** Undefined for a self-signed certificate. */
  readonly certificate?: X509Certificate;
}

/** The signature algorithm of our certificates and revocation lists. */
export const ECDSA_SHA256 = sequence(oidValue("1.2.840.10045.4.3.2"));
const EXTENSION = "2.5.29.";
export const SERVER_USE = "1.3.6.1.5.5.7.3.1";
const CLIENT_USE = "1.3.6.1.5.5.7.3.2";

/** Creates a certificate, as DER. */
export function newCertificate(content: CertificateContent, issuer: Issuer): Buffer {
  const subject = sequence(setOf(sequence(oidValue("2.5.4.3"), utf8String(content.name))));
  const issuerParts = issuer.certificate && partsOf(partsOf(readAsn1(issuer.certificate.raw))[0]);
  const signed = sequence(
    tagged(0, integer(2)),
    integer(newSerialNumber()),
    ECDSA_SHA256,
    issuerParts?.[5]?.bytes ?? subject,
    sequence(time(content.validFromMs), time(content.validToMs)),
    subject,
    spkiOf(content.publicKey),
    tagged(3, sequence(...extensionsOf(content, issuer))),
  );
  return sequence(signed, ECDSA_SHA256, bitString(sign("sha256", signed, issuer.key)));
}

/** A random, positive serial number of fixed length. */
export function newSerialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x3f) | 0x40;
  return bytes;
}

function extensionsOf({ use, hosts, publicKey }: CertificateContent, { certificate }: Issuer): Buffer[] {
  const issuerKey = certificate?.publicKey ?? publicKey;
  const common = [
    extension(14, octetString(keyId(publicKey))),
    extension(35, sequence(taggedBytes(0, keyId(issuerKey)))),
  ];
  if (use === "authority") {
    // The path length 0 forbids intermediate CAs. The key usage bits are keyCertSign and cRLSign.
    const isCa = sequence(TRUE, integer(0));
    return [extension(19, isCa, TRUE), extension(15, bitString(Buffer.from([0b110]), 1), TRUE), ...common];
  }
  // A server is a client of the other servers, too.
  const uses = use === "server" ? [SERVER_USE, CLIENT_USE] : [CLIENT_USE];
  return [
    extension(15, bitString(Buffer.from([0x80]), 7), TRUE),
    extension(37, sequence(...uses.map(oidValue))),
    ...(hosts.length === 0 ? [] : [extension(17, sequence(...hosts.map(alternativeName)))]),
    ...common,
  ];
}

/** The extension with the object identifier `2.5.29.number`. */
export function extension(number: number, value: Buffer, ...critical: Buffer[]): Buffer {
  return sequence(oidValue(EXTENSION + number), ...critical, octetString(value));
}

function alternativeName(host: string): Buffer {
  const address = parseIpAddress(host);
  return address === undefined ? taggedBytes(2, Buffer.from(host)) : taggedBytes(7, address);
}

function spkiOf(publicKey: KeyObject): Buffer {
  return publicKey.export({ type: "spki", format: "der" });
}

/** SHA-1 names the key here and protects nothing. */
export function keyId(publicKey: KeyObject): Buffer {
  const [, bits] = partsOf(readAsn1(spkiOf(publicKey)));
  return createHash("sha1").update(bytesOf(bits).subarray(1)).digest();
}
