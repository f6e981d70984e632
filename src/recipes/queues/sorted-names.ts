/** A set of names in ascending order. */
export class SortedNames {
  readonly #names: string[];

  constructor(names: readonly string[] = []) {
    this.#names = names.toSorted();
  }

  get all(): readonly string[] {
    return this.#names;
  }

  /** Returns the first name that is greater than `name`. */
  after(name: string): string | undefined {
    return this.#names[this.#countUpTo(name)];
  }

  has(name: string): boolean {
    return this.#names[this.#countUpTo(name) - 1] === name;
  }

  add(name: string): void {
    const at = this.#countUpTo(name);
    if (this.#names[at - 1] !== name) this.#names.splice(at, 0, name);
  }

  delete(name: string): void {
    const at = this.#countUpTo(name) - 1;
    if (this.#names[at] === name) this.#names.splice(at, 1);
  }

  #countUpTo(name: string): number {
    let low = 0;
    let high = this.#names.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#names[middle]! <= name) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
