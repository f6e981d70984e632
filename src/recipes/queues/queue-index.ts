import type { Stat } from "../../client/index.ts";
import type { Deadline } from "../shared/deadline.ts";
import { creationCount, isCounterAtEnd } from "../shared/sequence-end.ts";
import type { QueueReads } from "./queue-reads.ts";
import { SortedNames } from "./sorted-names.ts";

const SEQUENCE_DIGITS = 10;
/** Testing for one name takes about as many bytes as listing this many. */
const TEST_COST = 3;
/** How many items are expected to be deleted during one round trip. */
const LOOKAHEAD = 4;
/** How many numbers are expected to be taken between a reservation and the creation of its item, at a low rate. */
const RESERVATION_MARGIN = 16;

/** `contended` means that other consumers took items during the update, and `stale` that a new listing is required. */
export type IndexUpdate = "current" | "contended" | "stale";

/**
 * A listing of a queue that is kept up to date without listing the items again. After an update it has every item that
 * existed when the update began, so claiming its names in order is equivalent to claiming those of a new listing:
 *
 * - A name is removed only when a read shows that it is gone. The parent's Stat counts deletions but does not name them.
 * - Every item that the Stat counts must be found under its sequence number, or the index is stale.
 * - Every update lists the locks.
 */
export class QueueIndex {
  readonly #reads: QueueReads;
  readonly #names: SortedNames;
  /** The names without their sequence numbers. Each priority has its own. */
  readonly #prefixes: readonly string[];
  /** The number of children that are not items. */
  readonly #foreignCount: number;
  /** The locks at the last read, and the items that were claimed since. */
  #locked: Set<string>;
  /** The latest claimed items that may still exist. Testing them in an update's first read usually saves the second. */
  #claimed: string[] = [];
  #stat: Stat;
  /** The first sequence number that the index does not cover. */
  #nextSequence: number;
  /** The number of items ever created that the index covers. */
  #coveredCount: number;
  #hasRivals = false;

  constructor(reads: QueueReads, stat: Stat, names: readonly string[], locked: Set<string>) {
    this.#reads = reads;
    this.#names = new SortedNames(names);
    this.#prefixes = [...new Set(names.map((name) => name.slice(0, -SEQUENCE_DIGITS)))];
    this.#foreignCount = stat.numChildren - names.length;
    this.#locked = locked;
    this.#stat = stat;
    this.#nextSequence = creationCount(stat);
    this.#coveredCount = this.createdCount;
  }

  /** The number of items that have ever been created. */
  get createdCount(): number {
    return creationCount(this.#stat) - this.#reads.reservationCount(this.#stat);
  }

  /** Whether other consumers took items between the last two updates. */
  get hasRivals(): boolean {
    return this.#hasRivals;
  }

  /** The latest Stat of the items' parent. */
  get stat(): Stat {
    return this.#stat;
  }

  /** Yields the unlocked names in order. Some may have been deleted. */
  *candidates(): Generator<string> {
    for (const name of this.#names.all) if (!this.#locked.has(name)) yield name;
  }

  /** Returns the first `count` candidates that are not `skipped`. */
  first(count: number, skipped: ReadonlySet<string>): string[] {
    const names: string[] = [];
    for (const name of this.candidates()) if (!skipped.has(name) && names.push(name) === count) break;
    return names;
  }

  /** Records that this consumer or another one has taken an item. The next update verifies it. */
  markClaimed(name: string): void {
    this.#locked.add(name);
    this.#claimed = [...this.#claimed, name].slice(-LOOKAHEAD);
  }

  /** Leaves out these items until the next update. */
  addLocks(names: ReadonlySet<string>): void {
    this.#locked = this.#locked.union(names);
  }

  /** Adds the new items, and removes deleted ones until the first `size` candidates that are not `skipped` exist. */
  async update(
    skipped: ReadonlySet<string>,
    deadline: Deadline,
    size = 1,
    isParallel = false,
  ): Promise<IndexUpdate> {
    const deletedBefore = this.#deletedCount;
    const takenBefore = this.#takenCount;
    // Where batches are taken, many of the locked items are finished between two updates.
    const tested = [...(isParallel ? this.#locked : this.#claimed), ...this.first(size, skipped)];
    if (isParallel && tested.length * TEST_COST > this.#stat.numChildren) return "stale";
    let existing = await this.#read(tested, deadline);
    const takenCount = this.#takenCount;
    this.#hasRivals = takenCount > takenBefore;
    let newCount = this.#newCount;
    if (existing !== undefined && newCount > 0 && this.#reads.reservationCount(this.#stat) > 0) {
      existing = await this.#addReserved(this.first(size + LOOKAHEAD, skipped), deadline);
      newCount = 0;
    }
    for (let lookahead = LOOKAHEAD; existing !== undefined && newCount >= 0; lookahead *= 2) {
      const isHeadKnown =
        this.#deletedCount === 0 || this.first(size, skipped).every((name) => existing!.has(name));
      if (isHeadKnown && newCount === 0) return this.#takenCount > takenCount ? "contended" : "current";

      const count = isHeadKnown
        ? size
        : size - 1 + Math.max(0, this.#deletedCount - deletedBefore) + lookahead;
      if ((count + newCount * this.#prefixes.length) * TEST_COST > this.#stat.numChildren) break;
      const guessed = this.#namesFrom(this.#nextSequence, newCount);
      existing = await this.#read([...this.first(count, skipped), ...guessed], deadline);
      const knownCount = this.#names.all.length;
      for (const name of guessed) if (existing?.has(name)) this.#names.add(name);
      // A missing item has been deleted or has a new priority, and only a listing shows which.
      if (this.#names.all.length !== knownCount + newCount) break;
      this.#nextSequence += newCount;
      this.#coveredCount += newCount;
      newCount = 0;
    }
    return "stale";
  }

  /**
   * Adds the new items of a queue in which numbers are reserved, and tests `head` too. Such an item appears later than its
   * number, so the search begins earlier. It may then find items that the last Stat has not counted, which could hide a
   * missing one. So it also looks ahead, and compares what it has found with the Stat of the same read.
   */
  async #addReserved(head: readonly string[], deadline: Deadline): Promise<ReadonlySet<string> | undefined> {
    const advance = creationCount(this.#stat) - this.#nextSequence;
    const margin = RESERVATION_MARGIN + advance;
    const count = advance + 2 * margin;
    if (count * this.#prefixes.length * TEST_COST > this.#stat.numChildren) return undefined;
    const guessed = this.#namesFrom(Math.max(0, this.#nextSequence - margin), count).filter(
      (name) => !this.#names.has(name),
    );
    const existing = await this.#read([...head, ...guessed], deadline);
    const found = guessed.filter((name) => existing?.has(name));
    if (found.length !== this.#newCount) return undefined;
    for (const name of found) this.#names.add(name);
    this.#coveredCount = this.createdCount;
    this.#nextSequence = creationCount(this.#stat);
    return existing;
  }

  /** The number of new items whose names are not known yet. */
  get #newCount(): number {
    return this.createdCount - this.#coveredCount;
  }

  /** The number of deletions whose names are not known yet. */
  get #deletedCount(): number {
    return this.#names.all.length + this.#foreignCount + this.#newCount - this.#stat.numChildren;
  }

  /** The number of children that are locked or have ever been deleted. */
  get #takenCount(): number {
    return this.createdCount - this.#stat.numChildren + this.#locked.size;
  }

  #namesFrom(sequence: number, count: number): string[] {
    const suffixes = Array.from({ length: count }, (_, at) =>
      String(sequence + at).padStart(SEQUENCE_DIGITS, "0"),
    );
    return this.#prefixes.flatMap((prefix) => suffixes.map((suffix) => prefix + suffix));
  }

  /** Refreshes the Stat and the locks. Resolves with the `names` that exist, or with undefined if the index is stale. */
  async #read(names: readonly string[], deadline: Deadline): Promise<ReadonlySet<string> | undefined> {
    const sample = await this.#reads.sample(names, deadline);
    if (sample?.stat.czxid !== this.#stat.czxid || sample.stat.pzxid < this.#stat.pzxid) return undefined;
    this.#stat = sample.stat;
    this.#locked = sample.locked;
    this.#claimed = this.#claimed.filter((name) => sample.locked.has(name));
    for (const name of names) if (!sample.existing.has(name)) this.#names.delete(name);
    return isCounterAtEnd(sample.stat) ? undefined : sample.existing;
  }
}
