import type { Timer } from "../../src/base/ports.ts";
import { nextTurn } from "./held-calls.ts";

/** A timer port without a clock, for tests of which timers are pending. */
export class ManualTimer implements Timer {
  readonly #pending = new Set<{ readonly callback: () => void }>();

  get count(): number {
    return this.#pending.size;
  }

  readonly after = (_delayMs: number, callback: () => void): (() => void) => {
    const timer = { callback };
    this.#pending.add(timer);
    return () => void this.#pending.delete(timer);
  };

  readonly soon = (callback: () => void): void => void setImmediate(callback);

  /** Fires the timers that are pending now, whatever their delays. */
  fire(): Promise<void> {
    for (const timer of [...this.#pending]) if (this.#pending.delete(timer)) timer.callback();
    return nextTurn();
  }
}
