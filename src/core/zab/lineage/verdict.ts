// The response to another server's history (decision 44).
import { epochOf, makeZxid, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { DroppedTxns } from "../peer-io.ts";
import {
  areRelated,
  covers,
  hasCommittedBeyond,
  haveOtherOrigins,
  lastShared,
  originOf,
  provesLossIn,
  reuses,
  txnAtOrBelow,
} from "./compare-histories.ts";
import {
  type EpochStart,
  type History,
  hasEpoch,
  lastCommitted,
  mayHaveJoined,
  skips,
  startOf,
} from "./lineage.ts";
import type { SafetyReason } from "./safety-status.ts";

/** The member follows the leader. */
export interface Join {
  readonly kind: "join";
  readonly dropped: DroppedTxns;
  /** The leader cannot tell from the member's last zxid which txns it has. */
  readonly needsSnapshot: boolean;
}

/** The member keeps its files and stays out. */
export interface HistoryRejection {
  readonly kind: "reject";
  readonly reason: Exclude<SafetyReason, "committed-txns-missing" | "other-identity">;
  readonly detail: string;
  /** It has proof of a loss. If it is a voter, it asks the servers with the rejected history to halt. */
  readonly objects: boolean;
  /** The epochs by which the rejected history is recognized, oldest first. */
  readonly epochs: readonly EpochStart[];
}

export type HistoryVerdict = Join | HistoryRejection;

/** Decides whether the member with the history `own` follows a leader, and what becomes of its txns. */
export function judge(own: History, leader: History): HistoryVerdict {
  const last = txnAtOrBelow(own.lineage, own.lastZxid);
  const shared = lastShared(own, leader);
  const isRelated = areRelated(own.lineage, leader.lineage);
  const join = (evidence: DroppedTxns["evidence"], needsSnapshot = false): Join => {
    const after = evidence === "unknown" ? ZXID_ZERO : shared === last ? own.lastZxid : shared;
    return { kind: "join", dropped: { after, evidence }, needsSnapshot };
  };
  if (shared < last && isStandalone(own)) return standaloneData(own, leader);
  if (haveOtherOrigins(own, leader)) return otherEnsemble(own, leader);
  if (shared === last) {
    if (covers(leader.lineage, last)) return join("uncommitted");
    const isEmpty = last <= ZXID_ZERO && leader.lineage.epochs.some(({ id }) => id !== 0);
    return own.currentEpoch > leader.currentEpoch && !isEmpty ? otherEnsemble(own, leader) : join("unknown");
  }

  const hasOwnZxids = own.standaloneAfter !== undefined;
  const successor = hasOwnZxids ? undefined : successorOf(last, own, leader);
  const isExplained = successor !== undefined && own.currentEpoch <= leader.currentEpoch;
  if (!isExplained && !isRelated && !hasOwnZxids) return otherEnsemble(own, leader);
  const committed = txnAtOrBelow(own.lineage, lastCommitted(own));
  if (committed > shared) {
    const isProof = own.provenance === "member" || (own.provenance === "unknown" && isRelated);
    return aheadOfEnsemble(own, leader, committed, isProof);
  }
  // The leader would have to raise its epoch above these txns, which would let less data win over more.
  if (epochOf(last) > leader.currentEpoch) return aheadOfEnsemble(own, leader, last, false);
  if (successor === undefined) return join("doubtful", true);
  // A leader without a lineage does not reveal whether its quorum had its data.
  if (successor.id === 0) return join("unknown");
  const isEpochKnown = epochOf(last) === epochOf(successor.base) || startOf(leader.lineage, epochOf(last));
  return join(successor.isUnverified || !isEpochKnown ? "doubtful" : "uncommitted");
}

/**
 * The leader's epoch that began without `zxid`, if Zab explains that txn. It does not if the leader's history has never
 * been in the txn's epoch, or is still in it.
 */
function successorOf(zxid: Zxid, own: History, { lineage }: History): EpochStart | undefined {
  const epoch = epochOf(zxid);
  const wouldBeListed =
    originOf(lineage) !== undefined || lineage.epochs.some((start) => start.epoch < epoch);
  if (reuses(lineage, own.lineage, epoch) || (wouldBeListed && !startOf(lineage, epoch))) return undefined;
  return lineage.epochs.find((start) => skips(start, zxid));
}

/** Ensemble epochs start at 1. */
export function isStandalone({ currentEpoch, lastZxid }: History): boolean {
  return currentEpoch === 0 && lastZxid > ZXID_ZERO && epochOf(lastZxid) === 0;
}

export function standaloneData(own: History, other: History): HistoryRejection {
  const detail =
    `the data of this server (up to ${zxidText(own.lastZxid)}) was written by a standalone server, and is not in ` +
    `the history of server ${other.sid}`;
  return { kind: "reject", reason: "standalone-data", detail, objects: false, epochs: other.lineage.epochs };
}

/**
 * Data of another origin is usually a mixed-up directory. It is proof of a loss only if this member shared it with the
 * same peers, and those have since started from nothing while it was in their configuration and absent.
 */
export function otherEnsemble(own: History, other: History): HistoryRejection {
  const { epochs, founders, joined } = other.lineage;
  const wasAbsent = founders?.includes(own.sid) && !joined.includes(own.sid);
  if (wasAbsent && own.isNative && mayHaveJoined(own.lineage, own.sid) && lastCommitted(own) > ZXID_ZERO)
    return aheadOfEnsemble(own, other, lastCommitted(own), true);
  const detail =
    `the data of this server (up to ${zxidText(own.lastZxid)}) belongs to another ensemble than that of server ` +
    `${other.sid}`;
  return { kind: "reject", reason: "other-ensemble", detail, objects: false, epochs };
}

export function aheadOfEnsemble(
  own: History,
  other: History,
  missing: Zxid,
  objects: boolean,
): HistoryRejection {
  const detail =
    `the history of server ${other.sid} (epoch ${other.currentEpoch}) lacks txn ${zxidText(missing)}, which server ` +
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
 * - `diverged`: each has committed txns that the other's history leaves out.
 * - `behind`: only `own` lacks committed txns, but its epoch could let it win.
 */
export type Relation = "compatible" | "foreign" | "diverged" | "behind";

export function relationOf(own: History, other: History): Relation {
  if (haveOtherOrigins(own, other)) return "foreign";
  const isRelated = areRelated(own.lineage, other.lineage);
  const areMembers = isRelated && own.provenance !== "non-member" && other.provenance !== "non-member";
  const lacksTxns = provesLossIn(other, own);
  const areApart = hasCommittedBeyond(own, other) && hasCommittedBeyond(other, own);
  if (areApart && (lacksTxns || provesLossIn(own, other))) return areMembers ? "diverged" : "foreign";
  const isEmpty = !isRelated && own.lastZxid === ZXID_ZERO && originOf(own.lineage) !== undefined;
  const isBehind = isEmpty
    ? other.lastZxid > ZXID_ZERO
    : lacksTxns && (areMembers || own.standaloneAfter !== undefined);
  return isBehind && own.currentEpoch >= other.currentEpoch && own.currentEpoch > 0 ? "behind" : "compatible";
}

/**
 * Whether a member that has rejected a history must keep out of the elections of `other`, because that server has it.
 * The member may still lead a server that has written nothing in that history.
 */
export function isRejected(
  { epochs }: HistoryRejection,
  own: History,
  other: History,
  isServing: boolean,
): boolean {
  const [first] = epochs;
  // The epochs of Apache servers have no ids, so only their numbers can tell.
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
  return isServing || other.currentEpoch >= own.currentEpoch || other.lastZxid > makeZxid(first.epoch, 0);
}
