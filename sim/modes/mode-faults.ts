import type { Rng } from "../../src/base/ports.ts";
import type { Trace } from "../observe/trace.ts";
import type { VirtualClock } from "../virtual/virtual-clock.ts";
import type { VirtualNetwork } from "../virtual/virtual-network.ts";
import type { Mode } from "./mode.ts";

export interface ModeFaultsOptions {
  readonly rng: Rng;
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  /** The hosts of the servers and of the clients. */
  readonly hosts: readonly string[];
  readonly clients: readonly string[];
  readonly trace: Trace;
  readonly mode: Mode;
}

/** An isolated server needs at least two seconds to enter read-only mode. */
const ASIDE_MS_MIN = 3_000;
const ASIDE_MS = 5_000;
const ASIDE_PAUSE_MS = 3_000;
const CLIENT_RESET_PAUSE_MS = 4_000;

/** Injects the additional faults that exercise a mode. Healing the general faults heals these too. */
export class ModeFaults {
  readonly #options: ModeFaultsOptions;
  readonly counts = new Map<string, number>();
  /** The server that is isolated from the others. */
  isolatedHost: string | undefined;
  #hasEnded = false;

  constructor(options: ModeFaultsOptions) {
    this.#options = options;
  }

  /** Injects faults until {@link stop} is called. */
  start(): void {
    const { hasReadOnly, sessions } = this.#options.mode;
    if (hasReadOnly) this.#again(ASIDE_PAUSE_MS, () => this.#serverAside());
    if (hasReadOnly || sessions !== "global") this.#again(CLIENT_RESET_PAUSE_MS, () => this.#clientReset());
  }

  stop(): void {
    this.#hasEnded = true;
  }

  #serverAside(): void {
    const { rng, hosts, network } = this.#options;
    if (this.isolatedHost !== undefined) return;
    const host = hosts[rng.below(hosts.length)]!;
    const others = hosts.filter((other) => other !== host);
    const ms = ASIDE_MS_MIN + rng.below(ASIDE_MS);
    this.#recordFault("server aside", `${host} is cut off from the other servers for ${ms} ms`);
    for (const other of others) {
      network.cut(host, other);
      network.cut(other, host);
    }
    this.isolatedHost = host;
    this.#later(ms, () => {
      this.isolatedHost = undefined;
      for (const other of others) network.heal(host, other);
    });
  }

  #clientReset(): void {
    const { rng, hosts, clients, network } = this.#options;
    const client = clients[rng.below(clients.length)]!;
    this.#recordFault("client reset", `connections of ${client} are reset`);
    for (const host of hosts) network.reset(client, host);
  }

  #recordFault(name: string, text: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    this.#options.trace.logEvent("FAULT", text);
  }

  #again(pauseMs: number, inject: () => void): void {
    this.#later(this.#options.rng.below(pauseMs), () => {
      inject();
      this.#again(pauseMs, inject);
    });
  }

  #later(ms: number, then: () => void): void {
    this.#options.clock.after(ms, () => {
      if (!this.#hasEnded) then();
    });
  }
}
