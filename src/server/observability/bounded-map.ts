import { Fifo } from "../../base/fifo.ts";

/**
 * A map that keeps only the entries that were added last, so that requests which never finish cannot fill the memory.
 */
export class BoundedMap<Key, Value> {
  readonly #values = new Map<Key, Value>();
  readonly #order = new Fifo<Key>();
  readonly #entriesMax: number;

  constructor(entriesMax: number) {
    this.#entriesMax = entriesMax;
  }

  get(key: Key): Value | undefined {
    return this.#values.get(key);
  }

  /** Returns the evicted value, if there is one. */
  set(key: Key, value: Value): Value | undefined {
    const replaced = this.#values.get(key);
    this.#values.set(key, value);
    if (replaced !== undefined) return replaced;
    this.#order.push(key);
    if (this.#order.length <= this.#entriesMax) return undefined;
    const oldest = this.#order.shift()!;
    const dropped = this.#values.get(oldest);
    this.#values.delete(oldest);
    return dropped;
  }
}
