import type { Timer } from "../../base/ports.ts";
import { HistoryError } from "../../protocol/history.ts";

/** The most queries that a server runs at once. Each may hold copies of a subtree. */
const QUERIES_MAX = 4;
/** The share of the clients that have their history from a rule. The rest always remains for the administrators. */
const GRANTED_MAX = 2;
/** One page of the dashboard sends more queries at once than that share, so those wait for their turn. */
const WAIT_MS_MAX = 10_000;

/** Limits how many history queries run at once. */
export class QuerySlots {
  readonly #timer: Timer;
  /** Each function passes a part of the share on to a waiting query. The oldest comes first. */
  readonly #waiting = new Set<() => void>();
  #running = 0;
  #granted = 0;

  constructor(timer: Timer) {
    this.#timer = timer;
  }

  /** Resolves with the function that frees the slot. @throws HistoryError if there is none */
  async take(isGranted: boolean): Promise<() => void> {
    if (isGranted) await this.#enterShare();
    const release = (): void => {
      this.#running--;
      if (isGranted) this.#leaveShare();
    };
    if (this.#running++ < QUERIES_MAX) return release;
    release();
    throw busy(`${QUERIES_MAX} history queries`);
  }

  async #enterShare(): Promise<void> {
    if (this.#granted < GRANTED_MAX) return void this.#granted++;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#waiting.add(resolve);
    const cancel = this.#timer.after(WAIT_MS_MAX, () => {
      if (this.#waiting.delete(resolve))
        reject(busy(`${GRANTED_MAX} history queries of clients that are no administrators`));
    });
    await promise.finally(cancel);
  }

  #leaveShare(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#granted--;
    else if (this.#waiting.delete(next)) next();
  }
}

function busy(queries: string): HistoryError {
  return new HistoryError("BUSY", `The server is running ${queries}, which is its limit. Try again later`);
}
