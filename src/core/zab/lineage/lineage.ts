import { counterOf, makeZxid, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";

/** How an epoch began. */
export interface EpochStart {
  readonly epoch: number;
  /** The leader's last txn before the epoch, or -1 if the leader did not report it. */
  readonly base: Zxid;
  /** Distinguishes two epochs of one number, which members that lost their disks can create. 0 if unknown. */
  readonly id: number;
  /** The leader's quorum needed a member without data, which may have lost txns that it had acknowledged. */
  readonly isUnverified: boolean;
}

/** The outline of a history: where each of its recent epochs branched off (decision 44). */
export interface Lineage {
  /** Oldest first. */
  readonly epochs: readonly EpochStart[];
  /** The servers that have had this history on their disks. */
  readonly joined: readonly number[];
}

/** What a leader sends to a learner before it synchronizes it. */
export interface LineageOffer extends Lineage {
  readonly lastProposed: Zxid;
}

/** What a member holds. */
export interface StoredHistory {
  readonly sid: number;
  readonly lineage: Lineage;
  readonly currentEpoch: number;
  /** The last readable txn. */
  readonly lastZxid: Zxid;
  /** A txn that is known to be committed. Later ones may be committed too. */
  readonly committed: Zxid;
}

export const NO_LINEAGE: Lineage = Object.freeze({ epochs: [], joined: [] });
/** A member that misses more elections than this is compared only with the epochs that remain. */
export const EPOCHS_MAX = 128;
export const JOINED_MAX = 1024;

export function withEpoch(lineage: Lineage, start: EpochStart): Lineage {
  const earlier = lineage.epochs.filter(({ epoch }) => epoch < start.epoch);
  return { joined: lineage.joined, epochs: [...earlier, start].slice(-EPOCHS_MAX) };
}

/** Whether the history goes from before `zxid` straight to this epoch, and so does not contain that txn. */
export function skips({ base, epoch }: EpochStart, zxid: Zxid): boolean {
  return base !== ZXID_NONE && counterOf(zxid) !== 0 && base < zxid && zxid < makeZxid(epoch, 0);
}

export function hasEpoch({ epochs }: Lineage, wanted: Pick<EpochStart, "epoch" | "id">): boolean {
  return epochs.some(({ epoch, id }) => epoch === wanted.epoch && id === wanted.id);
}

/** Whether a server may have had this history. Only a lineage that reaches back to the first epoch rules it out. */
export function mayHaveJoined({ epochs, joined }: Lineage, sid: number): boolean {
  return joined.includes(sid) || epochs[0]?.base !== ZXID_ZERO;
}

/** Maps the first txn of each epoch to the txn before it, where that is known. */
export function predecessorsIn({ epochs }: Lineage): Map<Zxid, Zxid> {
  const known = epochs.filter(({ base }) => base !== ZXID_NONE && counterOf(base) !== 0);
  return new Map(known.map(({ epoch, base }) => [makeZxid(epoch, 1), base]));
}

/** The last txn that the member holds and knows to be committed. */
export function lastCommitted({
  lineage,
  committed,
  lastZxid,
}: Pick<StoredHistory, "lineage" | "committed" | "lastZxid">): Zxid {
  const zxid = Math.min(committed, lastZxid) as Zxid;
  return lineage.epochs.some((start) => skips(start, zxid)) ? ZXID_ZERO : zxid;
}

/** A committed txn that the member has had and lost, for example with its log directory. */
export function lostTxn({ lineage, committed, lastZxid }: StoredHistory): Zxid | undefined {
  const isLost = committed > lastZxid && !lineage.epochs.some((start) => skips(start, committed));
  return isLost && committed > ZXID_ZERO ? committed : undefined;
}

/**
 * Returns a txn of the member that may have been acknowledged to a client and is not in the leader's history. Other
 * txns that the leader lacks were never committed, because its quorum would have had them.
 */
export function missingTxn(own: StoredHistory, offer: LineageOffer): Zxid | undefined {
  const { lastZxid } = own;
  const reused = offer.epochs.find((start) => isReused(start, own.lineage));
  if (reused !== undefined && lastZxid > makeZxid(reused.epoch, 0)) return lastZxid;
  const isUnverified = offer.epochs.some((start) => start.isUnverified && isNewTo(own, start, offer));
  const candidates = isUnverified ? [lastZxid, lastCommitted(own)] : [lastCommitted(own)];
  return candidates.find(
    (zxid) =>
      (counterOf(zxid) !== 0 && zxid > offer.lastProposed) ||
      offer.epochs.some((start) => skips(start, zxid)),
  );
}

/** Whether the member has had this ensemble's data before, and now has that of an ensemble with another origin. */
export function isFromOtherEnsemble(own: StoredHistory, offer: Lineage): boolean {
  const [ours, theirs] = [own.lineage.epochs[0], offer.epochs[0]];
  const haveOrigins = ours?.base === ZXID_ZERO && theirs?.base === ZXID_ZERO;
  const shareEpoch = offer.epochs.some((start) => hasEpoch(own.lineage, start));
  return haveOrigins && !shareEpoch && offer.joined.includes(own.sid);
}

/** Whether a lineage is merely older than the member's. A later leader may have committed txns that it skips. */
export function isOutdated({ epochs }: Lineage, own: StoredHistory): boolean {
  const newest = epochs.at(-1)?.epoch ?? 0;
  return newest < own.currentEpoch && !epochs.some((start) => isReused(start, own.lineage));
}

function isReused({ epoch, id }: EpochStart, own: Lineage): boolean {
  return id !== 0 && own.epochs.some((start) => start.epoch === epoch && start.id !== 0 && start.id !== id);
}

/** Whether the member's log has not been compared with a leader's since that epoch began. */
function isNewTo({ sid, lineage, currentEpoch }: StoredHistory, start: EpochStart, offer: Lineage): boolean {
  if (hasEpoch(lineage, start)) return false;
  const isOrigin = start.base === ZXID_ZERO;
  return currentEpoch < start.epoch || isReused(start, lineage) || (isOrigin && !offer.joined.includes(sid));
}
