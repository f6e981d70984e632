import { performance } from "../../base/real-time.ts";

/** A recursive delete reaches the root last, so files are deleted only once deletions have paused for this long. */
export const DELETION_PAUSE_MS = 2000;
/**
 * With at most this many deletions for each creation, znodes count as being replaced. The ratio exceeds 1, because
 * creations are counted only from the first deletion, and a deployment may create a successor before that.
 */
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

/** What an update does with the files of deleted persistent znodes. */
export type DeletionVerdict =
  /** It deletes them. */
  | "delete"
  /** It keeps them for now, and applies the other changes. */
  | "hold"
  /** It cannot keep them without showing a part of a txn, so the whole update waits once. */
  | "wait";

/**
 * An export keeps its files when its root is deleted. But a recursive delete reaches the root last, when the files would
 * already be gone. This class therefore holds deletions back until they pause, or are evidently something else.
 */
export class DeletionGuard {
  /** The deleted znodes whose files stay for now. */
  held: ReadonlySet<string> = new Set();
  /** When they are released unless more follow, on the monotonic clock. */
  releaseAtMs: number = Infinity;
  /** The znodes that were deleted, and those that were created, since the first held deletion. */
  readonly #deleted = new Set<string>();
  readonly #created = new Set<string>();

  /** Judges the next update, and sets `held` and `releaseAtMs` for it. */
  review(changes: PendingChanges): DeletionVerdict {
    const returned = [...this.held].filter((path) => !changes.deleted.has(path));
    this.#record(changes.deleted, [...changes.created, ...returned]);
    const verdict = this.#mayBeRecursive(changes) ? this.#keepTxnsWhole(changes, returned) : "delete";
    if (verdict === "hold") this.held = changes.deleted;
    else this.#release();
    return verdict;
  }

  #record(deleted: Iterable<string>, created: Iterable<string>): void {
    const knownCount = this.#deleted.size;
    for (const path of deleted) this.#deleted.add(path);
    for (const path of created) this.#created.add(path);
    // The parent of a lock is deleted again and again. Only a new path restarts the pause, or it would never end.
    if (this.#deleted.size > knownCount) this.releaseAtMs = performance.now() + DELETION_PAUSE_MS;
  }

  /** A rolling deployment also deletes without a pause, but it creates too. Holding it back would list dead instances. */
  #mayBeRecursive({ deleted, blocksWrite }: PendingChanges): boolean {
    const isReplacement = blocksWrite || deleted.size <= DELETIONS_PER_CREATION_MAX * this.#created.size;
    return !isReplacement && performance.now() < this.releaseAtMs;
  }

  /** Holding back a deletion while applying the rest of its txn would show a state that never existed. */
  #keepTxnsWhole(changes: PendingChanges, returned: readonly string[]): DeletionVerdict {
    const { deleted, vanished, multis } = changes;
    const written = new Set([...changes.written, ...returned]);
    if (multis === undefined) {
      // The txns are unknown, as after a reconnection, so any other change may belong to a new deletion.
      const hasNewDeletion = [...deleted].some((path) => !this.held.has(path));
      return hasNewDeletion && vanished.size + written.size > 0 ? "wait" : "hold";
    }
    const inSameTxn = multis.flatMap(({ paths }) => (paths.some((path) => deleted.has(path)) ? paths : []));
    // A recursive delete writes nothing. It does delete ephemerals, whose files are never held back.
    if (inSameTxn.some((path) => written.has(path))) return "delete";
    return inSameTxn.some((path) => vanished.has(path)) ? "wait" : "hold";
  }

  #release(): void {
    this.held = new Set();
    this.releaseAtMs = Infinity;
    this.#deleted.clear();
    this.#created.clear();
  }
}
