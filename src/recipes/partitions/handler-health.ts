/** The least and the most that a run must last to show that the worker works again. */
const PROOF_MS_MIN = 2000;
const PROOF_MS_MAX = 60_000;

/**
 * Counts how often all handlers of a worker have failed since one of them last worked. A fault of the machine fails
 * them all, whereas a fault of one partition leaves the others running.
 */
export class HandlerHealth {
  readonly #onChange: () => void;
  readonly #partitions = new Set<string>();
  /** The partitions that have failed in the current round. */
  readonly #failed = new Set<string>();
  #failedRounds = 0;
  #longestFailureMs = 0;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** It stays when the worker has lost its partitions, because only a run can show that the fault has ended. */
  get failedRounds(): number {
    return this.#failedRounds;
  }

  gained(partition: string): void {
    this.#partitions.add(partition);
  }

  lost(partition: string): void {
    this.#partitions.delete(partition);
    this.#failed.delete(partition);
  }

  /** Notes the start of a run. Call the result when the run's hold ends, with whether a failure has ended it. */
  started(partition: string): (hasFailed: boolean) => void {
    const startedAtMs = performance.now();
    // A handler that waits for a timeout looks healthy until it fails, so it must outlast the earlier failures.
    const proofMs = Math.min(Math.max(2 * this.#longestFailureMs, PROOF_MS_MIN), PROOF_MS_MAX);
    const isDoubted = this.#failedRounds > 0 || this.#failed.has(partition);
    const timer = isDoubted ? setTimeout(() => this.#works(partition), proofMs) : undefined;
    return (hasFailed) => {
      clearTimeout(timer);
      const lastedMs = performance.now() - startedAtMs;
      if (hasFailed && lastedMs < PROOF_MS_MAX) this.#fails(partition, lastedMs);
    };
  }

  #works(partition: string): void {
    this.#failed.delete(partition);
    if (this.#failedRounds === 0) return;
    this.#failedRounds = 0;
    this.#longestFailureMs = 0;
    this.#onChange();
  }

  #fails(partition: string, lastedMs: number): void {
    if (!this.#partitions.has(partition)) return;
    this.#longestFailureMs = Math.max(this.#longestFailureMs, lastedMs);
    if (this.#failed.add(partition).size < this.#partitions.size) return;
    this.#failed.clear();
    this.#failedRounds++;
    this.#onChange();
  }
}
