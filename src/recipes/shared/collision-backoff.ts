import { clearTimeout, performance, setTimeout } from "../../base/real-time.ts";
import type { Deadline } from "./deadline.ts";

const DELAY_MS_MAX = 500;
/** The delay shrinks more slowly than it grows, so that most attempts succeed. */
const GROWTH = 3;
const DECAY = 0.8;
/** About the time of one update. A delay that only grew with each conflict would cost more attempts in a larger group. */
const DELAY_PER_RIVAL_MS = 8;
const RIVALS_MAX = 1000;

/**
 * Delays a client that has lost a race for an item or an update, because otherwise all clients would race for each one.
 * It uses real time, so that tests with fake timers need not know about it.
 */
export class CollisionBackoff {
  #delayMs = 0;
  #startedMs = 0;
  #resumeMs = 0;

  /** `isUrgent` can end a delay that is longer than usual. */
  async wait(deadline: Deadline, isUrgent?: () => boolean): Promise<void> {
    // The delay must not make a call with a short deadline fail.
    let leftMs = Math.min(this.#resumeMs - performance.now(), deadline.options.deadlineMs! / 4);
    for (; leftMs >= 1; leftMs -= DELAY_MS_MAX) {
      let timer: ReturnType<typeof setTimeout> | undefined;
      const elapsed = new Promise((resolve) => (timer = setTimeout(resolve, Math.min(leftMs, DELAY_MS_MAX))));
      await deadline.until(elapsed).finally(() => clearTimeout(timer));
      if (isUrgent?.()) return;
    }
  }

  started(): void {
    this.#startedMs = performance.now();
    if (this.#startedMs > this.#resumeMs + 4 * DELAY_MS_MAX) this.#delayMs = 0;
  }

  /** Makes the next delay as short as the first. */
  reset(): void {
    this.#delayMs = 0;
  }

  succeeded(): void {
    this.#delayMs *= DECAY;
  }

  /** @param rivals how many other clients should get their turn first, if that is known */
  collided(rivals = 0): void {
    const nowMs = performance.now();
    // The attempt's duration scales the delay to the latency of the servers.
    this.#delayMs = Math.min(DELAY_MS_MAX, GROWTH * Math.max(this.#delayMs, nowMs - this.#startedMs));
    const delayMs = Math.max(this.#delayMs, Math.min(rivals, RIVALS_MAX) * DELAY_PER_RIVAL_MS);
    this.#resumeMs = nowMs + (delayMs * (1 + Math.random())) / 2;
  }
}
