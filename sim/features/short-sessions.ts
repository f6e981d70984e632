import { TimedClient } from "../availability/timed-client.ts";
import type { Feature, FeatureContext } from "./feature.ts";

const TIMEOUT_MS = 1200;

/** Sessions that are shorter than `syncLimit`, so that only their leases keep them from expiring while connected. */
export class ShortSessions implements Feature {
  readonly weight = 0;
  readonly #context: FeatureContext;
  /** The client of each host. */
  readonly #clients = new Map<string, TimedClient>();
  #count = 0;
  #cancel: () => void;

  constructor(context: FeatureContext) {
    this.#context = context;
    this.#cancel = context.clock.after(TIMEOUT_MS, () => this.inject());
  }

  /** Replaces the sessions that have expired. It has its own timer, so that it displaces no fault. */
  inject(): void {
    for (const { host } of this.#context.members) {
      if (this.#clients.get(host)?.outcome.isExpired === false) continue;
      const options = { name: `l${++this.#count}`, hosts: [host], timeoutMs: TIMEOUT_MS, isWriter: false };
      this.#clients.set(host, new TimedClient(this.#context, options));
    }
    this.#cancel = this.#context.clock.after(TIMEOUT_MS / 2, () => this.inject());
  }

  stop(): void {
    this.#cancel();
    for (const client of this.#clients.values()) client.kill();
  }

  async finish(): Promise<void> {}
}
