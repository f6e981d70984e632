import { counterOf, epochOf, makeZxid, type Zxid } from "../../../protocol/zxid.ts";

/** The inputs from which the leader decides how to synchronize a learner. */
export interface SyncFacts {
  /** The learner's last zxid, from ACKEPOCH. */
  readonly peer: Zxid;
  /** Zxids of the committed log in memory, oldest first; empty when there is none. */
  readonly committed: readonly Zxid[];
  /** The zxid just before `committed`. A learner at exactly this zxid needs all of `committed`. */
  readonly before: Zxid | undefined;
  /** The last zxid applied to the leader's tree. It is also the last element of `committed`, unless that is empty. */
  readonly last: Zxid;
  readonly isSnapshotForced: boolean;
  /** The leader's current epoch. */
  readonly epoch: number;
  /**
   * Whether the leader's history will be durable on a quorum once this learner has it, and so cannot be rolled back.
   */
  readonly isHistorySafe: boolean;
  /** Whether the learner truncates its log correctly whatever the log contains. True for Menagerie servers. */
  readonly cutsExactly: boolean;
  /** A summary of the log on disk. Undefined if the log has not been examined yet, null if it must not be used. */
  readonly inspection: LogInspection | null | undefined;
  /** `snapshotSizeFactor`: the most log data to send from disk, as a fraction of the snapshot's size. */
  readonly snapshotSizeFactor: number;
}

/** What the log on disk holds around the learner's last zxid. `LogInspected` in `peer-io.ts` describes the fields. */
export interface LogInspection {
  readonly atOrBelow: Zxid | undefined;
  readonly above: Zxid | undefined;
  readonly bytes: number;
  readonly snapshotBytes: number;
}

/** How to synchronize a learner, or what must happen before that can be decided. */
export type SyncPlan =
  /** Send the txns that follow `after`: from disk up to `diskThrough`, then from memory. */
  | {
      readonly mode: "DIFF";
      readonly zxid: Zxid;
      readonly after: Zxid;
      readonly diskThrough: Zxid | undefined;
    }
  /** The learner has txns that were not committed. It truncates its log to `zxid`, then continues as for DIFF. */
  | { readonly mode: "TRUNC"; readonly zxid: Zxid; readonly after: Zxid; readonly diskThrough: undefined }
  | { readonly mode: "SNAP"; readonly zxid: Zxid }
  /** The log on disk must be examined first. */
  | { readonly mode: "inspect" }
  /** A quorum must have the leader's history first. */
  | { readonly mode: "wait" };

/**
 * Chooses DIFF, TRUNC or SNAP (quorum-protocol 3.4). `LearnerSync` collects the facts and carries the plan out.
 *
 * The rules are stricter than Apache's. An Apache learner does not truncate correctly to a zxid that it received as a
 * snapshot: it keeps the txns after it (fault scenario F64). So TRUNC discards txns permanently only on a learner that
 * truncates exactly. A snapshot does not remove txns from an Apache learner's log either, and a restart replays all
 * txns above the snapshot's zxid. So an Apache learner that is ahead gets a snapshot labelled with the first zxid of
 * the current epoch, which is above its stale txns.
 *
 * Later leaders take that zxid to mean the history with which the epoch began, so it must not be given out until a
 * quorum has that history. Otherwise another leader could continue without part of it, and this learner would keep that
 * part undetected.
 */
export function planSync(facts: SyncFacts): SyncPlan {
  const { peer, committed, before, last, isSnapshotForced, inspection } = facts;
  const snapshot = snapshotFor(facts);
  if (isSnapshotForced) return snapshot;
  if (peer === last) return diff(last, peer);
  if (peer > last) return canCut(facts, last) ? trunc(last) : snapshot;
  const min = committed[0];
  // The log in memory is tried first. A learner whose last txn lies before it needs the log on disk, or a snapshot.
  if (min !== undefined && peer === before) return diff(last, peer);
  if (min !== undefined && peer >= min) {
    const at = lastAtOrBelow(committed, peer);
    if (at === peer) return diff(last, peer);
    // A zxid with counter 0 is not a txn. It means that the learner has the history as of the start of that epoch.
    if (counterOf(peer) === 0) return diff(last, at);
    return canCut(facts, at) ? trunc(at) : snapshot;
  }
  if (facts.snapshotSizeFactor < 0 || inspection === null) return snapshot;
  if (inspection === undefined) return { mode: "inspect" };
  return planFromDisk(facts, inspection) ?? snapshot;
}

/**
 * Plans a snapshot. For an Apache learner that is ahead, its zxid and its timing follow the rules of {@link planSync}.
 */
function snapshotFor(facts: SyncFacts): SyncPlan {
  const { peer, last, cutsExactly, isHistorySafe } = facts;
  if (cutsExactly || peer <= last) return { mode: "SNAP", zxid: last };
  // A learner whose zxid is the start of an epoch has no extra txns: its history already equals the leader's.
  const isSafe = isHistorySafe || counterOf(peer) === 0;
  return isSafe ? { mode: "SNAP", zxid: epochStart(facts) } : { mode: "wait" };
}

/**
 * Plans a DIFF that reads from disk up to where the in-memory log starts. Returns undefined unless the log on disk
 * contains the learner's last txn and is small enough to send.
 */
function planFromDisk(facts: SyncFacts, inspection: LogInspection): SyncPlan | undefined {
  const { peer, committed, before, last, snapshotSizeFactor } = facts;
  if (inspection.atOrBelow !== peer || inspection.above === undefined) return undefined;
  if (snapshotSizeFactor > 0 && inspection.bytes > snapshotSizeFactor * inspection.snapshotBytes)
    return undefined;
  const through = committed.length === 0 ? last : before;
  if (through === undefined || through < inspection.above) return undefined;
  return { mode: "DIFF", zxid: last, after: peer, diskThrough: through };
}

/**
 * Whether the learner may be sent TRUNC to `to`. A zxid with counter 0 is the start of an epoch, and is in no log.
 * Apache keeps one record too many if the target of a TRUNC is not in its log (quorum-protocol 3.4). Menagerie's
 * truncation needs no such record, but the rule applies to every learner.
 */
function canCut({ peer, cutsExactly, epoch }: SyncFacts, to: Zxid): boolean {
  if (counterOf(to) === 0) return false;
  // Truncating within the current epoch is safe for any learner, because the same txns will be sent again.
  return cutsExactly || (epochOf(peer) === epoch && epochOf(to) === epoch);
}

/** Returns the first zxid of the current epoch (counter 0), or the last zxid if the epoch already has txns. */
function epochStart({ epoch, last }: SyncFacts): Zxid {
  const start = makeZxid(epoch, 0);
  return start > last ? start : last;
}

function diff(zxid: Zxid, after: Zxid): SyncPlan {
  return { mode: "DIFF", zxid, after, diskThrough: undefined };
}

function trunc(zxid: Zxid): SyncPlan {
  return { mode: "TRUNC", zxid, after: zxid, diskThrough: undefined };
}

function lastAtOrBelow(zxids: readonly Zxid[], wanted: Zxid): Zxid {
  let found = zxids[0]!;
  for (const zxid of zxids) {
    if (zxid > wanted) break;
    found = zxid;
  }
  return found;
}
