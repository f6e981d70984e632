import type { X509Certificate } from "node:crypto";
import { certificateMatchesHost } from "../../../base/certificate-hosts.ts";
import type { Check } from "../../../monitor/health/check.ts";
import { condition } from "../../../monitor/health/conditions.ts";
import { warningTimeMs } from "../../../monitor/health/resource-checks.ts";
import { hasSignatureOf, haveSameKey } from "../../../transport/tls/certificate-fields.ts";
import {
  isKeyTooSmall,
  keyWeakness,
  signatureWeakness,
} from "../../../transport/tls/certificate-strength.ts";
import { ANY_USAGE, unsupportedExtension } from "../../../transport/tls/chain-validation.ts";
import { certificateNames } from "../../../transport/tls/client-certificate.ts";
import type { CertificateFacts } from "./read-certificates.ts";

const USAGES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" };

/** The checks of one key store. */
export const CERTIFICATE_CHECKS: readonly Check<CertificateFacts>[] = [
  {
    ...condition("certificate-expired"),
    find: (facts) => belowAnchor(facts).map((each) => endOf(each) < facts.nowMs && endText(each)),
  },
  {
    ...condition("certificate-expiring"),
    find: ({ chain, nowMs }) =>
      chain.map((each) => endOf(each) >= nowMs && isOverdue(each, nowMs) && endText(each)),
  },
  {
    id: "certificate-not-yet-valid",
    level: "error",
    when: "The validity of a certificate starts in the future.",
    meaning: "Peers refuse it until then, or the clock of this machine is wrong.",
    fix: "Check the clocks of this machine and of the one that issued the certificate.",
    find: ({ chain, nowMs }) =>
      chain.map(
        (each) =>
          Date.parse(each.validFrom) > nowMs &&
          `${certificateNames(each).subject} is valid from ${each.validFrom}.`,
      ),
  },
  {
    ...condition("authority-expiring"),
    find: (facts) => {
      const issuers = trustedIssuers(facts);
      return issuers.every((each) => isOverdue(each, facts.nowMs)) && issuers.map(endText);
    },
  },
  {
    id: "certificate-untrusted",
    level: "warning",
    when: "The quorum trust store does not trust the server's own quorum certificate.",
    meaning: "Members with the same trust store refuse this server.",
    fix: "Add the CA to the trust stores, or the missing intermediate certificate to the key store.",
    find: (facts) =>
      facts.isForQuorum &&
      facts.trustedCas.length > 0 &&
      trustedIssuers(facts).length === 0 &&
      "No CA in the trust store has signed it.",
  },
  {
    id: "certificate-wrong-host",
    level: "warning",
    when: "The quorum certificate does not name the host of the server's own line.",
    meaning: "Members that verify this host name refuse the server.",
    fix: "Issue a certificate that has the host as a subject alternative name.",
    find: ({ chain, hosts }) =>
      hosts.map(
        (host) =>
          !certificateMatchesHost(certificateNames(chain[0]!), host) && `It is not issued for ${host}.`,
      ),
  },
  {
    id: "certificate-wrong-usage",
    level: "error",
    when: "The extended key usage lacks serverAuth, or for the quorum also clientAuth.",
    meaning: "Peers refuse the certificate in that role. A member both accepts and opens connections.",
    fix: "Issue a certificate with both usages, as menagerie certs server does.",
    find: (facts) => {
      const allowed = belowAnchor(facts)[0]?.keyUsage ?? [ANY_USAGE];
      return Object.entries(USAGES)
        .filter(([usage]) => usage === (facts.isForQuorum ? (facts.usage ?? usage) : "serverAuth"))
        .map(
          ([usage, oid]) =>
            !allowed.includes(oid) && !allowed.includes(ANY_USAGE) && `It does not allow ${usage}.`,
        );
    },
  },
  {
    id: "certificate-weak",
    level: "error",
    when: "A certificate in a key store is signed with SHA-1 or MD5, or its key is too small.",
    meaning: "The server does not start with it, or peers reject it. Apache may accept it.",
    fix: "Issue a new certificate. Until then, allowWeakCertificates=true accepts what Java accepts.",
    find: weakCertificates,
  },
  {
    id: "authority-constrained",
    level: "error",
    when: "A trusted CA with constraints has expired, or is used with allowWeakCertificates.",
    meaning: "Its certificates are rejected, although Java accepts them.",
    fix: "Renew the CA, or replace the weak certificates and remove the option.",
    find: constrainedCas,
  },
];

function endOf(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}

function endText(certificate: X509Certificate): string {
  return `The validity of ${certificateNames(certificate).subject} ends on ${certificate.validTo}.`;
}

/** The part of the chain whose dates and usage count: everything before the first certificate in the trust store. */
function belowAnchor({ chain, trustedCas }: CertificateFacts): readonly X509Certificate[] {
  const at = chain.findIndex((each) => trustedCas.some(({ raw }) => raw.equals(each.raw)));
  return at < 0 ? chain : chain.slice(0, at);
}

function trustedIssuers({ chain, trustedCas }: CertificateFacts): X509Certificate[] {
  return trustedCas.filter((ca) => chain.some((each) => each.raw.equals(ca.raw) || hasSignatureOf(ca, each)));
}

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
      chain.some((own) => hasSignatureOf(each, own)) && each.ca ? unsupportedExtension(each) : undefined;
    if (extension === undefined) return [];
    const start = `${certificateNames(each).subject} has ${extension}`;
    if (allowsWeakCertificates) return [`${start}, and allowWeakCertificates is set.`];
    const isUsable = (other: X509Certificate) =>
      haveSameKey(other, each) && Date.parse(other.validTo) >= nowMs;
    return trustedCas.some(isUsable) ? [] : [`${start}, and expired on ${each.validTo}.`];
  });
}

function isOverdue(certificate: X509Certificate, nowMs: number): boolean {
  return (
    warningTimeMs({
      kind: "certificate",
      startMs: Date.parse(certificate.validFrom),
      endMs: endOf(certificate),
    }) < nowMs
  );
}
