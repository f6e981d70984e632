import { Histogram } from "./histogram.ts";

/** Count, sum, minimum, maximum and quantiles of whole numbers. All of them are 0 until a value is added. */
export class Summary {
  readonly #histogram = new Histogram();
  #sum = 0;
  #max = 0;
  #min = Number.POSITIVE_INFINITY;
  /** The requests of one turn mostly have the same latency, so a repeated value is only counted, and entered later. */
  #latest = 0;
  #repeats = 0;
  /** Copies of the histogram from the last two calls of {@link rotate}. */
  #older: Histogram | undefined;
  #newer: Histogram | undefined;

  /** Adds a value of 0 or more. A fraction is cut off, because Apache counts whole numbers. */
  add(value: number): void {
    if (value !== this.#latest) {
      this.#enterRepeats();
      this.#latest = value;
    }
    this.#repeats++;
  }

  #enterRepeats(): void {
    if (this.#repeats === 0) return;
    const whole = Math.floor(this.#latest);
    this.#sum += whole * this.#repeats;
    if (whole < this.#min) this.#min = whole;
    if (whole > this.#max) this.#max = whole;
    this.#histogram.add(whole, this.#repeats);
    this.#repeats = 0;
  }

  /** The values up to now. Get it again after adding more. */
  get histogram(): Histogram {
    this.#enterRepeats();
    return this.#histogram;
  }

  get count(): number {
    return this.histogram.total;
  }

  get sum(): number {
    this.#enterRepeats();
    return this.#sum;
  }

  get max(): number {
    this.#enterRepeats();
    return this.#max;
  }

  get min(): number {
    return this.count === 0 ? 0 : this.#min;
  }

  get mean(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }

  /** The quantiles of all values. `shares` are between 0 and 1, in ascending order. */
  quantiles(shares: readonly number[]): number[] {
    return this.#withinRange(this.histogram.quantiles(shares));
  }

  /** The quantiles of the current and the previous period (see {@link rotate}). NaN if they have no values. */
  recentQuantiles(shares: readonly number[]): number[] {
    const recent = this.histogram.since(this.#older);
    return recent.total === 0 ? shares.map(() => Number.NaN) : this.#withinRange(recent.quantiles(shares));
  }

  /** Starts a new period for {@link recentQuantiles}. */
  rotate(): void {
    this.#older = this.#newer;
    if (this.#newer?.total !== this.count) this.#newer = this.histogram.copy();
  }

  reset(): void {
    this.#repeats = this.#sum = this.#max = 0;
    this.#min = Number.POSITIVE_INFINITY;
    this.#older = this.#newer = undefined;
    this.histogram.reset();
  }

  /** The histogram reports the middle of a bucket, which can lie outside of the values that were added. */
  #withinRange(values: readonly number[]): number[] {
    return values.map((value) => Math.round(Math.min(Math.max(value, this.min), this.max)));
  }
}
