// Decides how a member responds to another server's history (decision 44). A learner calls `judge` before it follows a
// leader (`learner/history-check.ts`). In an election, the host calls `relationOf` and `isRejected` for the votes that
// it receives (`server/ensemble/safety/vote-screen.ts`).
//
// A member either *joins* the leader, or keeps its files and *stays out*. A voter with proof that the leader lacks
// acknowledged writes also *objects*, which makes the servers with that history *halt*. `lineage.ts` defines the terms
// for a history, `compare-histories.ts` establishes the facts, and docs/internals/repair.md has the reasons.
import { epochOf, makeZxid, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { DroppedTxns } from "../peer-io.ts";
import {
  areForeign,
  areRelated,
  areSuspect,
  contradictOrigin,
  covers,
  firstSuspectEpoch,
  hasCommittedBeyond,
  hasIds,
  haveConflictingZnodes,
  lastShared,
  originOf,
  provesLossIn,
  reuses,
  shareZnode,
  suggestOtherOrigins,
  supersedes,
  txnAtOrBelow,
} from "./compare-histories.ts";
import {
  changesOnly,
  type EpochStart,
  type History,
  hasChangesAfter,
  hasEpoch,
  isEmpty,
  isStandalone,
  mayHaveJoined,
  skips,
  startOf,
} from "./lineage.ts";
import type { SafetyReason } from "./safety-status.ts";

/** The member follows the leader. */
export interface Join {
  readonly kind: "join";
  /** Which of its txns the member gives up, and whether they may have been acknowledged. */
  readonly dropped: DroppedTxns;
  /** The member must ask for a snapshot, usually because its last zxid would mislead the leader about its txns. */
  readonly needsSnapshot: boolean;
}

/** The member keeps its files and stays out. */
export interface HistoryRejection {
  readonly kind: "reject";
  readonly reason: Extract<SafetyReason, "other-ensemble" | "ahead-of-ensemble">;
  readonly detail: string;
  /**
   * Whether the member has proof of a loss. If it is a voter, it asks the servers with the rejected history to halt.
   */
  readonly objects: boolean;
  /** The epochs by which the rejected history is recognized, oldest first. */
  readonly epochs: readonly EpochStart[];
}

export type HistoryVerdict = Join | HistoryRejection;

/**
 * Decides whether the member with the history `own` follows a leader, and what becomes of its txns.
 *
 * In Zab a learner simply drops the txns that its leader lacks, because they cannot have been committed. That is wrong
 * if the leader's quorum had lost its data, or belongs to another ensemble: the learner would give up what may be the
 * last copy of acknowledged writes. So a member stays out if the leader lacks a change that is known to be committed,
 * if the member has txns of a later epoch than the leader's, or if the data belongs to another ensemble. Otherwise it
 * joins, and `dropped` says how doubtful the txns are that it gives up.
 */
export function judge(own: History, leader: History): HistoryVerdict {
  if (areForeign(own, leader) || supersedes(own, leader)) return otherEnsemble(own, leader);
  const verdict = judgeTxns(own, leader);
  const isSuspect = areSuspect(own, leader);
  // If the origin of the data is in doubt, the missing txns may be another ensemble's, and prove no loss in this one.
  if (verdict.kind === "reject") return isSuspect ? otherEnsemble(own, leader) : verdict;
  if (own.lastZxid <= ZXID_ZERO) return verdict;
  // The zxids of the two histories are comparable if they share an election. An Apache leader's epochs have no ids, so
  // nothing more can be learned from them.
  if (areRelated(own.lineage, leader.lineage) || !hasIds(leader.lineage)) return verdict;
  // Two servers that have followed the same Apache leader, and have never changed a znode, cannot differ in their data.
  // A snapshot would only disconnect the clients that this member has kept through the election.
  const shareEpoch = own.lineage.epochs.some((start) => hasEpoch(leader.lineage, start));
  if (shareEpoch && isEmpty(own) && isEmpty(leader)) return verdict;
  // No election is known to be common to both histories, so equal zxids may name different txns, and a DIFF could mix
  // two trees. The member asks for a snapshot if it has no data to lose, or if anything suggests such a difference.
  if (isEmpty(own)) return replaceAll("uncommitted");
  if (isSuspect || haveConflictingZnodes(own, leader)) return replaceAll("doubtful");
  const reused = firstSuspectEpoch(own.lineage, leader.lineage);
  if (reused) return replaceAll(hasChangesAfter(own, reused.base) ? "doubtful" : "unknown");
  return isStandalone(own) && own.root && !shareZnode(own, leader) ? replaceAll("doubtful") : verdict;
}

/** The member joins, and replaces all its data by the leader's snapshot. */
function replaceAll(evidence: DroppedTxns["evidence"]): Join {
  return { kind: "join", dropped: { after: ZXID_ZERO, evidence }, needsSnapshot: true };
}

/** Judges the txns that the leader lacks according to the zxids and the lineages. */
function judgeTxns(own: History, leader: History): HistoryVerdict {
  const last = txnAtOrBelow(own.lineage, own.lastZxid);
  const shared = lastShared(own, leader);
  const isRelated = areRelated(own.lineage, leader.lineage);
  const join = (evidence: DroppedTxns["evidence"], needsSnapshot = false): Join => {
    const after = evidence === "unknown" ? ZXID_ZERO : shared === last ? own.lastZxid : shared;
    return { kind: "join", dropped: { after, evidence }, needsSnapshot };
  };
  // The leader is not known to lack any txn of this member. That is certain only if its lineage reaches back so far.
  if (shared === last) {
    if (covers(leader.lineage, last)) return join("uncommitted");
    return own.currentEpoch > leader.currentEpoch && !isEmpty(own)
      ? otherEnsemble(own, leader)
      : join("unknown");
  }

  // From here on, the leader lacks the txns after `shared`. The rest decides whether they may have been acknowledged.
  // A standalone server has appended txns, under zxids that the ensemble may have used for others.
  const hasOwnZxids = own.standaloneAfter !== undefined;
  const successor = hasOwnZxids ? undefined : successorOf(last, own, leader);
  // Clients that this member has kept through the election may have seen the committed txns that it drops. A snapshot
  // disconnects them, which a truncation does not.
  const dropsCommitted = hasCommittedBeyond(own, leader) && hasIds(leader.lineage);
  const needsSnapshot = successor === undefined || dropsCommitted;
  // The missing txns change no znode, so no data is lost with them, provided that the earlier txns are the same.
  if (!hasChangesAfter(own, shared)) {
    if (isRelated || isEmpty(own)) return join("uncommitted", needsSnapshot);
    if (hasOwnZxids || shareZnode(own, leader)) return join("unknown", needsSnapshot);
  }
  if (isStandalone(own)) return join("doubtful", needsSnapshot);
  // Unless a later epoch of the leader has left these txns out, nothing links two unrelated histories.
  const isExplained = successor !== undefined && own.currentEpoch <= leader.currentEpoch;
  if (!isExplained && !isRelated && !hasOwnZxids) return otherEnsemble(own, leader);
  const committed = txnAtOrBelow(own.lineage, changesOnly(own).committed);
  if (committed > shared) {
    // The leader lacks a change that is known to be committed. That halts the ensemble only if the data is known to be
    // this ensemble's, because a directory that was copied from elsewhere must not stop the service.
    const isProof = own.provenance === "member" || (own.provenance === "unknown" && isRelated);
    return aheadOfEnsemble(own, leader, committed, isProof);
  }
  // The leader would have to raise its epoch above these txns, which would let less data win over more.
  if (epochOf(last) > leader.currentEpoch) return aheadOfEnsemble(own, leader, last, false);
  if (needsSnapshot) return join("doubtful", true);
  // A leader without a lineage does not reveal whether its quorum had its data.
  if (successor.id === 0) return join("unknown");
  // The leader's history went on without these txns. They were never committed if the epoch that left them out is
  // verified, and if the leader's history knows their epoch.
  const isEpochKnown = epochOf(last) === epochOf(successor.base) || startOf(leader.lineage, epochOf(last));
  return join(successor.isUnverified || !isEpochKnown ? "doubtful" : "uncommitted");
}

/**
 * The epoch of the leader's history that began without the txn `zxid`, as happens in Zab to a proposal that was not
 * committed. Undefined if there is no such explanation: the leader's history has never been in the txn's epoch, or is
 * still in it.
 */
function successorOf(zxid: Zxid, own: History, { lineage }: History): EpochStart | undefined {
  const epoch = epochOf(zxid);
  const wouldBeListed =
    originOf(lineage) !== undefined || lineage.epochs.some((start) => start.epoch < epoch);
  if (reuses(lineage, own.lineage, epoch) || (wouldBeListed && !startOf(lineage, epoch))) return undefined;
  return lineage.epochs.find((start) => skips(start, zxid));
}

/**
 * Rejects a history of another origin. That is usually a mixed-up directory, so the member only stays out. The member
 * has proof of a loss, and objects, only if this member shared its data with the same peers, and those have since
 * started from nothing while it was in their configuration and absent.
 */
export function otherEnsemble(own: History, other: History): HistoryRejection {
  const { epochs, founders, joined } = other.lineage;
  const wasAbsent = founders?.includes(own.sid) && !joined.includes(own.sid);
  const { committed } = changesOnly(own);
  if (wasAbsent && own.isNative && mayHaveJoined(own.lineage, own.sid) && committed > ZXID_ZERO)
    return aheadOfEnsemble(own, other, committed, true);
  const detail =
    `the data of this server (up to ${zxidText(own.lastZxid)}) belongs to another ensemble than that of server ` +
    `${other.sid}`;
  return { kind: "reject", reason: "other-ensemble", detail, objects: false, epochs };
}

/** Rejects a history that lacks the txn `missing`. @param objects whether that is proof of a loss */
export function aheadOfEnsemble(
  own: History,
  other: History,
  missing: Zxid,
  objects: boolean,
): HistoryRejection {
  const detail =
    `the lineage of server ${other.sid} (epoch ${other.currentEpoch}) lacks txn ${zxidText(missing)}, which server ` +
    `${own.sid} holds and which may have been acknowledged to a client`;
  const fork = epochOf(lastShared(own, other));
  // An objection to an epoch that this member has too would halt the servers that share its history.
  const others = other.lineage.epochs.filter((start) => !hasEpoch(own.lineage, start));
  const epochs = others.filter((start) => start.epoch > fork || start === other.lineage.epochs.at(-1));
  return { kind: "reject", reason: "ahead-of-ensemble", detail, objects, epochs };
}

/**
 * How two servers stand to each other in an election. While every disk keeps its data, they are `compatible`.
 *
 * - `foreign`: they belong to different ensembles.
 * - `conflicting`: their trees cannot have one origin. Neither elects the other, but each joins the other's quorum.
 * - `diverged`: each has committed changes that the other's history leaves out.
 * - `behind`: `own` lacks data that the other has, but its vote could win. It must therefore vote with a lower epoch.
 */
export type Relation = "compatible" | "foreign" | "conflicting" | "diverged" | "behind";

/** Compares this member's history with the one in another server's vote. */
export function relationOf(own: History, other: History): Relation {
  if (areForeign(own, other)) return "foreign";
  // Only the other server has ever changed a znode. This member's txns, such as those of sessions, must not outvote it.
  if (own.lastZxid > ZXID_ZERO && supersedes(other, own)) {
    const couldWin = (own.currentEpoch - other.currentEpoch || own.lastZxid - other.lastZxid) >= 0;
    return couldWin || suggestOtherOrigins(own, other) ? "behind" : "compatible";
  }
  const isRelated = areRelated(own.lineage, other.lineage);
  const areMembers = isRelated && own.provenance !== "non-member" && other.provenance !== "non-member";
  const ours = changesOnly(own);
  const theirs = changesOnly(other);
  const lacksChanges = provesLossIn(theirs, own);
  // If each server has committed changes that the other lacks, neither may simply follow the other.
  const areApart = hasCommittedBeyond(ours, other) && hasCommittedBeyond(theirs, own);
  if (areApart && (lacksChanges || provesLossIn(ours, other))) return areMembers ? "diverged" : "foreign";
  if (contradictOrigin(own, other)) return "conflicting";
  const lacksTxns = lacksChanges || (provesLossIn(other, own) && !hasCommittedBeyond(own, other));
  // `own` has begun an ensemble from nothing, and has no txn yet.
  const isUnused = !isRelated && own.lastZxid === ZXID_ZERO && originOf(own.lineage) !== undefined;
  const isBehind = isUnused
    ? other.lastZxid > ZXID_ZERO
    : lacksTxns && (areMembers || own.standaloneAfter !== undefined);
  return isBehind && own.currentEpoch >= other.currentEpoch && own.currentEpoch > 0 ? "behind" : "compatible";
}

/**
 * Whether `other` has the history that this member has rejected, so that the two must not vote together. The member may
 * still lead such a server if that server has changed no znode in the rejected epochs.
 *
 * @param isServing whether `other` already leads or follows
 */
export function isRejected(
  { epochs }: HistoryRejection,
  own: History,
  other: History,
  isServing: boolean,
): boolean {
  // A former standalone server rejects only an empty ensemble, which a client may have written to since.
  if (isStandalone(own) && other.lastChange !== undefined && !isEmpty(other)) return false;
  const [first] = epochs;
  // An epoch with an id matches only the same election. The epochs of Apache servers have no ids, so their numbers must
  // tell: the number of a rejected epoch matches unless it is this member's own current epoch, and so does any number
  // between the two.
  const matches = ({ epoch, id }: EpochStart, rejected: EpochStart): boolean =>
    id !== 0
      ? id === rejected.id && epoch === rejected.epoch
      : epoch === rejected.epoch
        ? epoch !== own.currentEpoch
        : epoch > rejected.epoch && epoch < own.currentEpoch;
  if (
    first === undefined ||
    !other.lineage.epochs.some((start) => epochs.some((each) => matches(start, each)))
  )
    return false;
  if (isServing || hasChangesAfter(other, makeZxid(first.epoch, 0))) return true;
  return other.currentEpoch >= own.currentEpoch && !supersedes(own, other);
}
