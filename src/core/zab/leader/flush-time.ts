import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";

const SAMPLE_WEIGHT = 1 / 8;
/** The leader's flush is representative of the ensemble if it takes at most this many times as long as a commit. */
const COMMIT_TIMES_MAX = 1.5;
const RECENT_FLUSHES = 3;

/** Estimates how long one flush takes, from the leader's own flushes and from the commits. */
export class FlushTime {
  #ownMs = 0;
  #commitMs = 0;
  readonly #recentMs: number[] = Array(RECENT_FLUSHES).fill(0);
  #flushCount = 0;
  #appended: Zxid = ZXID_ZERO;
  /** When the flush in progress began, or undefined while the disk is idle. */
  #beganMs: number | undefined;

  /** The estimate: the mean time of the leader's own flushes, or that of a commit if it is shorter. */
  get ms(): number {
    return Math.min(this.#ownMs, this.#commitMs);
  }

  /** The shortest of the leader's last few flushes. It ignores a single stall, but rises much sooner than {@link ms}. */
  get recentMs(): number {
    return Math.min(...this.#recentMs);
  }

  /**
   * Whether the leader's disk can stand for those of the ensemble. It cannot if the followers commit a txn well before
   * the leader has flushed it.
   */
  get isRepresentative(): boolean {
    return this.#ownMs <= this.#commitMs * COMMIT_TIMES_MAX;
  }

  appended(zxid: Zxid, nowMs: number): void {
    this.#appended = zxid;
    this.#beganMs ??= nowMs;
  }

  persisted(zxid: Zxid, nowMs: number): void {
    if (this.#beganMs !== undefined) {
      const elapsedMs = nowMs - this.#beganMs;
      this.#ownMs = smooth(this.#ownMs, elapsedMs);
      this.#recentMs[this.#flushCount++ % RECENT_FLUSHES] = elapsedMs;
    }
    // If txns were appended during this flush, the next flush begins at once.
    this.#beganMs = zxid < this.#appended ? nowMs : undefined;
  }

  committed(elapsedMs: number): void {
    this.#commitMs = smooth(this.#commitMs, elapsedMs);
  }
}

/** A moving average that one stall hardly raises, and that falls at once when a slow period ends. */
function smooth(meanMs: number, sampleMs: number): number {
  const limitMs = 2 * Math.min(meanMs, sampleMs) + 1;
  return Math.min(meanMs, limitMs) * (1 - SAMPLE_WEIGHT) + Math.min(sampleMs, limitMs) * SAMPLE_WEIGHT;
}
