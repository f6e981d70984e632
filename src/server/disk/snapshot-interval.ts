import type { Clock, Timer } from "../../base/ports.ts";

/** How soon a snapshot that has waited is tried again, if it could not begin. */
const RETRY_MS = 1000;

export interface SnapshotIntervalOptions {
  /** `snapshot.minInterval`. With 0, no snapshot is deferred. */
  readonly minIntervalMs: number;
  readonly clock: Clock;
  readonly timer: Timer;
  /** Starts the snapshot that has waited. Returns false if that is not possible now, as during an election. */
  readonly tryStart: () => boolean;
}

/**
 * Keeps a burst of small writes from rewriting a large tree again and again (decision 6).
 *
 * A snapshot that is due waits until the minimum interval after the previous one is over, or until the log since then
 * is as large as that snapshot. So a burst writes about as many bytes of snapshots as of logs, however large the tree
 * is.
 */
export class SnapshotInterval {
  readonly #options: SnapshotIntervalOptions;
  #endsAtMs = Number.NEGATIVE_INFINITY;
  #snapshotBytes = 0;
  /** The size of the txns that were logged since the last snapshot began. */
  #logBytes = 0;
  /** Set while a snapshot waits. */
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  constructor(options: SnapshotIntervalOptions) {
    this.#options = options;
  }

  /**
   * Returns true if the snapshot that is due now has to wait.
   *
   * @param logBytes the size of the txns since the last one was due
   */
  defers(logBytes: number): boolean {
    this.#logBytes += logBytes;
    const leftMs = this.#endsAtMs - this.#options.clock.now().elapsedMs;
    if (leftMs <= 0 || this.#logBytes >= this.#snapshotBytes) return false;
    this.#wait(leftMs);
    return true;
  }

  /** Tries again soon, because a snapshot could not begin or was abandoned. */
  retry(): void {
    this.#cancel();
    this.#wait(RETRY_MS);
  }

  /** A snapshot has begun, for whatever reason. It replaces the one that was waiting. */
  began(): void {
    this.#cancel();
    this.#logBytes = 0;
    this.#endsAtMs = this.#options.clock.now().elapsedMs + this.#options.minIntervalMs;
  }

  /** A snapshot of this size is on the disk. */
  wrote(bytes: number): void {
    this.#snapshotBytes = bytes;
  }

  /** Drops the snapshot that is waiting, and any that is deferred later. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #wait(ms: number): void {
    if (this.#cancelTimer !== undefined || this.#isStopped) return;
    this.#cancelTimer = this.#options.timer.after(ms, () => {
      this.#cancelTimer = undefined;
      if (!this.#options.tryStart()) this.#wait(RETRY_MS);
    });
  }

  #cancel(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}
