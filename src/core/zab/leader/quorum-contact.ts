import { Fifo } from "../../../base/fifo.ts";
import type { QuorumAccess } from "../../pipeline/machine-options.ts";
import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";

interface Waiter {
  readonly sinceMs: number;
  readonly heard: () => void;
}

/**
 * Determines whether a quorum still followed this leader at a given time. If so, any other leader starts later, and
 * gives every session its full timeout from then on.
 */
export class QuorumContact implements QuorumAccess {
  readonly #context: PeerContext;
  readonly #learners: Iterable<ServedLearner>;
  readonly #ping: () => void;
  readonly #waiters = new Fifo<Waiter>();
  #pingedMs = Number.NEGATIVE_INFINITY;

  /** @param ping sends a PING to the learners, ahead of the regular one */
  constructor(context: PeerContext, learners: Iterable<ServedLearner>, ping: () => void) {
    this.#context = context;
    this.#learners = learners;
    this.#ping = ping;
  }

  hasHeardSince(sinceMs: number): boolean {
    const { sid, view, oracle } = this.#context;
    const heard = new Set([sid]);
    // Only followers count. An observer that a reconfig is turning into a voter does not acknowledge proposals yet.
    for (const learner of this.#learners) {
      if (learner.isForwarding && !learner.isObserver && learner.heardMs >= sinceMs) heard.add(learner.sid);
    }
    return containsAllQuorums(view, heard) || oracle?.willComplete(heard) === true;
  }

  whenHeardSince(sinceMs: number, heard: () => void): void {
    const hasHeard = this.hasHeardSince(sinceMs);
    if (hasHeard && this.#waiters.length === 0) {
      heard();
      return;
    }
    this.#waiters.push({ sinceMs, heard });
    if (hasHeard || this.#pingedMs >= sinceMs) return;
    this.#pingedMs = this.#context.nowMs;
    this.#ping();
  }

  /** Calls the waiters whose condition now holds, in order. Returns whether there were any. */
  release(): boolean {
    const before = this.#waiters.length;
    while (this.#waiters.length > 0 && this.hasHeardSince(this.#waiters.peek()!.sinceMs)) {
      this.#waiters.shift()!.heard();
    }
    return this.#waiters.length < before;
  }
}
