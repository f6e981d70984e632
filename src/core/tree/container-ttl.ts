import type { Instant } from "../../base/ports.ts";
import type { DataTree } from "./data-tree.ts";
import type { NodeRef } from "./tree-types.ts";
import { ZnodeAges } from "./znode-ages.ts";

/** How many znodes one step examines. This keeps a step well under a millisecond. */
const SLICE_ZNODES = 1000;
/** The most deletions that one step proposes, even if it runs late. */
const DELETIONS_PER_STEP_MAX = 100;
/** In a shorter round nothing is overdue, however short the check interval is. */
const OVERDUE_MS_MIN = 10_000;
const MINUTE_MS = 60_000;

/** The default of `znode.container.maxPerMinute`, with which deletions are not spaced. */
const UNLIMITED_PER_MINUTE = 2 ** 31 - 1;

export interface ContainerReaperOptions {
  /** `znode.container.checkIntervalMs`, 60000 by default: pause between two rounds. */
  readonly containerCheckIntervalMs: number;
  /** `znode.container.maxPerMinute`: deletions are spaced by 60000 / this many ms. */
  readonly maxPerMinute: number;
  /**
   * `znode.container.maxNeverUsedIntervalMs`: how long a container that never had a child is kept. Default 0, forever.
   */
  readonly maxNeverUsedIntervalMs: number;
}

/**
 * Whether a znode should be deleted (client-protocol 4.5). It must have no children, and be either a container that
 * once had a child or has waited too long for one, or a TTL znode that has not been modified within its TTL.
 */
export function isReapable(
  tree: DataTree,
  row: NodeRef,
  ageMs: number,
  maxNeverUsedIntervalMs: number,
): boolean {
  if (tree.numChildren(row) > 0) return false;
  switch (tree.ownerKind(row)) {
    case "container":
      return tree.cversion(row) > 0 || (maxNeverUsedIntervalMs !== 0 && ageMs > maxNeverUsedIntervalMs);
    case "ttl": {
      const ttlMs = tree.ttlMs(row);
      return ttlMs !== 0 && ageMs > ttlMs;
    }
    default:
      return false;
  }
}

/**
 * Scans for znodes to delete, in slices so that even a million TTL znodes do not block requests. Znodes created or
 * deleted between slices may or may not be visited, and either is correct.
 */
export class ReapableScan {
  readonly #tree: DataTree;
  readonly #maxNeverUsedIntervalMs: number;
  readonly #ages: ZnodeAges;
  readonly #rows: Iterator<NodeRef>;
  /** How many of the examined znodes were not deletable. */
  kept = 0;

  constructor(tree: DataTree, maxNeverUsedIntervalMs: number, ages: ZnodeAges = new ZnodeAges(tree)) {
    this.#tree = tree;
    this.#ages = ages;
    this.#maxNeverUsedIntervalMs = maxNeverUsedIntervalMs;
    this.#rows = rowsOf(tree);
  }

  /** Examines up to `count` znodes and adds the deletable paths to `found`. Returns false when the scan is finished. */
  collect(count: number, now: Instant, found: string[]): boolean {
    for (let i = 0; i < count; i++) {
      const next = this.#rows.next();
      if (next.done === true) return false;
      if (
        isReapable(this.#tree, next.value, this.#ages.ageMs(next.value, now), this.#maxNeverUsedIntervalMs)
      ) {
        found.push(this.#tree.pathOf(next.value));
      } else this.kept++;
    }
    return true;
  }
}

function* rowsOf(tree: DataTree): Iterator<NodeRef> {
  yield* tree.containers;
  yield* tree.ttlZnodes;
}

/**
 * Schedules the deletion of empty containers and expired TTL znodes, on a leader or standalone server. Call {@link
 * step} at {@link nextDeadline} and propose a deleteContainer for each path it returns. That request fails if the
 * znode has changed. A failure can be ignored, because the next round will revisit the znode.
 */
export class ContainerReaper {
  readonly #tree: DataTree;
  readonly #options: ContainerReaperOptions;
  readonly #ages: ZnodeAges;
  readonly #spacingMs: number;
  #scan: ReapableScan | undefined;
  #found: string[] = [];
  /** How many paths in {@link #found} have been proposed or skipped. */
  #handled = 0;
  #roundStartMs = 0;
  #nextRoundMs: number;
  #nextDeletionMs: number;

  constructor(tree: DataTree, options: ContainerReaperOptions, now: Instant) {
    this.#tree = tree;
    this.#options = options;
    this.#ages = new ZnodeAges(tree);
    this.#spacingMs = options.maxPerMinute >= UNLIMITED_PER_MINUTE ? 0 : MINUTE_MS / options.maxPerMinute;
    this.#nextRoundMs = now.elapsedMs + options.containerCheckIntervalMs;
    this.#nextDeletionMs = now.elapsedMs;
  }

  /** When to call {@link step} next, as `elapsedMs`. It can be in the past while a scan is in progress. */
  get nextDeadline(): number {
    if (this.#handled < this.#found.length) return this.#nextDeletionMs;
    return this.#scan === undefined ? this.#nextRoundMs : this.#nextDeletionMs;
  }

  /** Estimates the deletable znodes if the current round outlasts the check interval. Otherwise it returns 0. */
  overdue(nowMs: number): number {
    const { containers, ttlZnodes } = this.#tree;
    const waiting = this.#found.length - this.#handled;
    const unexamined =
      this.#scan === undefined ? 0 : containers.size + ttlZnodes.size - this.#scan.kept - waiting;
    const count = waiting + Math.round((Math.max(0, unexamined) * this.#found.length) / SLICE_ZNODES);
    const roundMs = nowMs - this.#roundStartMs + count * this.#spacingMs;
    return roundMs > Math.max(OVERDUE_MS_MIN, this.#options.containerCheckIntervalMs) ? count : 0;
  }

  /** Advances the scan and returns the paths to delete now, usually none. */
  step(now: Instant): readonly string[] {
    if (this.#handled === this.#found.length) this.#lookFurther(now);
    return this.#takeDue(now);
  }

  #lookFurther(now: Instant): void {
    if (this.#scan === undefined) {
      if (now.elapsedMs < this.#nextRoundMs) return;
      this.#scan = new ReapableScan(this.#tree, this.#options.maxNeverUsedIntervalMs, this.#ages);
      this.#roundStartMs = now.elapsedMs;
      // Schedule from the planned time rather than from now, so that rounds do not drift. Missed rounds are skipped.
      const { containerCheckIntervalMs } = this.#options;
      this.#nextRoundMs +=
        containerCheckIntervalMs *
        Math.max(1, Math.ceil((now.elapsedMs - this.#nextRoundMs) / containerCheckIntervalMs));
    }
    this.#found = [];
    this.#handled = 0;
    if (!this.#scan.collect(SLICE_ZNODES, now, this.#found)) {
      this.#scan = undefined;
      this.#ages.mark(now.elapsedMs);
    }
    this.#nextDeletionMs = Math.max(this.#nextDeletionMs, now.elapsedMs);
  }

  #takeDue(now: Instant): readonly string[] {
    const due: string[] = [];
    while (this.#handled < this.#found.length && due.length < DELETIONS_PER_STEP_MAX) {
      if (this.#nextDeletionMs > now.elapsedMs) break;
      const path = this.#found[this.#handled++]!;
      // Check again, because the znode may have been modified or given a child since the scan.
      const row = this.#tree.lookup(path);
      if (
        row < 0 ||
        !isReapable(this.#tree, row, this.#ages.ageMs(row, now), this.#options.maxNeverUsedIntervalMs)
      )
        continue;
      due.push(path);
      this.#nextDeletionMs += this.#spacingMs;
    }
    return due;
  }
}
