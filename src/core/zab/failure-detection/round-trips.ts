/** How long a member's probes take. It outlasts the roles, because the next leader is behind the same network. */
export class RoundTrips {
  #lastMs = 0;
  #typicalMs = 0;

  /** The shorter of the last two, so that one pause of a leader does not count. */
  get typicalMs(): number {
    return this.#typicalMs;
  }

  add(ms: number): void {
    this.#typicalMs = Math.min(this.#lastMs, ms);
    this.#lastMs = ms;
  }
}
