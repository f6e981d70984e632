import { verify, type X509Certificate } from "node:crypto";
import { certificateFields, childrenOf, extensionsIn, signatureHashOf } from "./certificate-fields.ts";
import { isKeyEntry, keyEntryOf, keyIdOf } from "./key-entry.ts";
import { type Asn1, derValues, present, Tag } from "./stores/asn1.ts";

const UTC_TIME_TAG = 0x17;
const GENERALIZED_TIME_TAG = 0x18;
const EXTENSIONS_TAG = 0xa0;
/** The issuing distribution point and the delta indicator: such a list covers only some certificates. */
const PARTIAL_LIST = ["2.5.29.28", "2.5.29.27"];

/** A revocation list (RFC 5280, section 5), for the chains that `chain-validation.ts` checks. */
export class RevocationList {
  readonly fromMs: number;
  readonly toMs: number;
  /** Whether a certificate that is not listed is known to be good. */
  readonly isComplete: boolean;
  readonly #parts: readonly Asn1[];
  readonly #issuer: Buffer;
  readonly #serialNumbers: ReadonlySet<string>;
  readonly #hasKeys: boolean;

  /** @param pem a list that OpenSSL has parsed */
  constructor(pem: string) {
    this.#parts = childrenOf(derValues(Buffer.from(pem.replace(/-----[^-]+-----/g, ""), "base64"))[0]);
    const fields = childrenOf(this.#parts[0]);
    const [, issuer, from, ...optional] = fields.slice(fields[0]?.tag === Tag.integer ? 1 : 0);
    const to = optional.find(({ tag }) => tag === UTC_TIME_TAG || tag === GENERALIZED_TIME_TAG);
    const revoked = optional.find(({ tag }) => tag === Tag.sequence);
    const wrapped = optional.find(({ tag }) => tag === EXTENSIONS_TAG);
    const entries = revoked === undefined ? [] : childrenOf(revoked).map(childrenOf);
    const extensionLists = [wrapped && childrenOf(wrapped)[0], ...entries.map((entry) => entry[2])];
    this.fromMs = timeOf(present(from));
    this.toMs = to === undefined ? Number.POSITIVE_INFINITY : timeOf(to);
    this.isComplete = extensionLists
      .flatMap((list) => extensionsIn(list))
      .every(({ oid, isCritical }) => !isCritical && !PARTIAL_LIST.includes(oid));
    this.#issuer = Buffer.from(present(issuer).bytes);
    this.#serialNumbers = new Set(entries.map(([serialNumber]) => present(serialNumber).content.toHex()));
    this.#hasKeys = [...this.#serialNumbers].some(isKeyEntry);
  }

  /** Each revoked serial number, with the name of its issuer. */
  get entries(): string[] {
    const issuer = this.#issuer.toHex();
    return [...this.#serialNumbers].map((serialNumber) => `${issuer} ${serialNumber}`);
  }

  /** Whether the list has the name of the certificate's issuer. */
  covers(certificate: X509Certificate): boolean {
    return this.#issuer.equals(certificateFields(certificate).issuer);
  }

  lists(certificate: X509Certificate): boolean {
    return (
      this.#serialNumbers.has(certificateFields(certificate).serialNumber.toHex()) ||
      this.listsKeyOf(certificate)
    );
  }

  listsKeyOf(certificate: Pick<X509Certificate, "raw">): boolean {
    return this.#hasKeys && this.hasSerialNumber(keyEntryOf(keyIdOf(certificate)));
  }

  /** @param hex as Node.js writes it, without the zero byte that keeps the number positive */
  hasSerialNumber(hex: string): boolean {
    return [hex, `00${hex}`].some((each) => this.#serialNumbers.has(each.toLowerCase()));
  }

  isSignedBy(issuer: X509Certificate): boolean {
    const [signed, algorithm, signature] = this.#parts;
    const hash = signatureHashOf(algorithm);
    if (hash === undefined) return false;
    try {
      const bits = present(signature).content.subarray(1);
      return verify(hash === "intrinsic" ? null : hash, present(signed).bytes, issuer.publicKey, bits);
    } catch {
      // The key is of another type than the signature, or of an unknown one.
      return false;
    }
  }
}

/** OpenSSL's code for why `lists` do not clear a certificate of `issuer`, or undefined if they do. */
export function revocationCode(
  certificate: X509Certificate,
  issuer: X509Certificate | undefined,
  lists: readonly RevocationList[],
  nowMs: number,
): string | undefined {
  const signed = lists.filter((list) => list.covers(certificate) && issuer && list.isSignedBy(issuer));
  if (signed.some((list) => list.lists(certificate))) return "CERT_REVOKED";
  const complete = signed.filter((list) => list.isComplete);
  if (complete.length === 0) return "UNABLE_TO_GET_CRL";
  if (complete.some(({ fromMs, toMs }) => fromMs <= nowMs && nowMs <= toMs)) return undefined;
  return complete.some(({ toMs }) => toMs < nowMs) ? "CRL_HAS_EXPIRED" : "CRL_NOT_YET_VALID";
}

function timeOf({ tag, content }: Asn1): number {
  const text = Buffer.from(content).toString("latin1");
  const century = tag === UTC_TIME_TAG ? (text < "50" ? "20" : "19") : "";
  return Date.parse((century + text).replace(/^(.{4})(..)(..)(..)(..)(..)Z$/, "$1-$2-$3T$4:$5:$6Z"));
}
