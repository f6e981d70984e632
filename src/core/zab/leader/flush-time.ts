import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";

const SAMPLE_WEIGHT = 1 / 8;
/** The leader's flush is representative of the ensemble if it takes at most this many times as long as a commit. */
const COMMIT_TIMES_MAX = 1.5;

/** Estimates for the `BatchPacer` how long one flush takes, from the leader's own flushes and from the commits. */
export class FlushTime {
  #ownMs = 0;
  #commitMs = 0;
  #appended: Zxid = ZXID_ZERO;
  /** When the flush in progress began, or undefined while the disk is idle. */
  #beganMs: number | undefined;

  get ms(): number {
    return Math.min(this.#ownMs, this.#commitMs);
  }

  /** False if the followers commit well before the leader's disk, whose speed then says nothing about theirs. */
  get isRepresentative(): boolean {
    return this.#ownMs <= this.#commitMs * COMMIT_TIMES_MAX;
  }

  appended(zxid: Zxid, nowMs: number): void {
    this.#appended = zxid;
    this.#beganMs ??= nowMs;
  }

  persisted(zxid: Zxid, nowMs: number): void {
    if (this.#beganMs !== undefined) this.#ownMs = smooth(this.#ownMs, nowMs - this.#beganMs);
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
