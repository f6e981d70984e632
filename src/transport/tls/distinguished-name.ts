import { Buffer } from "node:buffer";
import { type Asn1, derValues, oidText, present, Tag } from "./stores/asn1.ts";

/** The attributes that RFC 2253 has keywords for; Java writes all others as numbers. */
const KEYWORDS: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

const STRINGS: ReadonlySet<number> = new Set([
  Tag.utf8String,
  Tag.printableString,
  Tag.teletexString,
  Tag.ia5String,
  Tag.generalString,
  Tag.universalString,
  Tag.bmpString,
]);

/**
 * Formats an X.500 name exactly as Java's `X500Principal.getName()` does, because ACLs made with Apache ZooKeeper hold
 * that text. The parts are in reverse order.
 */
export function distinguishedName(name: Asn1): string {
  return derValues(name.content)
    .map((part) => derValues(part.content).map(attribute).join("+"))
    .reverse()
    .join(",");
}

function attribute(pair: Asn1): string {
  const parts = derValues(pair.content);
  const type = present(parts[0]);
  const value = present(parts[1]);
  const oid = oidText(type.content);
  const keyword = KEYWORDS[oid];
  if (keyword === undefined || !STRINGS.has(value.tag)) {
    return `${keyword ?? oid}=#${value.bytes.toHex()}`;
  }
  // Java decodes every ASN.1 string type as UTF-8.
  return `${keyword}=${escaped(Buffer.from(value.content).toString("utf8"))}`;
}

function escaped(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, "\\$&")
    .replaceAll("\0", "\\00")
    .replace(/^[ \r]+|[ \r]+$/g, (blanks) => blanks.replace(/./gs, "\\$&"));
}
