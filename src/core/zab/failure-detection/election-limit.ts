import type { PeerContext } from "../peer-context.ts";

/**
 * Limits the rate of early elections, which replace a silent leader before `syncLimit` has passed.
 *
 * Each election restarts all session timeouts. If one leader after another paused and was replaced, no session would
 * ever expire, and a dead client would keep its locks for ever. So a voter that has left a silent leader reports no
 * other leader until the sessions of dead clients have had time to expire. The limit is lifted if the deposed leader
 * stays silent for `syncLimit`, because the ordinary timeout would then have caused that election too.
 */
export class ElectionLimit {
  readonly #context: PeerContext;
  #deposedSid: number | undefined;
  #deposedEpoch = 0;
  /** If the deposed leader is still silent at this time, it has failed rather than paused. */
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #hasReturned = false;
  /** The time by which the sessions of dead clients will have expired. It is infinite until the next leader serves. */
  #expiredAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  get allowsElection(): boolean {
    const { nowMs } = this.#context;
    return nowMs >= this.#expiredAtMs || (!this.#hasReturned && nowMs >= this.#failedAtMs);
  }

  /** Starts the limit, because this member has left its leader as silent. */
  deposed(leaderSid: number): void {
    const { currentEpoch, nowMs, syncLimitMs, tickMs } = this.#context;
    this.#deposedSid = leaderSid;
    this.#deposedEpoch = currentEpoch;
    this.#failedAtMs = nowMs + syncLimitMs + tickMs;
    this.#hasReturned = false;
    this.#expiredAtMs = Number.POSITIVE_INFINITY;
  }

  /** Notes a message from server `sid`. If that is the deposed leader, it had only paused, so the limit stays. */
  heard(sid: number): void {
    if (sid === this.#deposedSid && this.#context.nowMs < this.#failedAtMs) this.#hasReturned = true;
  }

  /** Called when this member serves again. The new leader's session timeouts run from now. */
  serviceBegan(): void {
    if (this.#expiredAtMs !== Number.POSITIVE_INFINITY) return;
    const { currentEpoch, database, nowMs, promises } = this.#context;
    let longestMs = 0;
    for (const { timeoutMs } of database.sessions.values()) longestMs = Math.max(longestMs, timeoutMs);
    // If the epoch is still the same, only this member had left. No election has restarted the timeouts.
    this.#expiredAtMs = currentEpoch === this.#deposedEpoch ? nowMs : nowMs + longestMs + promises.lengthMs;
  }
}
