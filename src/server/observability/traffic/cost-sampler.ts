import { createPrng } from "../../../base/prng.ts";

const PERIOD_MS = 1000;
/** After this many samples in one period, samples are taken a quarter as often. */
const SAMPLES_PER_STEP = 128;
const STEP_FACTOR = 4;

/**
 * Picks requests with a probability that is proportional to their cost. A quiet server counts every request. A busy one
 * counts about a thousand a second, and nearly all expensive ones. The weighted sums are unbiased estimates.
 */
export class CostSampler {
  /** The gaps are random, or a client with a regular pattern of requests would always show the same one. */
  readonly #rng = createPrng(1);
  #periodEndMs = 0;
  #samples = 0;
  /** The mean cost between two samples, or 0 while every request is one. */
  #meanGap = 0;
  #gap = 0;

  /** Returns how many such requests this one represents, or 0 if it is skipped. */
  weightOf(cost: number, nowMs: number): number {
    this.#gap -= cost;
    return this.#gap > 0 && nowMs < this.#periodEndMs ? 0 : this.#sample(cost, nowMs);
  }

  #sample(cost: number, nowMs: number): number {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#samples = this.#meanGap = 0;
    }
    const weight = this.#meanGap === 0 ? 1 : -1 / Math.expm1(-cost / this.#meanGap);
    if (++this.#samples % SAMPLES_PER_STEP === 0) this.#meanGap = Math.max(1, this.#meanGap) * STEP_FACTOR;
    this.#gap = -this.#meanGap * Math.log((this.#rng.uint32() + 1) / 2 ** 32);
    return weight;
  }
}
