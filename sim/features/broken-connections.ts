import { type Feature, type FeatureContext, pick } from "./feature.ts";

type Context = Pick<FeatureContext, "clock" | "logEvent" | "members" | "network" | "rng">;

const PAUSE_MS = 400;
const LOSS_MS = 40;
const DELAY_MS = 150;

/**
 * Breaks the connections of clients often, because the nemesis rarely hits one that has requests in flight. First either
 * the replies are lost, or the forwarded writes are delayed until the session has moved.
 */
export class BrokenConnections implements Feature {
  readonly weight = 0;
  readonly #context: Context;
  readonly #clients: readonly string[];
  #hasEnded = false;

  constructor(context: Context, clients: readonly string[]) {
    this.#context = context;
    this.#clients = clients;
    this.#injectLater();
  }

  #injectLater(): void {
    const { clock, rng } = this.#context;
    clock.after(rng.below(PAUSE_MS), () => {
      if (this.#hasEnded) return;
      this.inject();
      this.#injectLater();
    });
  }

  inject(): void {
    const { clock, logEvent, members, network, rng } = this.#context;
    const { host } = pick(members, rng)!;
    const delaysWrites = rng.below(2) === 0;
    const others = members.map((member) => member.host).filter((other) => other !== host);
    const cut = delaysWrites ? others : this.#clients;
    logEvent("FAULT", `${host} loses its clients, after a delay of what it sends to ${cut.join(", ")}`);
    for (const to of cut) network.cut(host, to);
    clock.after(rng.below(LOSS_MS), () => {
      for (const client of this.#clients) network.resetAt(client, host);
      clock.after(rng.below(DELAY_MS), () => {
        for (const to of cut) network.heal(host, to);
      });
    });
  }

  stop(): void {
    this.#hasEnded = true;
  }

  async finish(): Promise<void> {}
}
