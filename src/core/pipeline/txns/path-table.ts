const SLOTS_MIN = 64;
/** A larger table is dropped when it becomes empty. */
const SLOTS_KEPT_MAX = 16 * 1024;

/** What a {@link PathTable} holds. */
export interface PathEntry {
  readonly path: string;
  /** Any int32 that depends only on the path, and that clients cannot predict. */
  readonly hash: number;
}

/**
 * Finds entries by their path, with open addressing. A Map is several times slower for entries that come and go: it
 * hashes each new string in the runtime, and keeps replacing its table (decision 31).
 */
export class PathTable<T extends PathEntry> {
  #slots = emptySlots<T>(SLOTS_MIN);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(path: string, hash: number): T | undefined {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = hash & mask; ; at = (at + 1) & mask) {
      const entry = slots[at];
      if (entry === undefined || (entry.hash === hash && entry.path === path)) return entry;
    }
  }

  /** Adds an entry whose path is not in the table. */
  add(entry: T): void {
    if (++this.#size * 2 > this.#slots.length) this.#grow();
    put(this.#slots, entry);
  }

  /** Removes an entry that is in the table. */
  remove(entry: T): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let hole = entry.hash & mask;
    while (slots[hole] !== entry) hole = (hole + 1) & mask;
    // Later entries move back, so that a search does not stop at the hole and miss them.
    for (
      let at = (hole + 1) & mask, next = slots[at];
      next !== undefined;
      at = (at + 1) & mask, next = slots[at]
    ) {
      if (((at - next.hash) & mask) < ((at - hole) & mask)) continue;
      slots[hole] = next;
      hole = at;
    }
    slots[hole] = undefined;
    if (--this.#size === 0 && slots.length > SLOTS_KEPT_MAX) this.#slots = emptySlots(SLOTS_MIN);
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = emptySlots(old.length * 2);
    for (const entry of old) if (entry !== undefined) put(this.#slots, entry);
  }
}

function emptySlots<T>(count: number): (T | undefined)[] {
  return new Array<T | undefined>(count).fill(undefined);
}

function put<T extends PathEntry>(slots: (T | undefined)[], entry: T): void {
  const mask = slots.length - 1;
  let at = entry.hash & mask;
  while (slots[at] !== undefined) at = (at + 1) & mask;
  slots[at] = entry;
}
