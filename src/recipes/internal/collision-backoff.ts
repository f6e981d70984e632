import { clearTimeout, performance, setTimeout } from "../../base/real-time.ts";
import type { Deadline } from "./deadline.ts";

const DELAY_MS_MAX = 500;
/** The delay shrinks more slowly than it grows, so that most attempts succeed. */
const GROWTH = 3;
const DECAY = 0.8;

/**
 * Delays a client that has lost a race for an item or an update, because otherwise all clients would race for each one.
 * It uses real time, so that tests with fake timers need not know about it.
 */
export class CollisionBackoff {
  #delayMs = 0;
  #startedMs = 0;
  #resumeMs = 0;

  async wait(deadline: Deadline): Promise<void> {
    // The delay must not make a call with a short deadline fail.
    const leftMs = Math.min(this.#resumeMs - performance.now(), deadline.options.deadlineMs! / 4);
    if (leftMs < 1) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const elapsed = new Promise((resolve) => (timer = setTimeout(resolve, leftMs)));
    await deadline.until(elapsed).finally(() => clearTimeout(timer));
  }

  started(): void {
    this.#startedMs = performance.now();
    if (this.#startedMs > this.#resumeMs + 4 * DELAY_MS_MAX) this.#delayMs = 0;
  }

  succeeded(): void {
    this.#delayMs *= DECAY;
  }

  collided(): void {
    const nowMs = performance.now();
    // The attempt's duration scales the delay to the latency of the servers.
    this.#delayMs = Math.min(DELAY_MS_MAX, GROWTH * Math.max(this.#delayMs, nowMs - this.#startedMs));
    this.#resumeMs = nowMs + (this.#delayMs * (1 + Math.random())) / 2;
  }
}
