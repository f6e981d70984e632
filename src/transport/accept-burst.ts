import type { Timer } from "../base/ports.ts";

/** Starting this many connections takes about a millisecond, for which the other clients wait. */
export const BURST_CONNECTIONS_MAX = 32;

/**
 * Gathers connections that arrive one right after the other. Node.js accepts only one in each turn of the event loop, so
 * each new session would otherwise get its own packets and its own write to the log (decision 30).
 */
export class AcceptBurst<T> {
  readonly #timer: Timer;
  readonly #start: (connection: T) => void;
  #waiting: T[] = [];

  constructor(timer: Timer, start: (connection: T) => void) {
    this.#timer = timer;
    this.#start = start;
  }

  /** Starts the connection after the first turn in which no other one arrives, or once the burst is full. */
  add(connection: T): void {
    if (this.#waiting.push(connection) === 1) this.#awaitMoreThan(0);
  }

  #flush(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const connection of waiting) this.#start(connection);
  }

  #awaitMoreThan(seen: number): void {
    this.#timer.soon(() => {
      const { length } = this.#waiting;
      if (length > seen && length < BURST_CONNECTIONS_MAX) this.#awaitMoreThan(length);
      else this.#flush();
    });
  }
}
