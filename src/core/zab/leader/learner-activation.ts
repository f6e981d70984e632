import { makeZxid, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { formatMembership } from "../../quorum/membership-text.ts";
import {
  encodeLineagePing,
  encodeNewLeader,
  UPTODATE_BULK_PACKET,
  UPTODATE_NO_CONSENT_PACKET,
  UPTODATE_PACKET,
} from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LinkId, LogInspected } from "../peer-io.ts";
import { LearnerSync } from "../serving-learners/learner-sync.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import type { Leadership } from "./leadership.ts";

/**
 * Takes learners from the agreed epoch to UPTODATE (quorum-protocol 3.4, 3.9). It sends them the leader's history and
 * counts who has stored it. The leader is established when a quorum has.
 *
 * The leader must not serve earlier. Its history may end with txns that no earlier leader committed. Until a quorum has
 * stored them under the new epoch, another leader could continue without them, after clients had seen them.
 */
export class LearnerActivation {
  readonly #context: PeerContext;
  readonly #leadership: Leadership;
  readonly #learners: ServedLearners;
  readonly #onQuorum: () => void;
  readonly #sync: LearnerSync;
  #hasOwnHistory = false;

  /** @param onQuorum is called once, when a quorum has the leader's history */
  constructor(context: PeerContext, leadership: Leadership, learners: ServedLearners, onQuorum: () => void) {
    this.#context = context;
    this.#leadership = leadership;
    this.#learners = learners;
    this.#onQuorum = onQuorum;
    this.#sync = new LearnerSync(
      context,
      (learner) => this.#isHistorySafeWith(learner),
      () => leadership.proposals?.recentFlushMs ?? 0,
    );
  }

  /**
   * Begins to synchronise a learner that has accepted the epoch. `LearnerSync` may postpone that, or reject the
   * learner.
   */
  start(learner: ServedLearner): void {
    if (this.#sync.start(learner, undefined, this.#learners)) this.#forward(learner);
  }

  /** Extends the timeouts of a learner's sync, and of a leader that needs it for its quorum. */
  progress(link: LinkId): void {
    const learner = this.#learners.progress(link);
    if (learner?.isObserver === false) this.#leadership.awaitTransfer(learner);
  }

  logInspected(inspection: LogInspected): void {
    const learner = this.#learners.get(inspection.link);
    if (learner?.phase !== "inspecting") return;
    if (this.#sync.start(learner, inspection, this.#learners)) this.#forward(learner);
  }

  snapshotSent(link: LinkId): void {
    const learner = this.#learners.get(link);
    if (learner?.phase === "syncing") this.#sendNewLeader(learner);
  }

  /**
   * Starts forwarding proposals to a learner that has been sent the committed history. A snapshot is fuzzy and may
   * contain parts of later txns, so in that case NEWLEADER waits until the snapshot has been sent.
   */
  #forward(learner: ServedLearner): void {
    const { nowMs, initLimitMs, oracle } = this.#context;
    const { proposals } = this.#leadership;
    learner.phase = "syncing";
    learner.deadlineMs = nowMs + initLimitMs;
    // After TRUNC the learner reloads its data, and is silent meanwhile. The time for that is granted when a transfer
    // makes progress, but TRUNC may be followed by no transfer at all.
    if (learner.syncMode === "TRUNC") this.progress(learner.link);
    learner.isForwarding = true;
    if (!learner.isObserver) oracle?.followerJoined(learner.sid);
    if (proposals !== undefined && !learner.isObserver) this.#sync.outstanding(learner, proposals.logged());
    if (learner.syncMode !== "SNAP") this.#sendNewLeader(learner);
  }

  #sendNewLeader(learner: ServedLearner): void {
    const { peerOutbox, view } = this.#context;
    const { epoch, phase, proposals } = this.#leadership;
    // An Apache follower before 3.9.3 disconnects if it gets the COMMIT of an earlier proposal between NEWLEADER and
    // UPTODATE (ZOOKEEPER-4394), so those COMMITs are held back.
    const isAwaiting = proposals !== undefined && proposals.outstanding.length > 0;
    if (isAwaiting && !learner.isObserver) learner.heldCommits = [];
    // The learner treats this configuration as committed at UPTODATE. That is correct for the one that the leader
    // starts with. A reconfig that is proposed later reaches the learner as PROPOSAL and COMMIT instead.
    const membership = phase === "broadcast" ? view.committed : (view.lastSeen ?? view.committed);
    peerOutbox.send(learner.link, encodeNewLeader(epoch, formatMembership(membership)));
  }

  /** Once the new epoch is stored as `current`, the leader's own disk counts towards the quorum. */
  epochsStored(current: number | undefined): void {
    if (current !== this.#leadership.epoch || this.#hasOwnHistory) return;
    this.#hasOwnHistory = true;
    this.count();
  }

  /**
   * Handles an ACK with counter 0, which is the only valid acknowledgement of NEWLEADER (ZOOKEEPER-4685). A learner
   * repeats it after UPTODATE. Returns true if a learner has joined the broadcast, so that more may be committed.
   */
  acknowledged(learner: ServedLearner, zxid: Zxid): boolean {
    const { epoch, phase } = this.#leadership;
    if (learner.phase !== "syncing" || zxid !== makeZxid(epoch, 0)) return false;
    learner.phase = "synced";
    learner.followedEpoch = epoch;
    // The learner replies to no ping while it waits for the rest of the quorum. The leader's deadline bounds that wait.
    learner.deadlineMs = Number.POSITIVE_INFINITY;
    if (phase !== "broadcast") {
      this.count();
      return false;
    }
    this.#upToDate(learner);
    return true;
  }

  /** Establishes the leader if a quorum has its history. */
  count(): void {
    if (this.#leadership.phase !== "synchronization" || !this.#hasOwnHistory) return;
    if (this.#context.isQuorum(this.#serversWithHistory())) this.#onQuorum();
    else this.#startWaiting();
  }

  /** The servers that have durably stored this leader's history. */
  #serversWithHistory(): Set<number> {
    const { sid, view } = this.#context;
    const holders = new Set(this.#hasOwnHistory ? [sid] : []);
    for (const learner of this.#learners) {
      if (learner.phase === "synced" && learner.countsIn(view)) holders.add(learner.sid);
    }
    return holders;
  }

  /** Whether a quorum will have stored this leader's history once this learner has (see `planSync`). */
  #isHistorySafeWith(learner: ServedLearner): boolean {
    if (this.#leadership.phase === "broadcast") return true;
    const { view } = this.#context;
    const holders = this.#serversWithHistory();
    if (learner.countsIn(view)) holders.add(learner.sid);
    return this.#context.isQuorum(holders);
  }

  /** Tries again to synchronise the learners that had to wait until a quorum has the history. */
  #startWaiting(): void {
    for (const learner of [...this.#learners]) if (learner.phase === "waiting") this.start(learner);
  }

  /** The leader has begun to serve: sends UPTODATE to all learners that have its history. */
  admitSynced(): void {
    for (const learner of this.#learners) if (learner.phase === "synced") this.#upToDate(learner);
    this.#startWaiting();
  }

  /**
   * Records in the lineage (`lineage/lineage.ts`) that a learner has had this history, so that a later leader can tell
   * an emptied member from a new one. The learners are sent the lineage and store it too, because any of them may lead
   * next.
   */
  #shareLineage(joined: ServedLearner): void {
    const { lineage, peerOutbox, sid } = this.#context;
    if (lineage === undefined) return;
    const hasChanged = lineage.addJoined([sid, joined.sid]);
    if (hasChanged) this.#context.storeLineage();
    const ping = encodeLineagePing(
      this.#leadership.lastProposed,
      lineage.lineage,
      lineage.lastChangeIn(this.#context.database),
    );
    for (const learner of hasChanged ? this.#learners : [joined]) {
      if (learner.isOurs && learner.phase === "serving") peerOutbox.send(learner.link, ping);
    }
  }

  #upToDate(learner: ServedLearner): void {
    const { initLimitMs, nowMs, peerOutbox } = this.#context;
    learner.phase = "serving";
    learner.deadlineMs = nowMs + initLimitMs;
    learner.servingSinceMs = nowMs;
    learner.restartAckClock(nowMs);
    // A Menagerie learner is told in UPTODATE which of Menagerie's additions this leader supports (`packets.ts`).
    const ours = this.#context.hasLeases ? UPTODATE_BULK_PACKET : UPTODATE_NO_CONSENT_PACKET;
    peerOutbox.send(learner.link, learner.isOurs ? ours : UPTODATE_PACKET);
    for (const commit of learner.heldCommits ?? []) peerOutbox.send(learner.link, commit);
    learner.heldCommits = null;
    this.#shareLineage(learner);
    this.#context.notice(
      "info",
      `${learner.name} is in sync (${learner.syncMode} from ${zxidText(learner.lastZxid)})`,
    );
  }
}
