/** Distributes consecutive seeds to several threads, and tracks where an interrupted run has to resume. */
export class SeedRange {
  readonly #end: number;
  readonly #running = new Set<number>();
  #next: number;
  #isInterrupted = false;

  constructor(first: number, count: number) {
    this.#next = first;
    this.#end = first + count;
  }

  /** The seeds from the first unfinished one on. */
  get remaining(): { readonly first: number; readonly count: number } {
    const first = Math.min(this.#next, ...this.#running);
    return { first, count: this.#end - first };
  }

  /** Returns the next seed, or undefined if no more should start. */
  begin(): number | undefined {
    if (this.#isInterrupted || this.#next === this.#end) return undefined;
    this.#running.add(this.#next);
    return this.#next++;
  }

  finished(seed: number): void {
    this.#running.delete(seed);
  }

  interrupt(): void {
    this.#isInterrupted = true;
  }
}
