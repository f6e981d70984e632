import { Buffer } from "node:buffer";
import type { X509Certificate } from "node:crypto";
import type { AlternativeName, CertificateNames } from "../../base/certificate-names.ts";
import { distinguishedName } from "./distinguished-name.ts";
import { type Asn1, derValues, oidText, present, Tag } from "./stores/asn1.ts";

const ALTERNATIVE_NAMES = "2.5.29.17";

/** Fields of a TBSCertificate; the first one, the version, may be missing. */
const VERSION_TAG = 0xa0;
const EXTENSIONS_TAG = 0xa3;
const SUBJECT_AT = 5;

/** Reads the subject and the alternative names of a certificate. @throws MalformedCertificateError */
export function certificateNames(certificate: Pick<X509Certificate, "raw">): CertificateNames {
  const [whole] = derValues(certificate.raw) as [Asn1];
  const [signed] = derValues(whole.content) as [Asn1];
  const fields = derValues(signed.content);
  const shift = fields[0]?.tag === VERSION_TAG ? 0 : -1;
  const subject = fields[SUBJECT_AT + shift]!;
  const extensions = fields.find(({ tag }) => tag === EXTENSIONS_TAG);
  return {
    subject: distinguishedName(subject),
    alternativeNames: extensions === undefined ? [] : alternativeNames(extensions),
  };
}

function alternativeNames(extensions: Asn1): AlternativeName[] {
  const [list] = derValues(extensions.content) as [Asn1];
  for (const extension of derValues(list.content)) {
    const [type, ...rest] = derValues(extension.content) as [Asn1, ...Asn1[]];
    if (oidText(type.content) !== ALTERNATIVE_NAMES) continue;
    const wrapped = present(rest.find(({ tag }) => tag === Tag.octetString));
    const names = present(derValues(wrapped.content)[0]);
    return derValues(names.content).flatMap(alternativeName);
  }
  return [];
}

/** Names that are not text (otherName, X.400, EDI) are left out. */
function alternativeName({ tag, content }: Asn1): AlternativeName[] {
  const kind = tag & 0x1f;
  switch (kind) {
    case 1:
    case 2:
    case 6:
      return [{ kind, text: Buffer.from(content).toString("latin1") }];
    case 4:
      return [{ kind, text: distinguishedName(present(derValues(content)[0])) }];
    case 7:
      return [{ kind, text: addressText(content) }];
    case 8:
      return [{ kind, text: oidText(content) }];
    default:
      return [];
  }
}

/** As Java writes addresses: IPv6 in eight groups without leading zeros. */
function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups: string[] = [];
  for (let at = 0; at < bytes.length; at += 2) groups.push(((bytes[at]! << 8) | bytes[at + 1]!).toString(16));
  return groups.join(":");
}
