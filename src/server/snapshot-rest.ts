import type { Clock, Timer } from "../base/ports.ts";

export interface SnapshotRestOptions {
  /** `snapshot.restTime`. With 0, no snapshot is put off. */
  readonly restMs: number;
  readonly clock: Clock;
  readonly timer: Timer;
  /** Starts a snapshot. */
  readonly start: () => void;
}

/**
 * Keeps a burst of small writes from rewriting a large tree again and again (docs/decisions/0006).
 *
 * A snapshot that is due waits until the rest after the previous one is over, or until the log since then is as large
 * as that snapshot. So a burst writes about as many bytes of snapshots as of logs, however large the tree is.
 */
export class SnapshotRest {
  readonly #options: SnapshotRestOptions;
  #endsAtMs = Number.NEGATIVE_INFINITY;
  #snapshotBytes = 0;
  /** The size of the txns that were logged since the last snapshot began. */
  #logBytes = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(options: SnapshotRestOptions) {
    this.#options = options;
  }

  /** A snapshot is due. `logBytes` is the size of the txns since the last one was due. */
  due(logBytes: number): void {
    const { clock, timer, start } = this.#options;
    const startNow = (): void => {
      this.cancel();
      start();
    };
    this.#logBytes += logBytes;
    const leftMs = this.#endsAtMs - clock.now().elapsedMs;
    if (leftMs <= 0 || this.#logBytes >= this.#snapshotBytes) startNow();
    else this.#cancelTimer ??= timer.after(leftMs, startNow);
  }

  /** A snapshot has begun, for whatever reason. */
  began(): void {
    this.cancel();
    this.#logBytes = 0;
    this.#endsAtMs = this.#options.clock.now().elapsedMs + this.#options.restMs;
  }

  /** A snapshot of this size is on the disk. */
  wrote(bytes: number): void {
    this.#snapshotBytes = bytes;
  }

  /** Drops the snapshot that is waiting, if there is one. */
  cancel(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}
