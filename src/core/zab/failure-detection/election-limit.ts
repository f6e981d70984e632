import type { PeerContext } from "../peer-context.ts";

/**
 * Limits the rate of early elections. Each election restarts the session timeouts, so leaders that keep pausing would
 * keep a dead client's locks for ever. An election does not count if `syncLimit` would have caused it too.
 */
export class ElectionLimit {
  readonly #context: PeerContext;
  #deposedSid: number | undefined;
  #deposedEpoch = 0;
  /** If the deposed leader is still silent at this time, it has failed rather than paused. */
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #hasReturned = false;
  /** When the sessions of dead clients have expired. Infinity until the next leader serves. */
  #expiredAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  get allowsElection(): boolean {
    const { nowMs } = this.#context;
    return nowMs >= this.#expiredAtMs || (!this.#hasReturned && nowMs >= this.#failedAtMs);
  }

  deposed(leaderSid: number): void {
    const { currentEpoch, nowMs, syncLimitMs, tickMs } = this.#context;
    this.#deposedSid = leaderSid;
    this.#deposedEpoch = currentEpoch;
    this.#failedAtMs = nowMs + syncLimitMs + tickMs;
    this.#hasReturned = false;
    this.#expiredAtMs = Number.POSITIVE_INFINITY;
  }

  heard(sid: number): void {
    if (sid === this.#deposedSid && this.#context.nowMs < this.#failedAtMs) this.#hasReturned = true;
  }

  serviceBegan(): void {
    if (this.#expiredAtMs !== Number.POSITIVE_INFINITY) return;
    const { currentEpoch, database, nowMs, promises } = this.#context;
    let longestMs = 0;
    for (const { timeoutMs } of database.sessions.values()) longestMs = Math.max(longestMs, timeoutMs);
    // In the same epoch, this member was alone in leaving.
    this.#expiredAtMs = currentEpoch === this.#deposedEpoch ? nowMs : nowMs + longestMs + promises.lengthMs;
  }
}
