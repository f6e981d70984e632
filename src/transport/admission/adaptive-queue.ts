/** A longer wait means overload. Clients with the shortest sessions give an attempt up after about twice as long. */
export const OVERLOAD_WAIT_MS = 250;
/** A waiter is overdue after this time, or after this share of the shortest wait that a client has given up. */
export const OVERDUE_MS_MAX = 2_000;
const OVERDUE_SHARE = 1 / 2;

/** Work for a client that gives up after a timeout, which the server does not know. */
export interface Waiter {
  readonly arrivedMs: number;
}

interface Entry<T> {
  readonly waiter: T;
  older: Entry<T> | undefined;
  newer: Entry<T> | undefined;
}

/**
 * A queue that serves the oldest waiter that can still succeed, and the overdue ones last, newest first. In plain order
 * of arrival, every client would be served just as it times out, and its retry would keep the queue long. Newest first,
 * a short burst would make some clients time out although all could be served.
 */
export class AdaptiveQueue<T extends Waiter> {
  readonly #entries = new Map<T, Entry<T>>();
  /** The oldest entry that has not been found overdue. */
  #timely: Entry<T> | undefined;
  #newest: Entry<T> | undefined;
  #overdueMs = OVERDUE_MS_MAX;

  get size(): number {
    return this.#entries.size;
  }

  add(waiter: T): void {
    const entry = { waiter, older: this.#newest, newer: undefined };
    if (this.#newest === undefined) this.#overdueMs = OVERDUE_MS_MAX;
    else this.#newest.newer = entry;
    this.#timely ??= entry;
    this.#newest = entry;
    this.#entries.set(waiter, entry);
  }

  /** Removes and returns the waiter to serve next. */
  take(nowMs: number): T | undefined {
    while (this.#timely !== undefined && nowMs - this.#timely.waiter.arrivedMs > this.#overdueMs)
      this.#timely = this.#timely.newer;
    const next = this.#timely ?? this.#newest;
    if (next !== undefined) this.#remove(next);
    return next?.waiter;
  }

  /** Removes a waiter whose client has given up. Returns whether it was in the queue. */
  abandon(waiter: T, nowMs: number): boolean {
    const entry = this.#entries.get(waiter);
    if (entry === undefined) return false;
    const waitMs = nowMs - waiter.arrivedMs;
    if (waitMs > OVERLOAD_WAIT_MS) this.#overdueMs = Math.min(this.#overdueMs, waitMs * OVERDUE_SHARE);
    this.#remove(entry);
    return true;
  }

  #remove(entry: Entry<T>): void {
    const { waiter, older, newer } = entry;
    if (entry === this.#timely) this.#timely = newer;
    if (older !== undefined) older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    this.#entries.delete(waiter);
  }
}
