import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";

/** Random choices that are the same for the same seed. */
export class SeededRandom {
  readonly rng: Rng;

  constructor(seed: number) {
    this.rng = createPrng(seed);
  }

  oneIn(count: number): boolean {
    return this.rng.below(count) === 0;
  }

  pick<const T>(choices: readonly T[]): T {
    return choices[this.rng.below(choices.length)]!;
  }

  /** A list of 0 to `lengthMax` values. */
  upTo<T>(lengthMax: number, make: () => T): T[] {
    return Array.from({ length: this.rng.below(lengthMax + 1) }, make);
  }

  /** Calls one of the functions, with a probability in proportion to its weight. */
  weighted<T>(...choices: (readonly [weight: number, make: () => T])[]): T {
    let rest = this.rng.below(choices.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, make] of choices) {
      rest -= weight;
      if (rest < 0) return make();
    }
    throw new Error("At least one weight must be positive.");
  }
}
