import type { PeerOutbox } from "../peer-outbox.ts";

/** A leader change takes this many flushes in series, and at least as many round trips. */
export const CHANGE_STEPS = 3;

/** Measures on demand how long a flush takes. The log cannot tell: it may be idle, or on another disk than the epochs. */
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

  /** Whether a flush has been in progress for `minMs`, and for twice as long as the last one took. */
  isOverdue(nowMs: number, minMs: number): boolean {
    return this.#startedMs !== undefined && nowMs - this.#startedMs >= Math.max(minMs, 2 * this.#lastMs);
  }

  /** The duration of the last flush, or the age of the one in progress if that is longer. */
  durationMs(nowMs: number): number {
    return Math.max(this.#lastMs, nowMs - (this.#startedMs ?? nowMs));
  }
}
