import { JuteReader } from "../../../protocol/jute-reader.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import { counterOf, epochOf, makeZxid, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { isKnown, votersOf } from "../../quorum/quorum-view.ts";
import { lostTxn, mayHaveJoined } from "../lineage/lineage.ts";
import { decodeLearnerInfo, encodeLeaderInfo, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import { rejectionOf } from "./check-learner-info.ts";
import type { EpochRoll } from "./epoch-roll.ts";
import type { Leadership } from "./leadership.ts";

/** The parts of the leader that have to do with the choice of an epoch. */
interface Deps {
  readonly leadership: Leadership;
  readonly learners: ServedLearners;
  readonly roll: EpochRoll;
  /** Called when both this learner and a quorum have accepted the epoch, so the learner can be synchronised. */
  readonly epochAgreed: (learner: ServedLearner) => void;
}

/**
 * Chooses the leader's epoch (quorum-protocol 3.2). It must be higher than any that a quorum has accepted, and a quorum
 * must acknowledge it. Learners that connect later are sent the same epoch.
 */
export class EpochChoice {
  readonly #context: PeerContext;
  readonly #deps: Deps;
  /** Participants that have reported their accepted epoch, and those that have acknowledged the new one. */
  readonly #connecting = new Set<number>();
  readonly #electing = new Set<number>();
  /** Those among them that may have had this ensemble's data, and now have none. */
  readonly #wiped = new Set<number>();
  /** The latest txn that one of them knows to be committed, and has lost. */
  #lost: Zxid = ZXID_ZERO;
  /** Until when a quorum that needs such a member waits for the other voters. */
  #waitUntilMs: number | undefined;
  #isAcknowledged = false;
  /**
   * Ranges of epochs that this leader skipped because a voter had accepted one of them. The quorum was here all the
   * time, so no valid history of this ensemble can contain these epochs.
   */
  readonly #gaps: { readonly above: number; readonly below: number }[] = [];

  constructor(context: PeerContext, deps: Deps) {
    this.#context = context;
    this.#deps = deps;
  }

  /** Counts this server's own accepted epoch. */
  begin(): void {
    const { sid, storedHistory } = this.#context;
    this.#lost = (storedHistory && lostTxn(storedHistory)) ?? ZXID_ZERO;
    this.#connecting.add(sid);
    this.#choose();
  }

  /** Ends the wait for absent voters when its time is up. */
  tick(): void {
    if (this.#waitUntilMs !== undefined) this.#count();
  }

  /** Counts again, because the oracle may now complete a quorum. */
  recount(): void {
    this.#choose();
    this.#count();
  }

  /** Handles the first packet of a learner. @throws JuteError if it is malformed */
  introduced(learner: ServedLearner, { type, zxid, data }: QuorumPacket): void {
    const { learners, leadership, roll } = this.#deps;
    if (type !== PacketType.FOLLOWERINFO && type !== PacketType.OBSERVERINFO) {
      learners.close(learner, `its first packet has type ${type}, not FOLLOWERINFO or OBSERVERINFO`);
      return;
    }
    const info = decodeLearnerInfo(data);
    const { sid, protocolVersion } = info;
    const acceptedEpoch = epochOf(zxid);
    const rejection = rejectionOf(info, acceptedEpoch, this.#context, learners);
    if (rejection !== undefined || sid === undefined) {
      learners.close(learner, rejection ?? "it has no server id");
      return;
    }
    learner.sid = sid;
    learner.isObserver = type === PacketType.OBSERVERINFO;
    learner.protocolVersion = protocolVersion;
    learner.holdsClients = info.holdsClients;
    learner.phase = "introduced";
    learners.closeOthersOf(learner);
    if (roll.isRolling) {
      learners.close(learner, "the epoch is changing; it can join again afterwards");
      return;
    }
    if (this.#raises(learner, acceptedEpoch)) return;
    if (leadership.phase !== "discovery") {
      this.#inform(learner);
      return;
    }
    if (isKnown(sid, this.#context.view)) leadership.epoch = Math.max(leadership.epoch, acceptedEpoch + 1);
    if (learner.countsIn(this.#context.view)) this.#connecting.add(sid);
    this.#choose();
  }

  /** Moves to a higher epoch if a voter has accepted one above the leader's. Returns whether it did. */
  #raises({ isObserver, name, sid }: ServedLearner, acceptedEpoch: number): boolean {
    const { leadership, roll } = this.#deps;
    const { epoch, phase } = leadership;
    const isVoter = !isObserver && isKnown(sid, this.#context.view);
    if (acceptedEpoch <= epoch || phase !== "broadcast" || !isVoter || !roll.raise(acceptedEpoch))
      return false;
    this.#context.notice(
      "warn",
      `${name} has accepted epoch ${acceptedEpoch}, above ${epoch}: moving to a higher epoch`,
    );
    this.#gaps.push({ above: epoch, below: acceptedEpoch + 1 });
    return true;
  }

  /** Starts the change to the epoch after `epoch`, if that is possible now. */
  raiseAbove(epoch: number): void {
    const { leadership, roll } = this.#deps;
    const above = leadership.epoch;
    if (epoch >= above && roll.raise(epoch)) this.#gaps.push({ above, below: epoch + 1 });
  }

  /** Once a quorum has reported its accepted epochs, fixes a new one above all of them (getEpochToPropose). */
  #choose(): void {
    const context = this.#context;
    const { leadership, learners } = this.#deps;
    if (leadership.phase !== "discovery" || !context.isQuorum(this.#connecting)) return;
    leadership.epoch = context.oracle?.ownEpochFrom(leadership.epoch) ?? leadership.epoch;
    leadership.startSynchronization();
    context.storeAccepted(leadership.epoch);
    const { lastZxid: base, now, sid } = context;
    // A quorum without any history may be a new ensemble, or may consist of members that have all lost their data.
    const isUnverified = base === ZXID_ZERO && context.currentEpoch === 0;
    context.lineage?.propose({ epoch: leadership.epoch, base, id: epochId(now.wallMs, sid), isUnverified });
    context.notice("info", `proposing epoch ${leadership.epoch}`);
    const { committed, lastSeen } = context.view;
    if (context.options.server.allowsReconfig && committed.version === 0 && (lastSeen?.version ?? 0) === 0) {
      context.setLastSeen({ ...committed, version: makeZxid(leadership.epoch, 0) });
    }
    for (const learner of learners) if (learner.phase === "introduced") this.#inform(learner);
    this.#electing.add(context.sid);
    this.#count();
  }

  #inform(learner: ServedLearner): void {
    learner.phase = "informed";
    learner.deadlineMs = this.#context.nowMs + this.#context.initLimitMs;
    const { epoch, lastProposed } = this.#deps.leadership;
    const lineage = learner.isOurs ? this.#context.lineage?.latest : undefined;
    const offer = lineage && { ...lineage, lastProposed };
    this.#context.out.sendDurable(learner.link, encodeLeaderInfo(epoch, offer));
  }

  /** Handles ACKEPOCH, the reply to LEADERINFO. @throws JuteError if it is too short */
  acknowledged(learner: ServedLearner, { type, zxid, data }: QuorumPacket): void {
    const context = this.#context;
    const { learners, epochAgreed } = this.#deps;
    if (type !== PacketType.ACKEPOCH || data === null) {
      learners.close(learner, `packet of type ${type} where ACKEPOCH was expected`);
      return;
    }
    const reader = new JuteReader(data);
    const currentEpoch = reader.readInt();
    if (data.length >= 12 && isKnown(learner.sid, context.view))
      this.#lost = Math.max(this.#lost, reader.readZxid()) as Zxid;
    const rejection = this.#historyRejection(currentEpoch, zxid);
    if (rejection !== undefined) {
      learners.close(learner, rejection);
      return;
    }
    learner.lastZxid = zxid;
    learner.phase = "electing";
    // The learner is silent while it waits for the rest of the quorum.
    learner.deadlineMs = context.nowMs + context.initLimitMs;
    if (currentEpoch !== -1 && learner.countsIn(context.view)) this.#electing.add(learner.sid);
    const lineage = context.lineage?.lineage;
    if (currentEpoch === 0 && context.currentEpoch > 0 && lineage && mayHaveJoined(lineage, learner.sid))
      this.#wiped.add(learner.sid);
    if (this.#isAcknowledged) epochAgreed(learner);
    else this.#count();
  }

  /** Returns why a learner with this history cannot be synchronised, or undefined if it can. */
  #historyRejection(currentEpoch: number, zxid: Zxid): string | undefined {
    const { currentEpoch: ownEpoch, lastZxid: ownZxid } = this.#context;
    if (!this.#isAcknowledged && isAhead(currentEpoch, zxid, ownEpoch, ownZxid)) {
      return (
        `it is ahead of this leader: epoch ${currentEpoch}, zxid ${zxidText(zxid)}, ` +
        `here ${ownEpoch}, ${zxidText(ownZxid)}`
      );
    }
    const historyEpoch = Math.max(currentEpoch, epochOf(zxid));
    if (this.#gaps.some(({ above, below }) => historyEpoch > above && historyEpoch < below)) {
      return (
        `its data (epoch ${historyEpoch}, zxid ${zxidText(zxid)}) belongs to another ensemble, or this ensemble has lost its ` +
        "own. Its data is not changed. Run `menagerie recover` to compare the members and choose a history"
      );
    }
    return undefined;
  }

  #count(): void {
    const context = this.#context;
    const { leadership, learners, epochAgreed } = this.#deps;
    if (this.#isAcknowledged || !context.isQuorum(this.#electing) || this.#awaitsAbsentVoters()) return;
    this.#waitUntilMs = undefined;
    this.#isAcknowledged = true;
    leadership.restartClock();
    context.storeCurrent(leadership.epoch);
    for (const learner of learners) if (learner.phase === "electing") epochAgreed(learner);
  }

  /**
   * A member without data may have lost txns that only an absent voter still has. If the quorum needs such a member, or
   * is known to have lost a txn, the epoch is marked, and voters that are starting get a short time to object.
   */
  #awaitsAbsentVoters(): boolean {
    const context = this.#context;
    const { nowMs, tickMs, initLimitMs, view, lineage } = context;
    const intact = new Set([...this.#electing].filter((sid) => !this.#wiped.has(sid)));
    const isLossKnown = this.#lost > context.lastZxid;
    if (!isLossKnown && (intact.size === this.#electing.size || context.isQuorum(intact))) return false;
    if (this.#waitUntilMs === undefined) {
      lineage!.markUnverified();
      this.#waitUntilMs = nowMs + Math.min(2 * tickMs, initLimitMs / 2);
      const risk = isLossKnown
        ? `has lost the committed txns after ${zxidText(context.lastZxid)}, at least up to ${zxidText(this.#lost)}`
        : `needs server ${[...this.#wiped].join(" and ")}, whose data directory is empty`;
      context.notice(
        "warn",
        `the quorum ${risk}. If an absent voter returns with more txns, the ensemble halts`,
      );
    }
    return nowMs < this.#waitUntilMs && [...votersOf(view)].some((sid) => !this.#electing.has(sid));
  }
}

/** Differs between any two leaders that choose the same epoch, and is never 0. */
function epochId(wallMs: number, sid: number): number {
  return Math.floor(Math.abs(wallMs)) * 256 + (sid & 0xff) + 1;
}

/** Whether the learner's history is newer than the leader's, which then must not lead (quorum-protocol 3.2 #3). */
export function isAhead(epoch: number, zxid: Zxid, ownEpoch: number, ownZxid: Zxid): boolean {
  if (epoch === -1 || epoch < ownEpoch) return false;
  if (epoch > ownEpoch) return true;
  // A former Apache leader reports (epoch, 0) if the epoch had no txn. That is the history that we have too.
  return counterOf(zxid) !== 0 && zxid > ownZxid;
}
