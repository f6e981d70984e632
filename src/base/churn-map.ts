/** A smaller table is rebuilt so often that its deleted entries cost little. */
const SMALL_SIZE_MAX = 256;
/** How many different keys are deleted together. */
const BATCH_KEYS = 4096;

/**
 * A map that stays fast if it is large and the same keys are deleted and set again and again. V8 keeps a deleted entry
 * in its bucket until the table is rebuilt, so a `Map` searches one more entry for each time that a key has come and
 * gone. Here a key keeps its entry for a while, and so may keep its position in the order of iteration.
 */
export class ChurnMap<K, V extends NonNullable<unknown>> implements Iterable<[K, V]> {
  /** A deleted key has the value undefined. */
  readonly #entries = new Map<K, V | undefined>();
  /** The keys that have been deleted since the last batch. Some have been set again. */
  #batch: Set<K> | undefined;
  #deletedCount = 0;

  get size(): number {
    return this.#entries.size - this.#deletedCount;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  has(key: K): boolean {
    return this.#entries.get(key) !== undefined;
  }

  set(key: K, value: V): void {
    if (this.#deletedCount > 0 && this.#batch!.has(key) && !this.has(key)) this.#deletedCount--;
    this.#entries.set(key, value);
  }

  delete(key: K): boolean {
    if (this.#batch === undefined && this.#entries.size <= SMALL_SIZE_MAX) return this.#entries.delete(key);
    if (!this.has(key)) return false;
    this.#entries.set(key, undefined);
    this.#deletedCount++;
    this.#batch ??= new Set();
    if (this.#batch.add(key).size >= Math.min(BATCH_KEYS, this.size)) this.#deleteBatch(this.#batch);
    return true;
  }

  *keys(): IterableIterator<K> {
    for (const entry of this.#entries) if (entry[1] !== undefined) yield entry[0];
  }

  *[Symbol.iterator](): IterableIterator<[K, V]> {
    for (const entry of this.#entries) if (entry[1] !== undefined) yield entry as [K, V];
  }

  #deleteBatch(batch: Set<K>): void {
    for (const key of batch) if (!this.has(key)) this.#entries.delete(key);
    this.#batch = undefined;
    this.#deletedCount = 0;
  }
}

/** The keys of a {@link ChurnMap}, as a set. */
export class ChurnSet<K> implements Iterable<K> {
  readonly #keys = new ChurnMap<K, true>();

  get size(): number {
    return this.#keys.size;
  }

  has(key: K): boolean {
    return this.#keys.has(key);
  }

  add(key: K): this {
    this.#keys.set(key, true);
    return this;
  }

  delete(key: K): boolean {
    return this.#keys.delete(key);
  }

  [Symbol.iterator](): IterableIterator<K> {
    return this.#keys.keys();
  }
}
