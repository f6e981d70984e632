import type { Zxid } from "../../protocol/zxid.ts";
import type { DigestVerdict } from "../snapshot/snapshot-port.ts";

/** The start of an epoch before which txns seem to be missing. */
export interface EpochGap {
  /** The log file with the first txn of the epoch. */
  readonly path: string;
  /** The last txn that was found before it. */
  readonly after: Zxid;
}

/**
 * Finds txns that are missing between two epochs, as they are if a log file was deleted or cut between two records. The
 * first txn of an epoch can follow any other, so only the tree digest reveals it: from there on it never matches.
 */
export class EpochGapFinder {
  readonly #checkDigest: () => DigestVerdict;
  #suspect: EpochGap | undefined;
  #hasDiffered = false;

  /** @param checkDigest compares the tree with the digest of the txn that was replayed last */
  constructor(checkDigest: () => DigestVerdict) {
    this.#checkDigest = checkDigest;
  }

  /** The gap, if the txns so far show one. */
  get gap(): EpochGap | undefined {
    return this.#hasDiffered ? this.#suspect : undefined;
  }

  /** Call it before the first txn of an epoch is replayed. */
  epochBegins(place: EpochGap): void {
    if (this.#checkDigest() !== "differs") this.#suspect ??= place;
  }

  /** Call it after each txn. The first txn of an epoch is not enough, because a failed request has no digest. */
  replayed(): void {
    if (this.#suspect === undefined) return;
    const verdict = this.#checkDigest();
    if (verdict !== "unknown") this.#hasDiffered = verdict === "differs";
    if (verdict === "agrees") this.#suspect = undefined;
  }
}
