import { sign, type X509Certificate } from "node:crypto";
import { childrenOf } from "../../transport/tls/certificate-fields.ts";
import { revocationListPem } from "../../transport/tls/revocation.ts";
import { RevocationList } from "../../transport/tls/revocation-status.ts";
import {
  bytesOf,
  derValues,
  isSequence,
  partsOf,
  present,
  readAsn1,
} from "../../transport/tls/stores/asn1.ts";
import {
  bitString,
  integer,
  sequence,
  tagged,
  taggedBytes,
  time,
} from "../../transport/tls/stores/asn1-write.ts";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import { ECDSA_SHA256, extension, type Issuer, keyId } from "./new-certificate.ts";

/** The fields of a revocation list that we issue (RFC 5280). */
export interface RevocationContent {
  /** Hexadecimal. */
  readonly serialNumbers: readonly string[];
  readonly validFromMs: number;
  readonly validToMs: number;
}

const SUBJECT_AT = 5;
/** Positions among a list's fields that are sequences, which are the same in both versions of the format. */
const ISSUER_AT = 1;
const ENTRIES_AT = 2;
const AUTHORITY_KEY_ID = 35;
const LIST_NUMBER = 20;

/** Creates a signed revocation list, as PEM. */
export function newRevocationList(
  content: RevocationContent,
  { key, certificate }: Required<Issuer>,
): string {
  const { serialNumbers, validFromMs, validToMs } = content;
  const entries = serialNumbers.map((serialNumber) =>
    sequence(integer(Buffer.from(serialNumber, "hex")), time(validFromMs)),
  );
  const keyName = extension(AUTHORITY_KEY_ID, sequence(taggedBytes(0, keyId(certificate.publicKey))));
  const signed = sequence(
    integer(1),
    ECDSA_SHA256,
    partsOf(partsOf(readAsn1(certificate.raw))[0])[SUBJECT_AT]!.bytes,
    time(validFromMs),
    time(validToMs),
    ...(entries.length === 0 ? [] : [sequence(...entries)]),
    tagged(0, sequence(keyName, extension(LIST_NUMBER, integer(validFromMs)))),
  );
  return revocationListPem(sequence(signed, ECDSA_SHA256, bitString(sign("sha256", signed, key))));
}

/**
 * Encodes again what the signature does not cover, because OpenSSL rejects some damage that we can read.
 * @param list one whose signature has been verified
 */
function repairedList(list: string): string {
  const [signed, , signature] = childrenOf(derValues(derOf(list))[0]);
  const algorithm = present(childrenOf(signed).find(isSequence));
  const bits = bitString(present(signature).content.subarray(1));
  return revocationListPem(sequence(present(signed).bytes, algorithm.bytes, bits));
}

/** The lists of a CA in a file, without any whose signed part is damaged. */
export function listsOf(ca: X509Certificate, text = ""): string[] {
  return pemBlocks(text, "X509 CRL").flatMap((pem) => {
    try {
      return new RevocationList(pem).isSignedBy(ca) ? repairedList(pem) : [];
    } catch {
      return [];
    }
  });
}

/** Until when a list is valid, or 0 if it is not valid now. A server with such a list rejects every certificate. */
export function usableToMs(list: string, nowMs: number): number {
  const { fromMs, toMs } = new RevocationList(list);
  return fromMs <= nowMs && nowMs <= toMs ? toMs : 0;
}

export function revokesAll(list: string, serialNumbers: readonly string[]): boolean {
  const revoked = new Set(revokedSerialNumbers(list));
  return serialNumbers.every((each) => revoked.has(each));
}

function derOf(list: string): Buffer {
  return Buffer.from(list.replace(/-----[A-Z\d ]+-----/g, ""), "base64");
}

/** The serial numbers in a file, as `X509Certificate` writes them. Of several CAs' lists, the first CA's count. */
export function revokedSerialNumbers(text: string): string[] {
  const lists = pemBlocks(text, "X509 CRL").map((list) =>
    partsOf(partsOf(readAsn1(derOf(list)))[0]).filter(isSequence),
  );
  if (text.match(/ X509 CRL-----/g)?.length !== 2 * lists.length) throw new Error("a list is incomplete");
  const issuer = bytesOf(lists[0]?.[ISSUER_AT]);
  const entries = lists
    .filter((fields) => bytesOf(fields[ISSUER_AT]).equals(issuer))
    .flatMap(({ [ENTRIES_AT]: field }) => (field === undefined ? [] : partsOf(field)));
  return [...new Set(entries.map((entry) => bytesOf(partsOf(entry)[0]).toString("hex").toUpperCase()))];
}
