import { sign } from "node:crypto";
import { childrenOf } from "../../transport/tls/certificate-fields.ts";
import { revocationListPem } from "../../transport/tls/revocation.ts";
import { RevocationList } from "../../transport/tls/revocation-status.ts";
import {
  type Asn1,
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
  /** The list before this one, as PEM. Its entries are kept. */
  readonly previous?: string | undefined;
  /** The serial numbers to add, hexadecimal. */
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
  const { previous, serialNumbers, validFromMs, validToMs } = content;
  const kept = previous === undefined ? [] : entriesOf(previous);
  const added = serialNumbers
    .filter((serialNumber) => !kept.some((entry) => serialNumberOf(entry) === serialNumber))
    .map((serialNumber) => sequence(integer(Buffer.from(serialNumber, "hex")), time(validFromMs)));
  const keyName = extension(AUTHORITY_KEY_ID, sequence(taggedBytes(0, keyId(certificate.publicKey))));
  const signed = sequence(
    integer(1),
    ECDSA_SHA256,
    partsOf(partsOf(readAsn1(certificate.raw))[0])[SUBJECT_AT]!.bytes,
    time(validFromMs),
    time(validToMs),
    ...(kept.length + added.length === 0 ? [] : [sequence(...kept.map(({ bytes }) => bytes), ...added)]),
    tagged(0, sequence(keyName, extension(LIST_NUMBER, integer(validFromMs)))),
  );
  return revocationListPem(sequence(signed, ECDSA_SHA256, bitString(sign("sha256", signed, key))));
}

/**
 * Encodes again what the signature does not cover, because OpenSSL rejects some damage that we can read.
 * @param list one whose signature has been verified
 */
export function repairedList(list: string): string {
  const [signed, , signature] = childrenOf(derValues(derOf(list))[0]);
  const algorithm = present(childrenOf(signed).find(isSequence));
  const bits = bitString(present(signature).content.subarray(1));
  return revocationListPem(sequence(present(signed).bytes, algorithm.bytes, bits));
}

/** The serial numbers in a list of ours, written as `X509Certificate` writes them. */
export function revokedSerialNumbers(list: string): string[] {
  return entriesOf(list).map(serialNumberOf);
}

/** Equal for two lists of one CA that revoke the same certificates and expire together, whenever they were signed. */
export function effectOf(list: string): string {
  return [new RevocationList(list).toMs, ...revokedSerialNumbers(list).sort()].join(" ");
}

function listParts(list: string): readonly Asn1[] {
  return partsOf(readAsn1(derOf(list)));
}

function derOf(list: string): Buffer {
  return Buffer.from(list.replace(/-----[A-Z\d ]+-----/g, ""), "base64");
}

/** A server's copy can have several lists. Those from the CA of the first one count. */
function entriesOf(text: string): Asn1[] {
  const lists = pemBlocks(text, "X509 CRL").map((list) => partsOf(listParts(list)[0]).filter(isSequence));
  if (text.match(/ X509 CRL-----/g)?.length !== 2 * lists.length) throw new Error("a list is incomplete");
  const issuer = bytesOf(lists[0]?.[ISSUER_AT]);
  const entries = lists
    .filter((fields) => bytesOf(fields[ISSUER_AT]).equals(issuer))
    .flatMap(({ [ENTRIES_AT]: field }) => (field === undefined ? [] : partsOf(field)));
  return [...new Map(entries.map((entry) => [serialNumberOf(entry), entry])).values()];
}

function serialNumberOf(entry: Asn1): string {
  return bytesOf(partsOf(entry)[0]).toString("hex").toUpperCase();
}
