import { nextTick, performance } from "../../base/real-time.ts";

/** Lasts until the process next waits for a timer or for I/O, so nothing can have reached the process meanwhile. */
export class Moment {
  #endMs: number;

  /** @param lengthMsMax also ends it, because synchronous code may run for any time */
  constructor(lengthMsMax: number = Number.POSITIVE_INFINITY) {
    this.#endMs = performance.now() + lengthMsMax;
    // A tick that a promise's continuation has queued runs after all other continuations.
    nextTick(() => (this.#endMs = Number.NEGATIVE_INFINITY));
  }

  get isCurrent(): boolean {
    return performance.now() <= this.#endMs;
  }
}
