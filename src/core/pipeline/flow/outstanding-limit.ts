import type { ServerStats } from "../accounting/server-stats.ts";
import type { LimitOptions } from "../server-options.ts";
import type { Turn } from "../turn.ts";

/** Below this share of a processor, the limit shrinks in proportion to the share. */
export const STARVED_SHARE: number = 1 / 2;
/** The limit does not shrink below this many requests, so that writes can still share their flushes. */
const REQUESTS_MIN = 64;
/** Each report that the leader is busy halves the limit this many times. The limit then doubles again every second. */
const HALVINGS_PER_REPORT = 2;
const HALVINGS_MAX = 5;
const DOUBLING_MS = 1000;

/**
 * Lowers `globalOutstandingLimit` while this server lacks processor time or its leader is busy. `BackPressure` applies
 * the result. Pings, and the messages with which a leader confirms sessions, wait behind the requests in flight. On a
 * slow server, a full pipeline would delay them until short sessions end (docs/internals/fairness.md#a-starved-server).
 */
export class OutstandingLimit {
  readonly #limits: LimitOptions;
  readonly #stats: ServerStats;
  readonly #turn: Turn;
  /** When the last halving for a busy leader is undone. */
  #restoredAtMs = Number.NEGATIVE_INFINITY;

  constructor(limits: LimitOptions, stats: ServerStats, turn: Turn) {
    this.#limits = limits;
    this.#stats = stats;
    this.#turn = turn;
  }

  get requests(): number {
    const { outstandingMax, sliceMicros } = this.#limits;
    const ownScale = this.#stats.processor.share / STARVED_SHARE;
    const leftMs = this.#restoredAtMs - this.#turn.elapsedMs;
    // `fairness.sliceMicros=0` turns fair scheduling off, and this rule with it.
    if ((ownScale >= 1 && leftMs <= 0) || sliceMicros === 0) return outstandingMax;
    const scale = Math.min(ownScale, 2 ** (-leftMs / DOUBLING_MS));
    return Math.min(outstandingMax, Math.max(REQUESTS_MIN, Math.floor(outstandingMax * scale)));
  }

  /** {@link requests} while that is below the configured limit, and otherwise 0. */
  get lowered(): number {
    const { requests } = this;
    return requests < this.#limits.outstandingMax ? requests : 0;
  }

  /** Records the leader's report that one turn of its event loop is taking long. */
  leaderIsBusy(): void {
    const nowMs = this.#turn.elapsedMs;
    const restoredAtMs = Math.max(this.#restoredAtMs, nowMs) + HALVINGS_PER_REPORT * DOUBLING_MS;
    this.#restoredAtMs = Math.min(restoredAtMs, nowMs + HALVINGS_MAX * DOUBLING_MS);
  }
}
