/**
 * The round-trip time of this member's probes to its leader (`leader-probes.ts`). The time limits of a leader change
 * grow with it, so that a slow network is not taken for a failure. It is kept across roles, as an estimate for the next
 * leader.
 */
export class RoundTrips {
  #lastMs = 0;
  #typicalMs = 0;

  /** The shorter of the last two round trips, so that one pause of a leader does not count. */
  get typicalMs(): number {
    return this.#typicalMs;
  }

  add(ms: number): void {
    this.#typicalMs = Math.min(this.#lastMs, ms);
    this.#lastMs = ms;
  }
}
