import type { Rng } from "../../src/base/ports.ts";
import type { WorkloadClient } from "../run/ensemble-workload.ts";
import type { VirtualClock } from "../virtual/virtual-clock.ts";
import type { Mode } from "./mode.ts";

export interface ModeClientsOptions {
  readonly rng: Rng;
  readonly clock: VirtualClock;
  readonly mode: Mode;
  /** Returns the isolated server. Half of the clients know only that one. */
  readonly isolatedHost: () => string | undefined;
  /** Creates a new client that connects to `host`, or to any server if `host` is undefined. */
  readonly create: (name: string, host: string | undefined) => WorkloadClient;
}

const PAUSE_MS = 1_500;
const STAY_MS = 2_500;

/**
 * Starts short-lived clients that disappear without closing their sessions. They are needed because a read-only server
 * accepts only new clients if it lags behind or if sessions are global.
 */
export class ModeClients {
  readonly #options: ModeClientsOptions;
  #count = 0;
  #hasEnded = false;
  #present: WorkloadClient | undefined;

  constructor(options: ModeClientsOptions) {
    this.#options = options;
  }

  /** Starts one client after another until {@link stop}. Does nothing without read-only mode or local sessions. */
  start(): void {
    const { rng, clock, mode, isolatedHost, create } = this.#options;
    if (!mode.hasReadOnly && mode.sessions === "global") return;
    const come = (): void => {
      if (this.#hasEnded) return;
      this.#present = create(`v${++this.#count}`, rng.below(2) === 0 ? isolatedHost() : undefined);
      void this.#present.run();
      clock.after(500 + rng.below(STAY_MS), () => {
        this.#present?.kill();
        if (!this.#hasEnded) clock.after(rng.below(PAUSE_MS), come);
      });
    };
    clock.after(rng.below(PAUSE_MS), come);
  }

  stop(): void {
    this.#hasEnded = true;
    this.#present?.kill();
  }
}
