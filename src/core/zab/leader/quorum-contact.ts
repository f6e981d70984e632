import { Fifo } from "../../../base/fifo.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import type { QuorumAccess } from "../../pipeline/machine-options.ts";
import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import { encodeBare, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import type { Leadership } from "./leadership.ts";

/** After a gap of this fraction of the detection time, a follower may have left since it sent the packet. */
const GAP_MAX = 3 / 4;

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
  readonly #leadership: Leadership;
  readonly #learners: ServedLearners;
  /** By the learner that has asked, which expects the replies in order. */
  readonly #waiters = new Map<ServedLearner | undefined, Fifo<Waiter>>();
  #pingedMs = Number.NEGATIVE_INFINITY;

  constructor(context: PeerContext, leadership: Leadership, learners: ServedLearners) {
    this.#context = context;
    this.#leadership = leadership;
    this.#learners = learners;
  }

  /**
   * Notes a packet as proof that its sender follows. After a pause of this server or a delay in the network, packets are
   * older than they seem. Only replies to PINGs then count, with the time of the PING, until one comes quickly.
   */
  heard(learner: ServedLearner, { type, zxid }: QuorumPacket): void {
    const { nowMs, peerOutbox } = this.#context;
    const { challenge } = learner;
    if (challenge !== undefined) {
      if (type !== PacketType.PING || zxid !== challenge.token) return;
      learner.followedAtMs = challenge.sentMs;
      learner.challenge = undefined;
    }
    if (this.mayHaveLeft(learner)) {
      learner.challenge = { token: this.#leadership.nextPingToken(), sentMs: nowMs };
      peerOutbox.send(learner.link, encodeBare(PacketType.PING, learner.challenge.token));
    } else learner.followedAtMs = nowMs;
  }

  /** Whether the learner may have reported this leader as silent since it was last known to follow. */
  mayHaveLeft({ followedAtMs, isObserver, isOurs, phase }: ServedLearner): boolean {
    const { ensemble, nowMs } = this.#context;
    const mayLeaveEarly = isOurs && !isObserver && phase === "serving" && ensemble.detectionTimeMs > 0;
    return mayLeaveEarly && nowMs - followedAtMs > ensemble.detectionTimeMs * GAP_MAX;
  }

  /** @param asking the learner that asks. It counts in any case, because it has asked after the time that matters. */
  hasContactSince(sinceMs: number, asking?: ServedLearner): boolean {
    const { hasLeases, sid, view, oracle } = this.#context;
    const onContact = new Set([sid]);
    // Only followers count. An observer that a reconfig is turning into a voter does not acknowledge proposals yet.
    for (const learner of this.#learners) {
      const hasFollowed = !hasLeases || learner === asking || learner.followedAtMs >= sinceMs;
      if (learner.isForwarding && !learner.isObserver && hasFollowed) onContact.add(learner.sid);
    }
    return containsAllQuorums(view, onContact) || oracle?.willComplete(onContact) === true;
  }

  whenContactSince(sinceMs: number, onContact: () => void, asking?: ServedLearner): void {
    const hasContact = this.hasContactSince(sinceMs, asking);
    if (hasContact && !this.#waiters.has(asking)) {
      onContact();
      return;
    }
    const waiters = this.#waiters.get(asking) ?? new Fifo<Waiter>();
    waiters.push({ sinceMs, onContact });
    this.#waiters.set(asking, waiters);
    if (hasContact || this.#pingedMs >= sinceMs) return;
    this.#pingedMs = this.#context.nowMs;
    this.#learners.ping(this.#leadership.lastProposed);
  }

  /** Calls the waiters whose condition now holds, in order. Returns whether there were any. */
  release(): boolean {
    if (this.#waiters.size === 0) return false;
    let hasReleased = false;
    for (const [asking, waiters] of this.#waiters) {
      while (waiters.length > 0 && this.hasContactSince(waiters.peek()!.sinceMs, asking)) {
        waiters.shift()!.onContact();
        hasReleased = true;
      }
      if (waiters.length === 0) this.#waiters.delete(asking);
    }
    return hasReleased;
  }
}
