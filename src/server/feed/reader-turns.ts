import { Fifo } from "../../base/fifo.ts";
import type { Timer } from "../../base/ports.ts";

const READERS_PER_TURN = 16;
/** Waking is delayed by 1 ms for this many readers. Many readers then get several txns with each socket write. */
const READERS_PER_DELAY_MS = 20;

/** Decides when readers run, so that however many there are, the requests of clients get their turn in between. */
export class ReaderTurns {
  readonly #timer: Timer;
  readonly #due = new Fifo<() => void>();
  #sleeping: (() => void)[] = [];
  #isWaking = false;

  constructor(timer: Timer) {
    this.#timer = timer;
  }

  /** Resolves in one of the next event-loop turns. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#enqueue(resolve));
  }

  /** Resolves some time after the next {@link wake}. */
  sleep(): Promise<void> {
    return new Promise((resolve) => this.#sleeping.push(resolve));
  }

  /** Notifies the sleeping readers that there may be new changes. */
  wake(): void {
    if (this.#isWaking || this.#sleeping.length === 0) return;
    const release = (): void => {
      this.#isWaking = false;
      for (const reader of this.#sleeping) this.#enqueue(reader);
      this.#sleeping = [];
    };
    this.#isWaking = true;
    const delayMs = Math.floor((this.#sleeping.length + this.#due.length) / READERS_PER_DELAY_MS);
    if (delayMs === 0) release();
    else this.#timer.after(delayMs, release);
  }

  #enqueue(reader: () => void): void {
    this.#due.push(reader);
    if (this.#due.length === 1) this.#timer.soon(this.#run);
  }

  readonly #run = (): void => {
    for (let count = 0; count < READERS_PER_TURN; count++) this.#due.shift()?.();
    if (this.#due.length > 0) this.#timer.soon(this.#run);
  };
}
