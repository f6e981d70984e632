import type { X509Certificate } from "node:crypto";
import {
  isKeyTooSmall,
  keyWeakness,
  signatureWeakness,
} from "../../../transport/tls/certificate-strength.ts";
import { unsupportedExtension } from "../../../transport/tls/chain-validation.ts";
import { certificateNames } from "../../../transport/tls/client-certificate.ts";
import type { CertificateFacts } from "./read-certificates.ts";

type StoreFacts = Pick<CertificateFacts, "chain" | "trustedCas" | "allowsWeakCertificates" | "nowMs">;

/** One sentence for each weakness in the server's own chain that makes this Node.js reject it. */
export function weakCertificates({ chain, allowsWeakCertificates }: StoreFacts): string[] {
  return chain.flatMap((each) =>
    [
      isKeyTooSmall(each) ? keyWeakness(each) : undefined,
      each.subject === each.issuer ? undefined : signatureWeakness(each),
    ].flatMap((weakness) =>
      weakness === undefined || (weakness.isAllowable && allowsWeakCertificates)
        ? []
        : [`${certificateNames(each).subject} ${weakness.text}.`],
    ),
  );
}

/** One sentence for each trusted issuer of that chain that needs Java's rules, but has constraints that only OpenSSL checks. */
export function constrainedCas({ chain, trustedCas, allowsWeakCertificates, nowMs }: StoreFacts): string[] {
  return trustedCas.flatMap((each) => {
    const extension =
      chain.some((own) => own.verify(each.publicKey)) && each.ca ? unsupportedExtension(each) : undefined;
    if (extension === undefined) return [];
    const start = `${certificateNames(each).subject} has ${extension}`;
    if (allowsWeakCertificates) return [`${start}, and allowWeakCertificates is set.`];
    const isUsable = (other: X509Certificate) =>
      other.publicKey.equals(each.publicKey) && Date.parse(other.validTo) >= nowMs;
    return trustedCas.some(isUsable) ? [] : [`${start}, and expired on ${each.validTo}.`];
  });
}
