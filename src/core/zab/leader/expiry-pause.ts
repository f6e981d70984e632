import { reportExpiryWait } from "../leases/expiry-waits.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";

/**
 * Postpones the expiry of sessions after an *interruption*: a time in which this leader was paused, or heard from no
 * quorum. Clients could not keep their sessions alive then, because they could not reach the leader, or because their
 * servers had disconnected them for lack of the leader's confirmation (docs/internals/session-leases.md). Without the
 * extra time, live clients would lose their sessions and their locks.
 */
export class ExpiryPause {
  readonly #context: PeerContext;
  readonly #learners: ServedLearners;
  #checkedAtMs: number;
  /** When the current interruption began, or undefined if there is none. */
  #sinceMs: number | undefined;
  /**
   * The number of the current or next interruption, and that of the last one that was logged. A session is given extra
   * time for only one interruption between two signs of its client, and the number identifies that one.
   */
  #interruption = 1;
  #reported = 0;

  constructor(context: PeerContext, learners: ServedLearners) {
    this.#context = context;
    this.#learners = learners;
    this.#checkedAtMs = context.nowMs;
  }

  /**
   * `Leader` must call this at least twice per tick, because a longer gap is taken for a pause, and before any session
   * expires.
   */
  check(): void {
    const { hasLeases, nowMs, tickMs, server } = this.#context;
    if (!hasLeases) return;
    // A follower replies to two pings in every tick, so a whole tick without a check or a quorum is an interruption.
    const recentMs = nowMs - tickMs;
    const isInterrupted =
      server !== null && (this.#checkedAtMs < recentMs || !this.#hasHeardQuorum(recentMs));
    if (isInterrupted) this.#sinceMs ??= Math.min(this.#checkedAtMs, recentMs);
    this.#checkedAtMs = nowMs;
    if (this.#sinceMs === undefined) return;
    const hasPostponed = server?.sessions.postponeExpiry(this.#interruption, nowMs - this.#sinceMs, nowMs);
    if (hasPostponed && this.#reported !== this.#interruption) {
      this.#reported = this.#interruption;
      reportExpiryWait(this.#context, "interruption");
    }
    if (isInterrupted) return;
    this.#sinceMs = undefined;
    this.#interruption++;
  }

  #hasHeardQuorum(sinceMs: number): boolean {
    return this.#learners.formQuorum(({ lastContactMs }) => lastContactMs >= sinceMs);
  }
}
