import type { X509Certificate } from "node:crypto";
import { certificateFields } from "./certificate-fields.ts";
import { type Asn1, derValues, oidText } from "./stores/asn1.ts";
import { encoded, time } from "./stores/asn1-write.ts";

/*
 * Recognises the certificates that rustls-webpki, the library of Deno, can parse. Deno treats its parsing errors as
 * success, so these rules may be stricter than the library's, but never more lenient.
 */

const BYTES_MAX = 0xffff;
const UTC_TIME = 0x17;
const BOOLEAN = /^0101(00|ff)$/;
/** An optional flag, and an optional path length below 256. */
const BASIC_CONSTRAINTS = /^(0101(00|ff))?(0201[0-7].|020200[89a-f].)?$/;

/** The extensions that the library knows, each with the tag of its value. */
export const KNOWN_EXTENSIONS: ReadonlyMap<string, RegExp> = new Map([
  ["2.5.29.15", /^03$/],
  ["1.3.6.1.4.1.11129.2.4.2", /^04$/],
  ...[17, 19, 30, 31, 37].map((number) => [`2.5.29.${number}`, /^30$/] as const),
]);

/** Whether the library can read the key, with which it verifies the handshake's signature. */
export function hasStrictStructure(raw: Uint8Array): boolean {
  return passes(() => signedFields(raw));
}

/** Whether it can also read all that it checks before the signatures of a chain. */
export function hasStrictFields(certificate: X509Certificate): boolean {
  return passes(() => {
    const [, , , , validity] = signedFields(certificate.raw);
    demand(parts(validity, /^1[78]1[78]$/).every(isStrictTime));
    for (const { oid, value } of certificateFields(certificate).extensions) {
      if (oid === "2.5.29.19") demand(BASIC_CONSTRAINTS.test(value.content.toHex()));
      if (oid === "2.5.29.37") parts(value, /^(06)+$/);
    }
  });
}

/** Reads a certificate of version 3 without unique identifiers (RFC 5280, 4.1). */
function signedFields(raw: Uint8Array): Asn1[] {
  const [certificate] = parts({ content: raw }, /^30$/);
  const [signed, , signature] = parts(certificate, /^303003$/);
  const fields = parts(signed, /^a002(30){5}(a3)?$/);
  const [version, , , , , , publicKey, extensions] = fields;
  const [, key] = parts(publicKey, /^3003$/);
  demand(raw.length < BYTES_MAX && version!.content.toHex() === "020102");
  // A bit string begins with the number of its unused bits.
  demand(signature!.content[0] === 0 && key!.content[0] === 0);
  for (const extension of extensions ? parts(parts(extensions, /^30$/)[0], /^(30)*$/) : []) {
    const [oid, ...rest] = parts(extension, /^06(01)?04$/);
    demand(rest.length === 1 || BOOLEAN.test(rest[0]!.bytes.toHex()));
    const tag = KNOWN_EXTENSIONS.get(oidText(oid!.content));
    if (tag !== undefined) parts(rest.at(-1), tag);
  }
  return fields;
}

/** The values inside `value`. They must be in DER, and their tags in hexadecimal must match `tags`. */
function parts(value: Pick<Asn1, "content"> | undefined, tags: RegExp): Asn1[] {
  const values = derValues(value!.content);
  demand(tags.test(Uint8Array.from(values, ({ tag }) => tag).toHex()));
  demand(values.every(({ tag, content, bytes }) => encoded(tag, content).equals(bytes)));
  return values;
}

/** An existing time from 1970 on, in UTC and to the second. */
function isStrictTime({ tag, content, bytes }: Asn1): boolean {
  const text = Buffer.from(content).toString("latin1");
  const full = tag === UTC_TIME ? (text < "50" ? "20" : "19") + text : text;
  const ms = Date.parse(full.replace(/^(\d{4})(..)(..)(..)(..)/, "$1-$2-$3T$4:$5:"));
  return /^\d{14}Z$/.test(full) && ms >= 0 && time(ms, tag === UTC_TIME).equals(bytes);
}

function demand(condition: boolean): void {
  if (!condition) throw new Error("the encoding is not strict");
}

function passes(check: () => void): boolean {
  try {
    check();
    return true;
  } catch {
    return false;
  }
}
