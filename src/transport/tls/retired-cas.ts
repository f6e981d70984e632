import type { X509Certificate } from "node:crypto";
import { reachesAnchor, type Trust } from "./chain-validation.ts";
import type { TlsMaterial } from "./tls-material.ts";

/**
 * The CAs that a reload has removed on purpose. A wrong file must not stop a serving ensemble, so there are none if the
 * new store is cut off or has no earlier CA. Between members, the CA of this server's own key is still needed too.
 */
export function retiredCas(
  before: Trust,
  { trust, chain, isCutOff }: TlsMaterial,
  isClientPort: boolean,
): X509Certificate[] {
  if (trust === undefined || isCutOff) return [];
  const kept = new Set(trust.anchors.map(({ fingerprint256 }) => fingerprint256));
  const removed = before.anchors.filter(({ fingerprint256 }) => !kept.has(fingerprint256));
  if (removed.length === before.anchors.length) return [];
  return removed.filter((ca) => isClientPort || !reachesAnchor(chain, [ca]));
}
