const SLOTS_MIN = 4;
/** A larger ring is dropped when it becomes empty. */
const SLOTS_KEPT_MAX = 1024;

/** A queue in a ring buffer. It keeps no references to removed elements. */
export class Fifo<T> {
  /** Its length is 0 or a power of two. */
  #slots: (T | undefined)[] = [];
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    if (this.#length === this.#slots.length) this.#grow();
    this.#slots[this.#slotOf(this.#length++)] = item;
  }

  /** The oldest element, or undefined. */
  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#slots[this.#head];
  }

  /** Returns the element at index `at`, where 0 is the oldest. */
  at(at: number): T | undefined {
    return at >= 0 && at < this.#length ? this.#slots[this.#slotOf(at)] : undefined;
  }

  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#slots[this.#head];
    this.#slots[this.#head] = undefined;
    this.#head = this.#slotOf(1);
    if (--this.#length === 0 && this.#slots.length > SLOTS_KEPT_MAX) this.drain();
    return item;
  }

  /** Removes and returns all elements, oldest first. */
  drain(): T[] {
    const items = [...this];
    this.#slots = [];
    this.#head = this.#length = 0;
    return items;
  }

  *[Symbol.iterator](): Iterator<T> {
    for (let at = 0; at < this.#length; at++) yield this.at(at)!;
  }

  /** Drops the newest elements, keeping the oldest `length`. */
  truncate(length: number): void {
    while (this.#length > length) this.#slots[this.#slotOf(--this.#length)] = undefined;
  }

  #slotOf(at: number): number {
    return (this.#head + at) & (this.#slots.length - 1);
  }

  #grow(): void {
    const slots = new Array<T | undefined>(Math.max(SLOTS_MIN, 2 * this.#length)).fill(undefined);
    for (let at = 0; at < this.#length; at++) slots[at] = this.at(at);
    this.#slots = slots;
    this.#head = 0;
  }
}
