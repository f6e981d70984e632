import { performance } from "../../base/real-time.ts";

/** A recursive delete reaches the root last, so files are deleted only once deletions have paused for this long. */
export const DELETION_PAUSE_MS = 2000;

/** How a layout differs from the directory. The paths are those of znodes. */
export interface PendingChanges {
  /** The deleted persistent znodes that still have files. */
  readonly deleted: ReadonlySet<string>;
  /** The other znodes whose files are to be deleted. */
  readonly vanished: ReadonlySet<string>;
  readonly written: ReadonlySet<string>;
  /** Whether a persistent znode gets its first file, or a path changes between file and folder. */
  readonly hasCreation: boolean;
  /** The txns that have changed several znodes, if they are known. */
  readonly multis: readonly { readonly paths: readonly string[] }[] | undefined;
}

/** Holds back deletions that may belong to a recursive delete of the root, but never a part of a txn. */
export class DeletionGuard {
  /** The deleted znodes whose files stay for now. */
  held: ReadonlySet<string> = new Set();
  /** When they are released unless more follow, on the monotonic clock. */
  releaseAtMs: number = Infinity;

  /** Updates `held`. Returns false if the deletions look recursive, but cannot be separated from other changes. */
  review({ deleted, vanished, written, hasCreation, multis }: PendingChanges): boolean {
    const [held, releaseAtMs] = [this.held, this.releaseAtMs];
    this.release();
    if (deleted.size === 0 || hasCreation || [...held].some((path) => !deleted.has(path))) return true;
    const hasMore = deleted.size > held.size;
    if (!hasMore && performance.now() >= releaseAtMs) return true;
    const together = multis?.flatMap(({ paths }) => (paths.some((path) => deleted.has(path)) ? paths : []));
    if (together?.some((path) => written.has(path))) return true;
    if (together?.some((path) => vanished.has(path)) ?? (hasMore && vanished.size + written.size > 0))
      return false;
    this.held = deleted;
    this.releaseAtMs = hasMore ? performance.now() + DELETION_PAUSE_MS : releaseAtMs;
    return true;
  }

  release(): void {
    [this.held, this.releaseAtMs] = [new Set(), Infinity];
  }
}
