import type { Timer } from "../src/base/ports.ts";
import { createPrng } from "../src/base/prng.ts";
import { TreeSnapshotSource } from "../src/core/tree/snapshot-source.ts";

/**
 * A snapshot of a large tree takes time and includes parts of concurrent txns (storage-formats 3.4). This class
 * reproduces that for the simulator's small trees by writing small slices with a delay between them.
 */
export class SlowWalks {
  readonly #sliceBytes: number;
  readonly #sliceMs: number;
  /** Set when a walk has just produced a slice, so the next scheduled callback is the one that continues it. */
  #isInProgress = false;

  constructor(sliceBytes: number, sliceMs: number) {
    this.#sliceBytes = sliceBytes;
    this.#sliceMs = sliceMs;
  }

  /** Patches the snapshot walk globally, so runs must not overlap. Returns a function that undoes the patch. */
  hook(): () => void {
    const { writeNext } = TreeSnapshotSource.prototype;
    const walks = this;
    TreeSnapshotSource.prototype.writeNext = function (this: TreeSnapshotSource, out, bytesMax) {
      const isDone = writeNext.call(this, out, Math.min(bytesMax, walks.#sliceBytes));
      walks.#isInProgress = !isDone;
      return isDone;
    };
    return () => {
      TreeSnapshotSource.prototype.writeNext = writeNext;
    };
  }

  /** Wraps a process's timer so that it delays the next slice of a walk. */
  timer(timer: Timer): Timer {
    return {
      after: (delayMs, callback) => timer.after(delayMs, callback),
      soon: (callback) => {
        if (!this.#isInProgress) return timer.soon(callback);
        this.#isInProgress = false;
        timer.after(this.#sliceMs, callback);
      },
    };
  }
}

/** Chooses the snapshot speed for a seed. In half of the runs, snapshots are slow enough to overlap with txns. */
export function walksOf(seed: number): SlowWalks {
  const rng = createPrng(seed * 7 + 5);
  const isSlow = rng.below(2) === 0;
  return isSlow ? new SlowWalks(256 << rng.below(4), 1 + rng.below(20)) : new SlowWalks(1 << 30, 0);
}
