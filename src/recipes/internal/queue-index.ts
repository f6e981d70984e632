import type { Stat } from "../../client/index.ts";
import type { Deadline } from "./deadline.ts";
import type { QueueReads, QueueSample } from "./queue-reads.ts";
import { creationCount, isCounterAtEnd } from "./sequence-end.ts";
import { SortedNames } from "./sorted-names.ts";

const SEQUENCE_DIGITS = 10;
/** Testing for one name takes about as many bytes as listing this many. */
const TEST_COST = 3;
/** How many items other consumers may take during one round trip without causing a new listing. */
const LOOKAHEAD = 4;

/** Where a consumer starts to claim items. */
export interface QueueHead {
  /** The name before the first candidate, or "" to start at the beginning. */
  readonly after: string;
  /** Whether other consumers took items while the head was being located. */
  readonly isContended: boolean;
}

export const FIRST: QueueHead = { after: "", isContended: false };

/**
 * A listing of a queue that is kept up to date without listing again. The parents' Stats give the number of available
 * items and the sequence numbers of new ones. Consumers take items in order, so if fewer are available than the index
 * has, the first ones are gone. The index only chooses candidates: a write decides who gets an item.
 */
export class QueueIndex {
  readonly available: SortedNames;
  readonly #reads: QueueReads;
  /** Items that are locked or deleted. A locked one may become available again. */
  readonly #unavailable: Set<string>;
  /** The names without their sequence numbers. Each priority has its own. */
  readonly #prefixes: readonly string[];
  /** The number of children that are not items. */
  readonly #foreignCount: number;
  #stat: Stat;
  /** The first sequence number that the index does not cover. */
  #nextSequence: number;
  /** How many more names may be tested by `#reconcile` before a new listing is cheaper. */
  #testsLeft: number;

  constructor(reads: QueueReads, stat: Stat, names: readonly string[], locked: ReadonlySet<string>) {
    this.#reads = reads;
    this.available = new SortedNames(names.filter((name) => !locked.has(name)));
    this.#unavailable = new Set(names.filter((name) => locked.has(name)));
    this.#prefixes = [...new Set(names.map((name) => name.slice(0, -SEQUENCE_DIGITS)))];
    this.#foreignCount = stat.numChildren - names.length;
    this.#stat = stat;
    this.#nextSequence = creationCount(stat);
    this.#testsLeft = names.length / TEST_COST;
  }

  /** The latest Stat of the items' parent. */
  get stat(): Stat {
    return this.#stat;
  }

  markUnavailable(name: string): void {
    this.available.delete(name);
    this.#unavailable.add(name);
  }

  markAvailable(name: string): void {
    this.#unavailable.delete(name);
    this.available.add(name);
  }

  /**
   * Updates the index, or resolves with undefined if the queue has to be listed again.
   * @param skippedCount how many available items the consumer leaves to others
   */
  async locateHead(skippedCount: number, deadline: Deadline): Promise<QueueHead | undefined> {
    // Bounds the memory of a queue that never gets short.
    if (this.#unavailable.size > 2 * this.#stat.numChildren) return undefined;
    let position = 0;
    let availableHead: string | undefined;
    for (let isFirst = true; ; isFirst = false) {
      const [previous, head] = [this.available.all[position - 1], this.available.all[position]];
      const boundary = [previous, head].filter((name) => name !== undefined);
      const newCount = creationCount(this.#stat) - this.#nextSequence;
      if (newCount < 0 || newCount * this.#prefixes.length * TEST_COST > this.#stat.numChildren)
        return undefined;
      const guessed = this.#nextNames(newCount);
      const sample = await this.#sample([...boundary, ...guessed], boundary, deadline);
      if (sample === undefined) return undefined;
      const added = guessed.filter((name) => sample.existing.has(name));
      for (const name of added) this.available.add(name);
      this.#nextSequence += newCount;

      const gone = this.available.all.length - (this.#itemCount - sample.lockCount);
      const isCurrent = gone === position && creationCount(sample.stat) === this.#nextSequence;
      const isAvailable = (name: string): boolean => sample.existing.has(name) && !sample.locked.has(name);
      if (isFirst && !isCurrent && gone >= 0) {
        if (head !== undefined && isAvailable(head)) availableHead = head;
        position = gone;
        continue;
      }
      // The first sample disproves the counters if an item that they give as gone was available.
      const skipsHead = availableHead !== undefined && previous !== undefined && availableHead <= previous;
      const isInOrder =
        !skipsHead &&
        gone >= position &&
        added.length === newCount &&
        (previous === undefined || (!isAvailable(previous) && this.available.all[position - 1] === previous));
      if (isInOrder && gone > position)
        return { after: this.available.all[gone - 1] ?? "", isContended: true };
      if (!isInOrder || (head !== undefined && !isAvailable(head)))
        return this.#reconcile(Math.max(0, gone, position) + skippedCount + LOOKAHEAD, deadline);
      for (const name of this.available.shift(position)) this.#unavailable.add(name);
      return FIRST;
    }
  }

  /** The number of existing items among the sequence numbers that the index covers. */
  get #itemCount(): number {
    return this.#stat.numChildren - this.#foreignCount - (creationCount(this.#stat) - this.#nextSequence);
  }

  #nextNames(count: number): string[] {
    const suffixes = Array.from({ length: count }, (_, at) =>
      String(this.#nextSequence + at).padStart(SEQUENCE_DIGITS, "0"),
    );
    return this.#prefixes.flatMap((prefix) => suffixes.map((suffix) => prefix + suffix));
  }

  /** Finds items that were released or taken out of order, among the unavailable and the first `count` others. */
  async #reconcile(count: number, deadline: Deadline): Promise<QueueHead | undefined> {
    const names = [...this.#unavailable, ...this.available.all.slice(0, count)];
    this.#testsLeft -= names.length;
    if (this.#testsLeft < 0) return undefined;
    const [locked, sample] = await Promise.all([
      this.#reads.locks(deadline),
      this.#sample(names, [], deadline),
    ]);
    if (sample === undefined) return undefined;
    this.#unavailable.clear();
    this.available.shift(count);
    for (const name of sample.existing) {
      if (locked.has(name)) this.#unavailable.add(name);
      else this.available.add(name);
    }
    for (const name of locked) if (this.available.delete(name)) this.#unavailable.add(name);
    // Otherwise an item has a new priority, or one further back was deleted.
    return this.available.all.length + this.#unavailable.size === this.#itemCount ? FIRST : undefined;
  }

  async #sample(
    items: readonly string[],
    locks: readonly string[],
    deadline: Deadline,
  ): Promise<QueueSample | undefined> {
    const sample = await this.#reads.sample(items, locks, deadline);
    if (sample?.stat.czxid !== this.#stat.czxid || sample.stat.pzxid < this.#stat.pzxid) return undefined;
    this.#stat = sample.stat;
    return isCounterAtEnd(sample.stat) ? undefined : sample;
  }
}
