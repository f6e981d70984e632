import type { Rng } from "../../../base/ports.ts";
import type { ConnectionThrottleOptions } from "../server-options.ts";

/** The kind of session that a ConnectRequest requests. Each kind has its own cost in tokens. */
export type ConnectKind = "global" | "renew" | "local";

/**
 * Rate-limits new connections with a token bucket, combined with random dropping by the BLUE algorithm (client-protocol
 * 7.6, `connection_throttle_*`).
 */
export class ConnectionThrottle {
  readonly #options: ConnectionThrottleOptions;
  readonly #rng: Rng;
  /** Tokens that each kind costs. */
  readonly #costs: Readonly<Record<ConnectKind, number>>;
  readonly #tokensMax: number;
  readonly #fillCount: number;
  #tokens: number;
  #filledAtMs: number;
  /** When the drop probability was last updated. */
  #checkedAtMs: number;
  #dropProbability = 0;

  constructor(options: ConnectionThrottleOptions, rng: Rng, nowMs: number) {
    this.#options = options;
    this.#rng = rng;
    this.#costs = costsOf(options);
    this.#tokensMax = options.tokensMax * this.#costs.global;
    this.#fillCount = options.fillCount * this.#costs.global;
    this.#tokens = this.#tokensMax;
    this.#filledAtMs = nowMs;
    this.#checkedAtMs = nowMs;
  }

  /** How many tokens the bucket is short of being full. */
  get deficit(): number {
    return this.#tokensMax - this.#tokens;
  }

  /** The probability, from 0 to 1, that a new connection is dropped at random. */
  get dropProbability(): number {
    return this.#dropProbability;
  }

  /** Takes the tokens for one connection attempt. If it returns false, the caller must close the connection. */
  allows(kind: ConnectKind, nowMs: number): boolean {
    if (this.#tokensMax === 0) return true;
    this.#fill(nowMs);
    if (this.#options.freezeTimeMs !== -1 && this.#isDropped(nowMs)) return false;
    const needed = this.#costs[kind];
    if (this.#tokens < needed) return false;
    this.#tokens -= needed;
    return true;
  }

  #fill(nowMs: number): void {
    const sinceMs = nowMs - this.#filledAtMs;
    if (sinceMs <= this.#options.fillTimeMs) return;
    const refill = Math.floor((sinceMs * this.#fillCount) / this.#options.fillTimeMs);
    this.#tokens = Math.min(this.#tokens + refill, this.#tokensMax);
    this.#filledAtMs = nowMs;
  }

  /**
   * Decides at random whether to drop a connection. The probability is adjusted at most once per freeze time: it rises
   * if the bucket is empty and falls if the bucket is full enough.
   */
  #isDropped(nowMs: number): boolean {
    const { freezeTimeMs, dropIncrease, dropDecrease, decreaseRatio } = this.#options;
    if (nowMs - this.#checkedAtMs > freezeTimeMs) {
      this.#checkedAtMs = nowMs;
      if (this.#tokens === 0 && this.#dropProbability < 1) {
        this.#dropProbability = Math.min(this.#dropProbability + dropIncrease, 1);
      } else if (this.deficit <= Math.round(this.#tokensMax * decreaseRatio)) {
        this.#dropProbability = Math.max(this.#dropProbability - dropDecrease, 0);
      }
    }
    return this.#rng.uint32() / 0x1_0000_0000 < this.#dropProbability;
  }
}

/** Returns the token cost of each kind. A weight below that of a local session is raised to match it. */
function costsOf(options: ConnectionThrottleOptions): Readonly<Record<ConnectKind, number>> {
  if (!options.isWeighted) return { global: 1, renew: 1, local: 1 };
  const { globalSessionWeight, renewSessionWeight, localSessionWeight: local } = options;
  return { global: Math.max(globalSessionWeight, local), renew: Math.max(renewSessionWeight, local), local };
}
