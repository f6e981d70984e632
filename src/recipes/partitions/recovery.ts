const PROOF_MS_MIN = 2000;
/** A single failure may have ended a run that worked, so its length says little about a timeout. */
const FIRST_PROOF_MS_MAX = 60_000;
/** A run of this length has worked, however it ends. Handlers throw whenever their stream closes, for example. */
const WORKING_MS = 600_000;

/**
 * Decides how long a partition's handler must run to show that it has recovered. One that waits for a timeout looks
 * healthy until it fails, so it must run twice as long as the failed runs before it.
 */
export class Recovery {
  #proofMs = 0;
  /** A run that fails within this time continues the series of failures. Any other one begins a new series. */
  #seriesMs = 0;

  get proofMs(): number {
    return Math.max(this.#proofMs, PROOF_MS_MIN);
  }

  failedAfter(lastedMs: number): void {
    const hasWorked = lastedMs >= WORKING_MS;
    // A run that has worked reveals no timeout.
    const neededMs = hasWorked ? 0 : Math.min(2 * lastedMs, WORKING_MS);
    const continuesSeries = lastedMs < this.#seriesMs;
    if (continuesSeries) this.#proofMs = Math.max(this.#proofMs, neededMs);
    else this.#proofMs = Math.min(neededMs, FIRST_PROOF_MS_MAX);
    this.#seriesMs = Math.max(neededMs, this.#proofMs, FIRST_PROOF_MS_MAX);
  }
}
