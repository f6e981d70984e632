import { Fifo } from "../../../base/fifo.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import { containsAllQuorums } from "../../quorum/quorum-view.ts";
import { encodeBare, PacketType, SYNC_PACKET } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import type { Leadership } from "./leadership.ts";

interface WaitingSync {
  /** The first round that begins after the sync has arrived. */
  readonly round: number;
  /** The last proposal before the sync. */
  readonly proposed: Zxid;
  /** The learner that forwarded the sync, or the callback for a client of this server. */
  readonly origin: ServedLearner | (() => void);
}

/** One request to all followers to confirm that they still follow. */
interface Round {
  /** The zxid of its PINGs. */
  readonly token: Zxid;
  /**
   * How often the oracle (`oracle.ts`) had been queried before the round. If it substitutes for a follower, only a
   * later query confirms the leader.
   */
  readonly oracleQueries: number;
  /**
   * The followers that have been sent the PING. `confirmed` has the ids of those that have replied, and the leader's
   * own.
   */
  readonly pinged: Set<ServedLearner>;
  readonly confirmed: Set<number>;
}

/**
 * Replies to a sync only after a quorum has confirmed this leader since the sync arrived. A leader that has been
 * replaced may not have noticed. If it replied on its own, the client's next read could miss writes that the new leader
 * has already acknowledged.
 *
 * A quorum confirms the leader by replying to a *round* of PINGs, whose zxid is the round's token, or by acknowledging
 * a later proposal. docs/internals/zab.md#a-sync-is-confirmed-by-a-quorum has the argument.
 */
export class SyncRounds {
  readonly #context: PeerContext;
  readonly #leadership: Leadership;
  readonly #learners: ServedLearners;
  readonly #waiting = new Fifo<WaitingSync>();
  /** The round in progress. Only one is open at a time, so all syncs that arrive meanwhile share the next. */
  #open: Round | undefined;
  /**
   * Rounds are numbered from 1. This is the number of the last one that has begun, and `#completed` that of the last
   * one that is confirmed.
   */
  #begun = 0;
  #completed = 0;

  constructor(context: PeerContext, leadership: Leadership, learners: ServedLearners) {
    this.#context = context;
    this.#leadership = leadership;
    this.#learners = learners;
  }

  /** The number of pending syncs from connected learners. */
  get forwardedCount(): number {
    let count = 0;
    for (let at = 0; at < this.#waiting.length; at++) {
      const { origin } = this.#waiting.at(at)!;
      if (typeof origin !== "function" && this.#isConnected(origin)) count++;
    }
    return count;
  }

  /** Takes a sync. Syncs complete in the order of the calls, possibly at once. */
  request(origin: WaitingSync["origin"]): void {
    this.#waiting.push({ round: this.#begun + 1, proposed: this.#leadership.lastProposed, origin });
    this.advance();
  }

  /** Handles a learner's reply to the PING with this zxid. */
  pingReplyReceived(learner: ServedLearner, zxid: Zxid): void {
    const round = this.#open;
    if (round?.token === zxid && round.pinged.has(learner)) round.confirmed.add(learner.sid);
  }

  /**
   * Called before `zxid` is committed. Its acknowledgements confirm every sync that arrived before it was proposed.
   * Those must complete now, because a learner expects its replies in the order of its requests.
   */
  willCommit(zxid: Zxid): void {
    while (this.#waiting.length > 0 && this.#waiting.peek()!.proposed < zxid) this.#replyToOldest();
  }

  /** Completes and begins rounds, and replies to the syncs that are due. Returns whether there were any. */
  advance(): boolean {
    const before = this.#waiting.length;
    if (before === 0) return false;
    const needed = this.#waiting.at(before - 1)!.round;
    while (this.#completed < needed && this.#isConfirmed((this.#open ??= this.#begin()))) {
      this.#open = undefined;
      this.#completed = this.#begun;
    }
    const { committed } = this.#leadership.proposals!;
    for (let next = this.#waiting.peek(); next !== undefined; next = this.#waiting.peek()) {
      if (next.round > this.#completed || next.proposed > committed) break;
      this.#replyToOldest();
    }
    return this.#waiting.length < before;
  }

  /** The leadership has ended, so no waiting sync may get a reply any more. */
  stop(): void {
    this.#waiting.truncate(0);
  }

  #begin(): Round {
    const { oracle, sid } = this.#context;
    const token = this.#leadership.nextPingToken();
    this.#begun++;
    return { token, oracleQueries: oracle?.queries ?? 0, pinged: new Set(), confirmed: new Set([sid]) };
  }

  /**
   * Whether a quorum has confirmed the round. If not, it pings the followers that the round has not reached yet,
   * including those that have joined since it began.
   */
  #isConfirmed({ token, oracleQueries, pinged, confirmed }: Round): boolean {
    const { oracle, peerOutbox, view } = this.#context;
    if (containsAllQuorums(view, confirmed) || oracle?.confirmsAfter(oracleQueries, confirmed)) return true;
    for (const learner of this.#learners) {
      if (learner.phase !== "serving" || learner.isObserver || pinged.has(learner)) continue;
      pinged.add(learner);
      peerOutbox.send(learner.link, encodeBare(PacketType.PING, token));
    }
    return false;
  }

  #replyToOldest(): void {
    const { origin } = this.#waiting.shift()!;
    if (typeof origin === "function") origin();
    else if (this.#isConnected(origin)) this.#context.peerOutbox.send(origin.link, SYNC_PACKET);
  }

  #isConnected(learner: ServedLearner): boolean {
    return this.#learners.get(learner.link) === learner;
  }
}
