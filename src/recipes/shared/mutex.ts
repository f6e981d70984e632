import type { Deadline } from "./deadline.ts";

/** Mutual exclusion among the tasks of one process, in the order of their requests. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  /** Resolves with the function that unlocks it. */
  async lock(deadline: Deadline): Promise<() => void> {
    const previous = this.#last;
    const { promise: unlocked, resolve: unlock } = Promise.withResolvers<void>();
    this.#last = previous.then(() => unlocked);
    try {
      await deadline.until(previous);
      return unlock;
    } catch (error) {
      unlock();
      throw error;
    }
  }
}
