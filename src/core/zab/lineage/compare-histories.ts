// The facts that follow from comparing two servers' histories, in an election or before one server follows the other.
// `lineage.ts` defines a history and its parts: the *lineage* of its epochs, the *base* and id of each epoch, and the
// *sample* of its oldest znodes. `verdict.ts` draws the conclusions, and docs/internals/repair.md explains which
// evidence is a proof and which only a suspicion.
//
// A history *began from nothing* if servers without any data elected its first leader. That epoch is its *origin*.
import { counterOf, epochOf, makeZxid, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import {
  type EpochStart,
  electedAtMs,
  type History,
  hasEpoch,
  isEmpty,
  isStandalone,
  type Lineage,
  lastCommitted,
  SAMPLED_MAX,
  skips,
  startOf,
} from "./lineage.ts";

/** As `lastZxid`, it says that a history may continue beyond what is known of it. */
const OPEN_END = Number.MAX_SAFE_INTEGER as Zxid;

/** Whether both lineages have an epoch of the same election, which proves a common past. */
export function areRelated(a: Lineage, b: Lineage): boolean {
  return a.epochs.some((start) => start.id !== 0 && hasEpoch(b, start));
}

/** The epoch in which servers without any data created the ensemble, if the lineage reaches back to it. */
export function originOf({ epochs: [first] }: Lineage): EpochStart | undefined {
  return first?.base === ZXID_ZERO && first.isUnverified ? first : undefined;
}

/**
 * Whether the two histories have txns, and their origins, times or addresses suggest that they have no common past.
 * Addresses enter through `provenance`, which says whether a server of the present configuration wrote the data.
 */
export function suggestOtherOrigins(a: History, b: History): boolean {
  if (a.lastZxid <= ZXID_ZERO || b.lastZxid <= ZXID_ZERO || areRelated(a.lineage, b.lineage)) return false;
  if (originOf(a.lineage) && originOf(b.lineage)) return true;
  if (shareZnode(a, b)) return false;
  if (predates(a.lineage, b.lineage) || predates(b.lineage, a.lineage)) return true;
  // A long absence or an Apache leader also leaves two histories without a common epoch. But members have then written
  // both, so a missing common epoch is suspicious only if a non-member has written one of them.
  const haveIds = hasIds(a.lineage) && hasIds(b.lineage);
  return haveIds && (a.provenance === "non-member" || b.provenance === "non-member");
}

/** Whether a Menagerie leader has begun one of the epochs. The epochs of Apache leaders have the id 0. */
export function hasIds({ epochs }: Lineage): boolean {
  return epochs.some(({ id }) => id !== 0);
}

/**
 * Whether the two histories belong to different ensembles. That holds if both began from nothing in different
 * elections. It also holds if one began from nothing, has none of the other's oldest znodes, and times or addresses
 * contradict a common past. Times and addresses alone never suffice, because clocks and addresses change.
 */
export function areForeign(a: History, b: History): boolean {
  if (!haveEnsembleData(a, b) || !suggestOtherOrigins(a, b)) return false;
  const [founded, other] = originOf(a.lineage) ? [a, b] : [b, a];
  if (!originOf(founded.lineage)) return false;
  return originOf(other.lineage) !== undefined || Boolean(founded.root && other.root?.oldest.length);
}

/** Whether times, addresses or znodes suggest that the two histories are of two ensembles. */
export function areSuspect(a: History, b: History): boolean {
  return haveEnsembleData(a, b) && (suggestOtherOrigins(a, b) || haveDisjointTrees(a, b));
}

/**
 * Whether the two trees have conflicting znodes and none in common, although one history began from nothing under
 * Menagerie. Apache lets members with different trees serve together, but that cannot explain such a history.
 */
export function contradictOrigin(a: History, b: History): boolean {
  return haveEnsembleData(a, b) && [a, b].some(({ lineage }) => originOf(lineage)) && haveDisjointTrees(a, b);
}

/** Whether both histories have changed znodes, and an ensemble has written both. */
function haveEnsembleData(a: History, b: History): boolean {
  return [a, b].every((each) => !isEmpty(each) && !isStandalone(each));
}

function haveDisjointTrees(a: History, b: History): boolean {
  return haveConflictingZnodes(a, b) && !shareZnode(a, b);
}

/**
 * Whether the data of `a` must replace that of `b`, whatever their epochs: only `a` has ever changed a znode, and `b`
 * has shown that it is an empty installation. With a common epoch, Zab decides instead, because the first change of `a`
 * may never have been committed.
 */
export function supersedes(a: History, b: History): boolean {
  if (a.root === undefined || b.lastChange === undefined || isEmpty(a) || !isEmpty(b)) return false;
  return !a.lineage.epochs.some((start) => hasEpoch(b.lineage, start));
}

/** Whether the samples of the two trees have a znode in common, created by the same zxid at the same time. */
export function shareZnode({ root: a }: History, { root: b }: History): boolean {
  return (a?.oldest ?? []).some(({ czxid, ctime }) =>
    b?.oldest.some((each) => each.czxid === czxid && each.ctime === ctime),
  );
}

/**
 * Whether the oldest znodes of two histories without a common epoch contradict each other. That is no proof of two
 * ensembles, because Apache lets members with different trees serve together.
 */
export function haveConflictingZnodes(a: History, b: History): boolean {
  return !areRelated(a.lineage, b.lineage) && (lacksZnodeOf(a, b) || lacksZnodeOf(b, a));
}

/**
 * Whether `b` has reached the zxid that created one of the oldest znodes of `a`, and yet has another znode or none from
 * that zxid. A missing znode counts only if `b` cannot have deleted it, and if it would be in the sample of `b`.
 */
function lacksZnodeOf(a: History, b: History): boolean {
  const ofA = a.root;
  const ofB = b.root;
  if (!ofA || !ofB || (a.standaloneAfter ?? b.standaloneAfter) !== undefined) return false;
  // If `a` has reached the last zxid of `b`, it would have applied every delete of `b`. A znode that `a` still has was
  // therefore not deleted by `b`.
  const mayHaveDeleted = ofB.hasDeleted && !hasZxid(a, ofB.zxid);
  // A full sample of `b` leaves out the znodes that are newer than its last entry.
  const sampledBelow = ofB.oldest[SAMPLED_MAX - 1]?.czxid ?? OPEN_END;
  return ofA.oldest.some(({ czxid, ctime }) => {
    const twin = ofB.oldest.find((each) => each.czxid === czxid);
    return twin ? twin.ctime !== ctime : !mayHaveDeleted && czxid < sampledBelow && hasZxid(b, czxid);
  });
}

/** Whether a tree is known to contain this txn or a later one of its epoch, and therefore all earlier ones. */
function hasZxid({ root, lineage }: History, zxid: Zxid): boolean {
  const known = [...root!.oldest.map(({ czxid }) => czxid), ...lineage.epochs.map(({ base }) => base)];
  return [root!.zxid, ...known].some(
    (each) => zxid <= each && each <= root!.zxid && epochOf(each) === epochOf(zxid),
  );
}

/** Whether `a` had txns before `b` began without any, if the clocks were right. */
function predates(a: Lineage, b: Lineage): boolean {
  const origin = originOf(b);
  if (origin === undefined) return false;
  if (a.inherited !== undefined) return a.inherited.wallMs < electedAtMs(origin);
  const first = a.epochs.find(({ id, base }) => id !== 0 && base > ZXID_ZERO);
  return first !== undefined && electedAtMs(first) < electedAtMs(origin);
}

/** Whether `other` used the number of an epoch of `own` for another election. Its zxids then name other txns. */
export function reuses(other: Lineage, own: Lineage, epoch: number): boolean {
  const theirs = startOf(other, epoch);
  const ours = startOf(own, epoch);
  return Boolean(theirs?.id && ours?.id) && theirs!.id !== ours!.id;
}

/**
 * Checks data that had no lineage, such as Apache's, against the lineage `other`. If the newest txn of that data is
 * older than the election of its epoch in `other`, then either the epoch number was used twice, or a clock was set
 * back. Returns the first epoch at which the histories may then have diverged, or undefined if the times agree.
 */
export function firstSuspectEpoch({ inherited: txn }: Lineage, other: Lineage): EpochStart | undefined {
  const start = txn && startOf(other, epochOf(txn.zxid));
  if (!start?.id || txn!.wallMs >= electedAtMs(start)) return undefined;
  return other.epochs.find(({ id }) => id !== 0);
}

/** Whether the lineage reaches back far enough to show whether its history has this txn. */
export function covers({ epochs: [first] }: Lineage, zxid: Zxid): boolean {
  if (first === undefined) return false;
  return epochOf(zxid) >= (first.base === ZXID_NONE ? first.epoch : epochOf(first.base));
}

/**
 * The last txn at or below `zxid` in the history with this lineage. A zxid with counter 0 is no txn but the start of an
 * epoch, and a zxid that an epoch has skipped is not in the history. Both lead back to that epoch's base.
 */
export function txnAtOrBelow({ epochs }: Lineage, zxid: Zxid): Zxid {
  const start = epochs.find(
    (each) => skips(each, zxid) || (each.base !== ZXID_NONE && zxid === makeZxid(each.epoch, 0)),
  );
  return start === undefined || start.base >= zxid ? zxid : txnAtOrBelow({ epochs, joined: [] }, start.base);
}

/**
 * The last txn of `own` that `other` is not known to lack. `other` lacks all later ones. The search starts at the end
 * of `own`, and goes back until it finds a txn that nothing rules out.
 */
export function lastShared(own: History, other: History): Zxid {
  let shared = txnAtOrBelow(own.lineage, Math.min(own.lastZxid, own.standaloneAfter ?? OPEN_END) as Zxid);
  for (;;) {
    const limit = limitFor(shared, own.lineage, other);
    if (limit >= shared) return shared;
    shared = txnAtOrBelow(own.lineage, limit);
  }
}

/**
 * Returns `zxid` if `other` may have that txn, and otherwise an earlier zxid at which to continue the search. `other`
 * lacks the txn if it has used the epoch's number for another election, if it ends before the txn, or if it began a
 * later epoch without it.
 */
function limitFor(zxid: Zxid, own: Lineage, other: History): Zxid {
  if (zxid <= ZXID_ZERO || counterOf(zxid) === 0) return zxid;
  if (reuses(other.lineage, own, epochOf(zxid))) return startOf(own, epochOf(zxid))?.base ?? ZXID_ZERO;
  const end = other.standaloneAfter ?? other.lastZxid;
  // With an open end, `other` may have continued in later epochs, so its end rules out only txns of the same epoch.
  if (zxid > end && (other.lastZxid !== OPEN_END || epochOf(zxid) === epochOf(end))) return end;
  return other.lineage.epochs.find((start) => skips(start, zxid))?.base ?? zxid;
}

/** Whether `own` has a committed txn that `other` lacks. */
export function hasCommittedBeyond(own: History, other: History): boolean {
  return txnAtOrBelow(own.lineage, lastCommitted(own)) > lastShared(own, other);
}

/** Whether the history of `other` has gone on without a committed txn of `own`, so that it does not merely lag. */
export function provesLossIn(own: History, other: History): boolean {
  return hasCommittedBeyond(own, { ...other, lastZxid: OPEN_END });
}
