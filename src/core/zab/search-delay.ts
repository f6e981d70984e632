import type { PeerOptions } from "./peer-options.ts";

/**
 * The first and the longest delay for a server whose roles keep ending before it serves, for example because the leader
 * rejects it. Only the first `REJOINS_AT_ONCE` retries are immediate, so that it does not keep the others busy. The
 * delay then doubles each time.
 */
const REJOIN_DELAY_MS = 100;
const REJOIN_DELAY_MAX_MS = 1000;
const REJOINS_AT_ONCE = 2;

/** Tells `Roles` how long a member waits after a role before it looks for a leader again. */
export class SearchDelay {
  readonly #options: Omit<PeerOptions, "database">;
  /** The number of consecutive roles that ended before serving clients. */
  #failedJoins = 0;

  constructor(options: Omit<PeerOptions, "database">) {
    this.#options = options;
  }

  /** Resets the backoff when a role starts serving. */
  served(): void {
    this.#failedJoins = 0;
  }

  /** Returns the delay in milliseconds before the next election. Call it once for each role that ends. */
  next(wasObserving: boolean): number {
    return Math.max(this.#rejoinMs(), wasObserving ? this.#observerMs() : 0);
  }

  #rejoinMs(): number {
    const again = this.#failedJoins++ - REJOINS_AT_ONCE;
    return again < 0 ? 0 : Math.min(REJOIN_DELAY_MS * 2 ** Math.min(again, 10), REJOIN_DELAY_MAX_MS);
  }

  /** Returns a random delay, so that observers do not all reconnect at once (quorum-protocol 0.1). */
  #observerMs(): number {
    const { ensemble, rng } = this.#options;
    return ensemble.observerElectionDelayMs > 0 ? rng.below(ensemble.observerElectionDelayMs) : 0;
  }
}
