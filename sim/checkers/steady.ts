import type { Checker, Observation } from "../observe/observation.ts";

/** quorum-protocol 3.14: without faults no client is disconnected, even when an epoch runs out of zxids. */
export class Steady implements Checker {
  readonly name = "steady";
  readonly kinds = ["state", "steady"] as const;
  #clients: ReadonlySet<string> = new Set();

  see(seen: Observation): string | undefined {
    if (seen.kind === "steady") this.#clients = new Set(seen.clients);
    if (seen.kind !== "state" || !this.#clients.has(seen.client)) return undefined;
    return seen.state === "connected" ? undefined : `${seen.client} is ${seen.state}, and nothing is wrong`;
  }
}
