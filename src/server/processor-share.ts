import type { ServerStats } from "../core/pipeline/accounting/server-stats.ts";

/** A share is measured over this much work. Some systems count processor time in steps of 16 ms. */
const SAMPLE_BUSY_MS = 50;
/**
 * The share falls at once, but needs this long to double. The short turns under a lowered limit often run without
 * interruption, although the machine is still busy.
 */
const DOUBLING_MS = 1000;
/** The lowest share, which bounds the time to recover from one long stall. */
const SHARE_MIN = 1 / 32;

/** Estimates the share of one processor that this process gets while it has work (docs/internals/fairness.md). */
export class ProcessorShare {
  readonly #processorMs: () => number;
  readonly #result: ServerStats["processor"];
  #busyMs = 0;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #turnEndedMs = Number.NEGATIVE_INFINITY;
  #usedMs: number;

  /**
   * @param processorMs returns the processor time that the process has used
   * @param result receives the share
   */
  constructor(processorMs: () => number, result: ServerStats["processor"]) {
    this.#processorMs = processorMs;
    this.#result = result;
    this.#usedMs = processorMs();
  }

  /** Records a turn of the host that has lasted `turnMs`. */
  turnEnded(turnMs: number, nowMs: number): void {
    // A resumed connection begins the next turn before this one has ended.
    this.#busyMs += Math.min(turnMs, nowMs - this.#turnEndedMs);
    this.#turnEndedMs = nowMs;
    const isBusy = this.#busyMs >= SAMPLE_BUSY_MS;
    const elapsedMs = nowMs - this.#sinceMs;
    if (!isBusy && elapsedMs < DOUBLING_MS) return;
    const usedMs = this.#processorMs();
    const measured = isBusy ? (usedMs - this.#usedMs) / this.#busyMs : 1;
    const shareMax = Math.min(this.#result.share * 2 ** (elapsedMs / DOUBLING_MS), 1);
    this.#result.share = Math.max(SHARE_MIN, Math.min(measured, shareMax));
    this.#busyMs = 0;
    this.#sinceMs = nowMs;
    this.#usedMs = usedMs;
  }
}
