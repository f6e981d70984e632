import type { PeerOutbox } from "../peer-outbox.ts";

/** A leader change takes this many flushes in series, and at least as many round trips. */
export const CHANGE_STEPS = 3;

/**
 * Measures how long this member would take to store an epoch, by asking the host to flush a small file. The flushes of
 * the log do not show that, because the log may be idle, or on another disk than the epoch files.
 *
 * Failure detection uses the result to estimate how long a change of leader would take. A member also uses it to avoid
 * becoming the leader while its disk is slow or hangs.
 */
export class FlushProbe {
  readonly #outbox: PeerOutbox;
  #startedMs: number | undefined;
  #lastMs = 0;

  constructor(outbox: PeerOutbox) {
    this.#outbox = outbox;
  }

  /** Requests a flush, unless one is in progress. */
  start(nowMs: number): void {
    if (this.#startedMs !== undefined) return;
    this.#startedMs = nowMs;
    this.#outbox.probeFlush();
  }

  finished(nowMs: number): void {
    this.#lastMs = nowMs - (this.#startedMs ?? nowMs);
    this.#startedMs = undefined;
  }

  /**
   * Whether the flush in progress has lasted at least `minMs`, and at least twice as long as the last one. A disk that
   * is always slow therefore does not count as hanging.
   */
  isOverdue(nowMs: number, minMs: number): boolean {
    return this.#startedMs !== undefined && nowMs - this.#startedMs >= Math.max(minMs, 2 * this.#lastMs);
  }

  /** The duration of the last flush, or the age of the one in progress if that is longer. */
  durationMs(nowMs: number): number {
    return Math.max(this.#lastMs, nowMs - (this.#startedMs ?? nowMs));
  }
}
