import type { Clock, Timer } from "../../base/ports.ts";

/** The share of a write's duration for which the next write may wait. */
const WAIT_SHARE = 0.5;
/** No wait is longer than this, however slow the disk is. */
export const WAIT_MS_MAX = 20;
/** A wait has paid off if this share of the expected records has arrived. A steady stream brings only WAIT_SHARE. */
const RETURN_SHARE_MIN = 0.75;
/** After waits that did not pay off, at most this many writes go without one. */
const SKIPS_MAX = 256;
/** How many of the latest writes are used to judge the disk. */
const WRITES_REMEMBERED = 4;

/**
 * Decides how long a batch waits before it is written (decision 32).
 *
 * Most clients send their next write as soon as the last one is acknowledged. If the disk starts again at once, they
 * just miss it, and each of their writes takes two rounds of the disk. So a batch waits until as many records have
 * arrived as were in the last, but at most half as long as the disk needs for a write. If they do not come, it is tried
 * less and less often. A disk that needs under 2 ms never waits, and neither does a single client.
 */
export class GroupCommit {
  readonly #clock: Clock;
  readonly #timer: Timer;
  readonly #durationsMs = new Array<number>(WRITES_REMEMBERED).fill(0);
  #writes = 0;
  #waitUntilMs = Number.NEGATIVE_INFINITY;
  #expected = 0;
  #arrived = 0;
  #skips = 0;
  #skipsLeft = 0;
  #wake: (() => void) | undefined;

  constructor(clock: Clock, timer: Timer) {
    this.#clock = clock;
    this.#timer = timer;
  }

  /** A record was added to the log. */
  appended(): void {
    if (++this.#arrived === this.#expected) this.#wake?.();
  }

  /** A write of `records` has just become durable. */
  wrote(records: number, startedMs: number, endedMs: number): void {
    this.#durationsMs[this.#writes++ % WRITES_REMEMBERED] = endedMs - startedMs;
    this.#arrived = 0;
    // The shortest counts, so that one stall of the disk does not delay the next write as well.
    const waitMs = Math.floor(Math.min(...this.#durationsMs) * WAIT_SHARE);
    this.#expected = waitMs === 0 || this.#skipsLeft-- > 0 ? 0 : records;
    this.#waitUntilMs = endedMs + Math.min(waitMs, WAIT_MS_MAX);
  }

  /** Returns undefined if the next write should start now, and otherwise a promise that resolves when it should. */
  wait(): Promise<void> | undefined {
    if (this.#arrived >= this.#expected) return undefined;
    const waitMs = this.#waitUntilMs - this.#clock.now().elapsedMs;
    if (waitMs <= 0) return undefined;
    return new Promise((resolve) => {
      const cancel = this.#timer.after(waitMs, () => this.#wake?.());
      this.#wake = () => {
        this.#wake = undefined;
        cancel();
        this.#learn();
        resolve();
      };
    });
  }

  /** Ends the current wait, if there is one. */
  endWait(): void {
    this.#expected = 0;
    this.#wake?.();
  }

  #learn(): void {
    const hasPaidOff = this.#arrived >= this.#expected * RETURN_SHARE_MIN;
    this.#skips = hasPaidOff ? this.#skips >> 1 : Math.min(2 * this.#skips + 1, SKIPS_MAX);
    this.#skipsLeft = hasPaidOff ? 0 : this.#skips;
  }
}
