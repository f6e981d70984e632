import { Fifo } from "../../../base/fifo.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import type { QuorumAccess } from "../../pipeline/machine-options.ts";
import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import { encodeBare, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import type { Leadership } from "./leadership.ts";

/**
 * If a follower has not been known to follow for this fraction of `leaderChange.detectionTime`, it may have left this
 * leader since it sent the packet that has just arrived.
 */
const GAP_MAX = 3 / 4;

interface Waiter {
  readonly sinceMs: number;
  readonly onContact: () => void;
}

/**
 * Determines whether a quorum still followed this leader at a given time. The leader needs to know that before it
 * confirms a session, for its own clients or for a learner's. To *confirm* a session is to tell the client's server
 * that the session is alive, so that the server may keep that client connected.
 *
 * A leader that has been replaced may not have noticed. If it kept confirming sessions, their clients would stay
 * connected while the new leader expires those sessions and gives their locks to others.
 * docs/internals/session-leases.md#why-the-connection-closes-in-time has the argument.
 */
export class QuorumContact implements QuorumAccess {
  readonly #context: PeerContext;
  readonly #leadership: Leadership;
  readonly #learners: ServedLearners;
  /**
   * The callbacks that wait for contact. There is one queue for each learner, which expects its replies in order, and
   * one under `undefined` for this server's own clients.
   */
  readonly #waiters = new Map<ServedLearner | undefined, Fifo<Waiter>>();
  #pingedMs = Number.NEGATIVE_INFINITY;

  constructor(context: PeerContext, leadership: Leadership, learners: ServedLearners) {
    this.#context = context;
    this.#leadership = leadership;
    this.#learners = learners;
  }

  /**
   * Notes a packet as proof that its sender still follows this leader.
   *
   * After a pause of this server or a delay in the network, a packet is older than it seems, and its sender may have
   * elected another leader since. So after a gap the leader sends a PING as a challenge, and ignores other packets
   * until the reply arrives. The reply proves only that the learner followed when that PING was sent. If that is too
   * long ago as well, the leader sends another challenge.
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

  /**
   * Whether the learner may have reported this leader as silent, and left it, since it was last known to follow. Only a
   * Menagerie follower leaves before `syncLimit` (`failure-detection/leader-monitor.ts`).
   */
  mayHaveLeft({ followedAtMs, isObserver, isOurs, phase }: ServedLearner): boolean {
    const { ensemble, nowMs } = this.#context;
    const mayLeaveEarly = isOurs && !isObserver && phase === "serving" && ensemble.detectionTimeMs > 0;
    return mayLeaveEarly && nowMs - followedAtMs > ensemble.detectionTimeMs * GAP_MAX;
  }

  /**
   * Whether a quorum is known to have followed this leader at `sinceMs` or later.
   *
   * @param asking the learner that wants its sessions confirmed. It always counts, because it still followed when it
   * asked, which was after the client requests in question had reached it.
   */
  hasContactSince(sinceMs: number, asking?: ServedLearner): boolean {
    const { hasLeases, sid, view, oracle } = this.#context;
    const onContact = new Set([sid]);
    // Only followers count. An observer that a reconfig is turning into a voter does not acknowledge proposals yet.
    for (const learner of this.#learners) {
      // With `apacheTiming` there are no leases, and every connected follower counts, as in Apache.
      const hasFollowed = !hasLeases || learner === asking || learner.followedAtMs >= sinceMs;
      if (learner.isForwarding && !learner.isObserver && hasFollowed) onContact.add(learner.sid);
    }
    return containsAllQuorums(view, onContact) || oracle?.willComplete(onContact) === true;
  }

  /** Calls `onContact` once {@link hasContactSince} holds. If necessary, it pings the learners ahead of time. */
  whenContactSince(sinceMs: number, onContact: () => void, asking?: ServedLearner): void {
    const hasContact = this.hasContactSince(sinceMs, asking);
    if (hasContact && !this.#waiters.has(asking)) {
      onContact();
      return;
    }
    const waiters = this.#waiters.get(asking) ?? new Fifo<Waiter>();
    waiters.push({ sinceMs, onContact });
    this.#waiters.set(asking, waiters);
    // A PING that was sent at `sinceMs` or later will bring the contact, so another one is not needed.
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
