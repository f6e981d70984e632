import { Fifo } from "../../../base/fifo.ts";
import type { QuorumAccess } from "../../pipeline/machine-options.ts";
import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";

interface Waiter {
  readonly sinceMs: number;
  readonly onContact: () => void;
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

  hasContactSince(sinceMs: number): boolean {
    const { sid, view, oracle } = this.#context;
    const onContact = new Set([sid]);
    // Only followers count. An observer that a reconfig is turning into a voter does not acknowledge proposals yet.
    for (const learner of this.#learners) {
      if (learner.isForwarding && !learner.isObserver && learner.lastContactMs >= sinceMs)
        onContact.add(learner.sid);
    }
    return containsAllQuorums(view, onContact) || oracle?.willComplete(onContact) === true;
  }

  whenContactSince(sinceMs: number, onContact: () => void): void {
    const hasContact = this.hasContactSince(sinceMs);
    if (hasContact && this.#waiters.length === 0) {
      onContact();
      return;
    }
    this.#waiters.push({ sinceMs, onContact });
    if (hasContact || this.#pingedMs >= sinceMs) return;
    this.#pingedMs = this.#context.nowMs;
    this.#ping();
  }

  /** Calls the waiters whose condition now holds, in order. Returns whether there were any. */
  release(): boolean {
    const before = this.#waiters.length;
    while (this.#waiters.length > 0 && this.hasContactSince(this.#waiters.peek()!.sinceMs)) {
      this.#waiters.shift()!.onContact();
    }
    return this.#waiters.length < before;
  }
}
