import type { Clock, Instant, Timer } from "../../src/base/ports.ts";
import { EventQueue } from "./event-queue.ts";

/** More callbacks than this at one instant indicate a busy loop that keeps time from advancing. */
const CALLBACKS_PER_INSTANT_MAX = 200_000;
/**
 * Runs all pending ticks and microtasks. Node.js has no public function for that, and waiting for a tick after each
 * callback takes a tenth of the simulator's time.
 */
const runMicrotasks = (process as unknown as { _tickCallback(): void })._tickCallback;

/**
 * A clock that advances only on request and jumps from one timer to the next, so waiting costs no real time. Callbacks
 * that are due at the same instant run in the order in which they were scheduled.
 */
export class VirtualClock implements Clock, Timer {
  #elapsedMs: number;
  readonly #wallOffsetMs: number;
  readonly #timers = new EventQueue();
  #soon: (() => void)[] = [];
  /** How many of `#soon` have run. */
  #soonAt = 0;
  #instantMs = -1;
  #instantCallbacks = 0;

  /** `wallMs` is what the wall clock shows at elapsed time 0. */
  constructor(options: { readonly elapsedMs?: number; readonly wallMs?: number } = {}) {
    this.#elapsedMs = options.elapsedMs ?? 0;
    this.#wallOffsetMs = options.wallMs ?? 1_700_000_000_000;
  }

  now(): Instant {
    return { elapsedMs: this.#elapsedMs, wallMs: this.#wallOffsetMs + Math.floor(this.#elapsedMs) };
  }

  after(delayMs: number, callback: () => void): () => void {
    const event = this.#timers.add(this.#elapsedMs + Math.max(0, delayMs), callback);
    return () => this.#timers.cancel(event);
  }

  soon(callback: () => void): void {
    this.#soon.push(callback);
  }

  /** When the next callback is due: now if a `soon` callback is pending, or Infinity if there is none. */
  get nextDeadlineMs(): number {
    return this.#soon.length > 0 ? this.#elapsedMs : this.#timers.nextAtMs;
  }

  /** Advances to the next callback and runs it. Returns false if there is none. */
  runNext(): boolean {
    this.#limitInstant();
    if (this.#soon.length > 0) {
      const soon = this.#soon[this.#soonAt++]!;
      if (this.#soonAt === this.#soon.length) {
        this.#soon = [];
        this.#soonAt = 0;
      }
      soon();
      return true;
    }
    const due = this.#timers.take();
    if (due === undefined) return false;
    this.#elapsedMs = Math.max(this.#elapsedMs, due.atMs);
    due.callback();
    return true;
  }

  #limitInstant(): void {
    if (this.#instantMs !== this.#elapsedMs) {
      this.#instantMs = this.#elapsedMs;
      this.#instantCallbacks = 0;
    }
    if (++this.#instantCallbacks < CALLBACKS_PER_INSTANT_MAX) return;
    this.#instantCallbacks = 0;
    throw new Error(
      `${CALLBACKS_PER_INSTANT_MAX} callbacks, and the virtual time is still ${this.#elapsedMs} ms`,
    );
  }

  /**
   * Advances time by `ms` and runs the callbacks that fall due. It drains the microtask queue after each one, so that
   * promises settle between callbacks as they do in production.
   */
  async advance(ms: number): Promise<void> {
    const target = this.#elapsedMs + ms;
    await new Promise<void>((resolve, reject) => {
      // Microtasks cannot be run from within a microtask, so the loop runs in its own event loop turn.
      setImmediate(() => {
        try {
          while (this.nextDeadlineMs <= target) {
            this.runNext();
            runMicrotasks();
          }
          resolve();
        } catch (error) {
          reject(error);
        }
      });
    });
    this.#elapsedMs = target;
  }

  /** Runs callbacks until `promise` settles. Throws if no callback is left that could settle it. */
  async runUntil<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await settle();
    while (!isSettled) {
      if (!this.runNext()) throw new Error("the virtual clock has run dry: nothing can settle this promise");
      await settle();
    }
    return await promise;
  }
}

/** Waits for the next event loop turn, by which time all pending microtasks have run. */
function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
