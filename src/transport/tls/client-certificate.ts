import { Buffer } from "node:buffer";
import type { X509Certificate } from "node:crypto";
import type { AlternativeName, CertificateNames } from "../../base/certificate-names.ts";
import { certificateParts, childrenOf, extensionsIn } from "./certificate-fields.ts";
import { distinguishedName } from "./distinguished-name.ts";
import { type Asn1, derValues, oidText, present } from "./stores/asn1.ts";

const ALTERNATIVE_NAMES = "2.5.29.17";

/** Reads the subject and the alternative names of a certificate. @throws MalformedCertificateError */
export function certificateNames(certificate: Pick<X509Certificate, "raw">): CertificateNames {
  const { subject, extensions } = certificateParts(certificate);
  const [names] = extensionsIn(extensions, ALTERNATIVE_NAMES);
  return {
    subject: distinguishedName(present(subject)),
    alternativeNames: names === undefined ? [] : childrenOf(names.value).flatMap(alternativeName),
  };
}

/** The name of a certificate's CA, in the form of a subject. @throws MalformedCertificateError */
export function issuerName(certificate: Pick<X509Certificate, "raw">): string {
  return distinguishedName(present(certificateParts(certificate).issuer));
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
