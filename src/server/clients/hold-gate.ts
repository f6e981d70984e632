import type { Timer } from "../../base/ports.ts";
import type { PeerStats } from "../../core/zab/peer-stats.ts";
import { sleep } from "../timers.ts";

const POLL_MS = 5;

/** A member that can hold its clients during an election. */
export interface HoldSource {
  isHolding(): boolean;
  readonly stats: PeerStats["holds"];
}

/**
 * Lets the services that reply to clients outside of the state machine wait while a member holds its clients.
 * A standalone server has none.
 */
export class HoldGate {
  readonly #source: HoldSource;
  readonly #timer: Timer;
  #polled: Promise<void> | undefined;

  constructor(source: HoldSource, timer: Timer) {
    this.#source = source;
    this.#timer = timer;
  }

  get isHolding(): boolean {
    return this.#source.isHolding();
  }

  get stats(): HoldSource["stats"] {
    return this.#source.stats;
  }

  /** Resolves when no clients are held. The member then serves again, or has given up on them. */
  async passed(): Promise<void> {
    while (this.isHolding) await (this.#polled ??= this.#pause());
  }

  async #pause(): Promise<void> {
    await sleep(this.#timer, POLL_MS);
    this.#polled = undefined;
  }
}
