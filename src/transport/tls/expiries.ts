import { X509Certificate } from "node:crypto";
import { haveSameKey } from "./certificate-fields.ts";
import { RevocationList } from "./revocation-status.ts";
import { pemBlocks } from "./stores/pem.ts";

/** A larger trust store is a public bundle, in which some unrelated CA is always about to expire. */
const PRIVATE_ANCHORS_MAX = 16;

/** The end of the validity of something that handshakes depend on. */
export interface Expiry {
  readonly kind: "certificate" | "authority" | "revocation_list" | "client_certificate";
  /** The subject of a certificate, or the file of a revocation list. */
  readonly name: string;
  readonly startMs: number;
  readonly endMs: number;
  /** The address of a client. */
  readonly address?: string | undefined;
}

/** The expiries of a chain and its trusted CAs, all in PEM. A CA that has been reissued counts with its later date. */
export function certificateExpiries(chainPem = "", anchorPems: readonly string[] = []): Expiry[] {
  const chain = pemBlocks(chainPem, "CERTIFICATE").map((pem) => new X509Certificate(pem));
  const anchors = anchorPems.map((pem) => new X509Certificate(pem));
  const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);
  const expiry = (kind: Expiry["kind"], certificate: X509Certificate): Expiry => ({
    kind,
    name: (certificate.subject ?? "").split("\n").reverse().join(","),
    startMs: Date.parse(certificate.validFrom),
    endMs: endOf(certificate),
  });
  // Validation ends at the first trusted certificate, so the dates of those above it do not count.
  const anchorAt = chain.findIndex((each) => anchors.some(({ raw }) => raw.equals(each.raw)));
  const authorities = anchors
    .filter(
      (ca) => anchors.length <= PRIVATE_ANCHORS_MAX || chain.some(({ issuer }) => issuer === ca.subject),
    )
    .filter(
      (ca) =>
        !anchors.some(
          (other) => other.subject === ca.subject && endOf(other) > endOf(ca) && haveSameKey(other, ca),
        ),
    );
  return [
    ...(anchorAt < 0 ? chain : chain.slice(0, Math.max(1, anchorAt))).map((each) =>
      expiry("certificate", each),
    ),
    ...authorities.map((each) => expiry("authority", each)),
  ];
}

/** The expiries of the revocation lists of one file. A list without a next update never expires. */
export function listExpiries(file: string, pems: readonly string[]): Expiry[] {
  return pems
    .map((pem) => new RevocationList(pem))
    .map(
      ({ fromMs, toMs }): Expiry => ({ kind: "revocation_list", name: file, startMs: fromMs, endMs: toMs }),
    )
    .filter(({ endMs }) => Number.isFinite(endMs));
}
