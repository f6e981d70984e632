import { performance } from "../../base/real-time.ts";

/** A recursive delete reaches the root last, so files are deleted only once deletions have paused for this long. */
export const DELETION_PAUSE_MS = 2000;
/** Up to this ratio, znodes are being replaced. It exceeds 1, because a replacement may precede the first deletion. */
const DELETIONS_PER_CREATION_MAX = 2;

/** How a layout differs from the directory. The paths are those of znodes. */
export interface PendingChanges {
  /** The deleted persistent znodes that still have files. */
  readonly deleted: ReadonlySet<string>;
  /** The other znodes whose files are to be deleted. */
  readonly vanished: ReadonlySet<string>;
  readonly written: ReadonlySet<string>;
  /** The persistent znodes that get their first file or folder. */
  readonly created: ReadonlySet<string>;
  /** Whether a file of a deleted znode is in the way of a write. */
  readonly blocksWrite: boolean;
  /** The txns that have changed several znodes, if they are known. */
  readonly multis: readonly { readonly paths: readonly string[] }[] | undefined;
}

/** Holds back deletions that may belong to a recursive delete of the root, but never a part of a txn. */
export class DeletionGuard {
  /** The deleted znodes whose files stay for now. */
  held: ReadonlySet<string> = new Set();
  /** When they are released unless more follow, on the monotonic clock. */
  releaseAtMs: number = Infinity;
  /** The znodes that were deleted or created since the first held deletion. */
  #seen = { deleted: new Set<string>(), created: new Set<string>() };

  /** Updates `held`. Returns false if the deletions look recursive, but cannot be separated from other changes. */
  review({ deleted, vanished, written, created, blocksWrite, multis }: PendingChanges): boolean {
    const [held, releaseAtMs, seen] = [this.held, this.releaseAtMs, this.#seen];
    this.release();
    const returned = new Set([...held].filter((path) => !deleted.has(path)));
    for (const path of [...created, ...returned]) seen.created.add(path);
    if (blocksWrite || deleted.size <= DELETIONS_PER_CREATION_MAX * seen.created.size) return true;
    // The parent of a lock may be deleted again and again, which must not prolong the delay.
    const hasMore = [...deleted].some((path) => !seen.deleted.has(path));
    for (const path of deleted) seen.deleted.add(path);
    if (!hasMore && performance.now() >= releaseAtMs) return true;
    const together = multis?.flatMap(({ paths }) => (paths.some((path) => deleted.has(path)) ? paths : []));
    if (together?.some((path) => written.has(path) || returned.has(path))) return true;
    const isMixed =
      [...deleted].some((path) => !held.has(path)) && vanished.size + written.size + returned.size > 0;
    if (together?.some((path) => vanished.has(path)) ?? isMixed) return false;
    [this.held, this.#seen] = [deleted, seen];
    this.releaseAtMs = hasMore ? performance.now() + DELETION_PAUSE_MS : releaseAtMs;
    return true;
  }

  release(): void {
    [this.held, this.releaseAtMs] = [new Set(), Infinity];
    this.#seen = { deleted: new Set(), created: new Set() };
  }
}
