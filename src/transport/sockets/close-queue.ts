import { Fifo } from "../../base/fifo.ts";
import { setImmediate } from "../../base/real-time.ts";

/** Closing this many sockets, and forgetting their connections, takes about a millisecond. */
export const CLOSES_PER_TURN_MAX = 64;

/** Spreads the closing of sockets over turns, so that thousands of clients who leave at once do not stall the others. */
export class CloseQueue {
  readonly #waiting = new Fifo<() => void>();
  #closedInTurn = 0;

  /** Calls `close` now, or in a later turn if this one has had its share. */
  add(close: () => void): void {
    if (this.#closedInTurn === CLOSES_PER_TURN_MAX) {
      this.#waiting.push(close);
      return;
    }
    if (this.#closedInTurn++ === 0) setImmediate(() => this.#beginTurn());
    close();
  }

  #beginTurn(): void {
    this.#closedInTurn = 0;
    while (this.#waiting.length > 0 && this.#closedInTurn < CLOSES_PER_TURN_MAX)
      this.add(this.#waiting.shift()!);
  }
}

/** All listeners share one event loop, and so one queue. */
export const CLOSES: CloseQueue = new CloseQueue();
