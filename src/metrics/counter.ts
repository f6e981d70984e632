import type { Series } from "./metric-family.ts";

/** A number that only grows. */
export class MetricCounter {
  value = 0;

  add(amount: number): void {
    this.value += amount;
  }
}

/** Implements `srst` for counters: a reset remembers their values, and later readings subtract those. */
export class ResettableCounters {
  readonly #read: () => Series<number>;
  #atReset = new Map<string | number | null, number>();

  constructor(read: () => Series<number>) {
    this.#read = read;
  }

  reset(): void {
    this.#atReset = new Map(this.#read());
  }

  *series(): Series<number> {
    for (const [key, value] of this.#read()) yield [key, value - (this.#atReset.get(key) ?? 0)];
  }
}
