import { createHash } from "node:crypto";
import type { Trust } from "./chain-validation.ts";

/**
 * Checksums by which members can compare whom they admit. They ignore the order and the format of the files, and the
 * dates and signatures of revocation lists, because none of these changes which certificates are trusted or revoked.
 */
export interface TrustChecksums {
  readonly authorities: string;
  readonly revocations: string;
}

/** A list can have many entries, and the checksums are read whenever a monitor polls. */
const CACHE = new WeakMap<Trust, TrustChecksums>();

/** @param trust undefined if the public CAs are trusted */
export function trustChecksums(trust: Trust | undefined): TrustChecksums {
  if (trust === undefined) return { authorities: "public", revocations: "none" };
  if (!CACHE.has(trust))
    CACHE.set(trust, {
      authorities: checksumOf(trust.anchors.map(({ fingerprint256 }) => fingerprint256)),
      revocations: checksumOf(trust.revocationLists.flatMap((list) => list.entries)),
    });
  return CACHE.get(trust)!;
}

function checksumOf(items: readonly string[]): string {
  if (items.length === 0) return "none";
  return createHash("sha256")
    .update([...new Set(items)].sort().join())
    .digest("hex")
    .slice(0, 12);
}
