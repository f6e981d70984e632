import { Fifo } from "./fifo.ts";
import { performance } from "./real-time.ts";

/** The running calls of all shares, oldest first. The thread pool belongs to the process too. */
const RUNNING = new Set<{ readonly share: PoolShare; readonly beganMs: number }>();

/**
 * Limits the threads of Node's pool that one kind of optional work can occupy. That pool also writes the transaction
 * log, and a call that hangs cannot be cancelled. docs/internals/optional-work.md lists the shares.
 */
export class PoolShare {
  readonly #waiting = new Fifo<() => void>();
  #free: number;

  constructor(threads: number) {
    this.#free = threads;
  }

  /** Runs `call`, which must use one thread at a time, once the earlier calls leave one free. */
  async run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const running = { share: this, beganMs: performance.now() };
    RUNNING.add(running);
    try {
      return await call();
    } finally {
      RUNNING.delete(running);
      if (this.#waiting.length === 0) this.#free++;
      else this.#waiting.shift()!();
    }
  }
}

/** For how long the oldest call of this share, or of any, has been running, or 0. */
export function longestOptionalCallMs(share?: PoolShare): number {
  const oldest = [...RUNNING].find((call) => call.share === (share ?? call.share));
  return oldest === undefined ? 0 : performance.now() - oldest.beganMs;
}
