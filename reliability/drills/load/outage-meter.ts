import type { Outages } from "../results/outcome.ts";

/** The longest time between two events, not counting pauses. */
class LongestGap {
  #lastMs: number | undefined;
  #longestMs = 0;

  ms(nowMs: number): number {
    return Math.round(Math.max(this.#longestMs, nowMs - (this.#lastMs ?? nowMs)));
  }

  mark(nowMs: number, isPaused = false): void {
    this.#longestMs = this.ms(nowMs);
    this.#lastMs = isPaused ? undefined : nowMs;
  }
}

/** Measures the longest outage of the service and of each client. A client has the id of its server. */
export class OutageMeter {
  readonly #service = new LongestGap();
  readonly #clients = new Map<number, LongestGap>();

  /** Ends the current outage of the service and of these clients. */
  mark(nowMs: number, ids: Iterable<number>): void {
    this.#service.mark(nowMs);
    for (const id of ids) this.markClient(nowMs, id);
  }

  /** Ends the current outage of one client, or starts its measurement. */
  markClient(nowMs: number, id: number): void {
    this.#clients.getOrInsertComputed(id, () => new LongestGap()).mark(nowMs);
  }

  pause(nowMs: number): void {
    for (const gap of [this.#service, ...this.#clients.values()]) gap.mark(nowMs, true);
  }

  read(nowMs: number): Outages {
    return {
      longestOutageMs: this.#service.ms(nowMs),
      clientOutagesMs: Object.fromEntries([...this.#clients].map(([id, gap]) => [id, gap.ms(nowMs)])),
    };
  }
}
