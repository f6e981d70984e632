/*
 * A renewal keeps its key but has a new serial number, which an earlier revocation list cannot know. Our lists therefore
 * also have an entry for each revoked key. It has the form of a serial number, so that other programs accept the list.
 */

import { createHash, type X509Certificate } from "node:crypto";
import { certificateParts } from "./certificate-fields.ts";
import { present } from "./stores/asn1.ts";

/** The SHA-256 hash of a certificate's SubjectPublicKeyInfo, in hexadecimal. */
export function keyIdOf(certificate: Pick<X509Certificate, "raw">): string {
  return createHash("sha256")
    .update(present(certificateParts(certificate).publicKey).bytes)
    .digest("hex");
}

/** It has the 20 bytes that RFC 5280 allows. The first is fixed, which keeps the number positive. */
export function keyEntryOf(keyId: string): string {
  return `4B${keyId.slice(0, 38).toUpperCase()}`;
}

export function isKeyEntry(serialNumber: string): boolean {
  return /^4B[\dA-F]{38}$/i.test(serialNumber);
}
