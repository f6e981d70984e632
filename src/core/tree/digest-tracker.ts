import type { Int64 } from "../../protocol/int64.ts";
import type { TxnDigest } from "../../protocol/records/txn.ts";
import { epochOf, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { CharsetDigest } from "./charset-digest.ts";
import { CharsetSearch } from "./charset-search.ts";
import { DIGEST_VERSION, DigestSum } from "./digest.ts";
import type { DataTreeOptions, DigestMismatch, ZxidDigest } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

/** The digest is recorded at every 128th zxid, so that servers can be compared at the same points. */
const LOG_INTERVAL = 128;
const LOG_LENGTH_MAX = 1024;
/**
 * The unexplained mismatches of an epoch at which a charset is searched. A search blocks the server, so it cannot run for
 * each. One is not enough either, because the tree may differ only briefly, as after a fuzzy snapshot.
 */
const SEARCHED_MISMATCHES = [1, 2, 32, 1024, 32_768];

/**
 * Maintains the tree digest, records its history and verifies it (quorum-protocol 7). A loaded snapshot is fuzzy until
 * replay reaches the zxid in its digest section. Until then the tree may contain effects of later txns, so digests are
 * neither compared nor recorded.
 */
export class DigestTracker {
  readonly isEnabled: boolean;
  readonly sum: DigestSum = new DigestSum();
  /** Present while the expected digests come from an Apache server with another charset. */
  inCharset: CharsetDigest | undefined;
  readonly #options: DataTreeOptions;
  readonly #store: ZnodeStore | undefined;
  /** The mismatches of one epoch since a charset was last found. */
  #unexplained = { epoch: -1, count: 0 };
  readonly #log: ZxidDigest[] = [];
  #logStart = 0;
  #snapshotDigest: ZxidDigest | undefined;
  #isFuzzy = false;
  #lastZxid: Zxid = ZXID_ZERO;
  #mismatches = 0;

  constructor(options: DataTreeOptions, store?: ZnodeStore) {
    this.#store = store;
    this.isEnabled = options.hasDigest;
    this.#options = options;
  }

  /** The number of mismatches so far, for the `digest_mismatches_count` metric. */
  get mismatches(): number {
    return this.#mismatches;
  }

  /** The zxid that replay must reach before the loaded snapshot stops being fuzzy, or undefined if there is none. */
  get fuzzyUntil(): Zxid | undefined {
    return this.#snapshotDigest?.zxid;
  }

  /** The last digests at zxids divisible by 128, oldest first, at most 1024. */
  log(): readonly ZxidDigest[] {
    return [...this.#log.slice(this.#logStart), ...this.#log.slice(0, this.#logStart)];
  }

  /** Returns the digest to store in a snapshot. Its zxid and value are 0 if nothing was recorded since loading. */
  last(): ZxidDigest {
    const digest = this.#lastZxid === ZXID_ZERO ? new DigestSum() : this.sum;
    return { zxid: this.#lastZxid, version: DIGEST_VERSION, treeDigest: digest.toInt64() };
  }

  /** Suspends digest checks until {@link endFuzziness}, because the tree may contain effects of later txns. */
  beginFuzziness(): void {
    this.#isFuzzy = true;
  }

  /** Resumes digest checks. The tree must now reflect exactly the txns up to `zxid`. */
  endFuzziness(zxid: Zxid): void {
    this.#isFuzzy = false;
    this.applied(zxid);
  }

  /** A snapshot named `snapshotZxid` was loaded; `digest` is its digest section, if it has one. */
  snapshotLoaded(snapshotZxid: Zxid, digest: ZxidDigest | undefined): void {
    if (!this.isEnabled || digest === undefined) return;
    // The digest can be older than the snapshot if a new leader had moved its zxid to the start of an epoch. Such a
    // snapshot is not fuzzy (storage-formats 3.4).
    if (digest.zxid <= ZXID_ZERO || digest.zxid < snapshotZxid || digest.version !== DIGEST_VERSION) return;
    this.#snapshotDigest = digest;
    if (digest.zxid === snapshotZxid) this.applied(snapshotZxid);
  }

  /** Called after txn `zxid` has been fully applied. */
  applied(zxid: Zxid): void {
    if (!this.isEnabled || this.#isFuzzy) return;
    const awaited = this.#snapshotDigest;
    if (awaited !== undefined) {
      if (zxid < awaited.zxid) return;
      this.#snapshotDigest = undefined;
      this.#compareSnapshot(awaited, zxid);
    }
    this.#record(zxid);
  }

  /** Compares the tree with the digest that came with the transaction just applied. False on a mismatch. */
  compareTxn(zxid: Zxid, digest: TxnDigest | undefined): boolean {
    if (!this.isEnabled || digest === undefined || digest.version !== DIGEST_VERSION) return true;
    if (this.#isFuzzy || this.#snapshotDigest !== undefined || this.agrees(zxid, digest.treeDigest))
      return true;
    this.#report(zxid, digest.treeDigest, "txn");
    return false;
  }

  /** Whether the tree has the digest that a server recorded at `zxid`, in UTF-8 or in another charset. */
  agrees(zxid: Zxid, expected: Int64): boolean {
    if (this.inCharset?.sum.equals(expected)) return true;
    if (!this.sum.equals(expected)) return this.#findCharset(epochOf(zxid), expected);
    this.inCharset = undefined;
    return true;
  }

  /** Every digest that a server may have recorded for the tree. This walks the tree. */
  inAllCharsets(): Int64[] {
    return [
      this.sum.toInt64(),
      ...(this.#store?.hasWideNames ? new CharsetSearch(this.#store).digests() : []),
    ];
  }

  #findCharset(epoch: number, expected: Int64): boolean {
    if (!this.#store?.hasWideNames) return false;
    if (epoch !== this.#unexplained.epoch) this.#unexplained = { epoch, count: 0 };
    if (!SEARCHED_MISMATCHES.includes(++this.#unexplained.count)) return false;
    const found = CharsetDigest.find(this.#store, expected);
    if (found === undefined) return false;
    this.inCharset = found;
    this.#unexplained.count = 0;
    return true;
  }

  #compareSnapshot(awaited: ZxidDigest, zxid: Zxid): void {
    if (zxid > awaited.zxid) {
      const kind = "snapshotDigestNotReached";
      this.#options.onReport?.({ kind, snapshotDigestZxid: awaited.zxid, zxid });
    } else if (!this.agrees(zxid, awaited.treeDigest)) {
      this.#report(zxid, awaited.treeDigest, "snapshot");
    }
  }

  #record(zxid: Zxid): void {
    this.#lastZxid = zxid;
    if ((zxid >>> 0) % LOG_INTERVAL !== 0) return;
    const entry = { zxid, version: DIGEST_VERSION, treeDigest: this.sum.toInt64() };
    if (this.#log.length < LOG_LENGTH_MAX) {
      this.#log.push(entry);
    } else {
      this.#log[this.#logStart] = entry;
      this.#logStart = (this.#logStart + 1) % LOG_LENGTH_MAX;
    }
  }

  #report(zxid: Zxid, expected: DigestMismatch["expected"], source: DigestMismatch["source"]): void {
    this.#mismatches++;
    this.#options.onDigestMismatch?.({
      zxid,
      expected,
      actual: this.sum.toInt64(),
      source,
      isFirst: this.#mismatches === 1,
    });
  }
}
