import type { PeerOptions } from "./peer-options.ts";

/**
 * Backoff for a server that cannot join, because the leader rejects it or it must not follow that leader. So that it
 * does not keep the others busy, only the first retries are immediate. The delay then starts at this value and doubles
 * up to the maximum.
 */
const REJOIN_DELAY_MS = 100;
const REJOIN_DELAY_MAX_MS = 1000;
const REJOINS_AT_ONCE = 2;

/** How long a member waits after a role before it looks for a leader again. */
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
