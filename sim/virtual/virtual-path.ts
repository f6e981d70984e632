import type { Rng } from "../../src/base/ports.ts";

/** A machine on the network. */
export interface Reachable {
  /** False while the machine has no power. */
  readonly isUp: boolean;
}

/** One direction between two machines: how long bytes take, and whether any arrive. */
export class VirtualPath {
  /** Added to every delay, ms. */
  slowerByMs = 0;
  /** The bandwidth in bytes per ms, or Infinity if it is unlimited. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  readonly #ends: readonly [Reachable, Reachable];
  readonly #rng: Rng;
  readonly #delayMsMax: number;
  #isCut = false;

  constructor(ends: readonly [Reachable, Reachable], rng: Rng, delayMsMax: number) {
    this.#ends = ends;
    this.#rng = rng;
    this.#delayMsMax = delayMsMax;
  }

  /** Whether the path drops all traffic. As in TCP, data is retransmitted when it recovers, unless that times out. */
  get isCut(): boolean {
    return this.#isCut || !this.#ends[0].isUp || !this.#ends[1].isUp;
  }

  cut(): void {
    this.#isCut = true;
  }

  /** Picks the delay for the next `bytes` bytes. It is usually short and occasionally long. */
  delayMs(bytes: number): number {
    const long = this.#rng.below(32) === 0 ? this.#rng.below(this.#delayMsMax * 8 + 1) : 0;
    return this.#rng.below(this.#delayMsMax + 1) + long + this.slowerByMs + bytes / this.bytesPerMs;
  }

  restore(): void {
    this.#isCut = false;
    this.slowerByMs = 0;
    this.bytesPerMs = Number.POSITIVE_INFINITY;
  }
}
