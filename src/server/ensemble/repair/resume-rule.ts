import { containsAllQuorums, type QuorumView, votersOf } from "../../../core/quorum/quorum-view.ts";
import type { Zxid } from "../../../protocol/zxid.ts";

/**
 * Damage that may be harmless, so that the member can continue with the data that it can read.
 * - `torn`: the log ends in a write of which some sectors are zero, and none of its txns is known to be committed.
 * - `lost-flush`: some are known to be committed, but there are as few as a volatile write cache loses.
 * - `zeroed`: more committed txns follow the zeros, as after a bad sector or in a copy of a running server.
 * - `unknown`: as many txns follow the zeros, but there is no commit record to tell whether they were committed.
 * - `short`: the newest log file ends before a committed change, as when its volume was copied before the snapshots'.
 * - `digest`: only the tree digest suggests that txns are missing between two epochs.
 */
export type SuspectedLoss = "torn" | "lost-flush" | "zeroed" | "unknown" | "short" | "digest";

/**
 * Another voter, as its last notification shows it:
 * - `intact`: it reports no damage, and its vote is for a candidate with txns.
 * - `empty`: it reports no damage, and its vote is for a candidate without any txn.
 * - `abstaining`: it reports no damage, and votes for no candidate.
 * - `doubtful`: it has a {@link SuspectedLoss} too, and may resume as well.
 * - `damaged`: it has damage with which it can never resume.
 */
export interface VoterState {
  readonly kind: "empty" | "abstaining" | "intact" | "doubtful" | "damaged";
  /** The zxid in its vote or, if it has damage, the last txn that it can read. */
  readonly lastZxid: Zxid;
}

export interface ResumeFacts {
  readonly sid: number;
  readonly suspectedLoss: SuspectedLoss;
  /** The last txn that the member would have, and the last of those that it knows to be committed. */
  readonly lastZxid: Zxid;
  readonly committed: Zxid;
  readonly view: QuorumView;
  /** The other voters that are running. */
  readonly voters: ReadonlyMap<number, VoterState>;
}

/**
 * Decides whether a member whose lost records nobody could supply continues with the data that it has.
 *
 * Resuming gives up the txns that the member cannot read, and one of them may have been acknowledged. Never resuming
 * would leave an ensemble down after an ordinary power failure. So the more the damage looks like a real loss, the more
 * voters must have had the chance to supply the records. docs/internals/repair.md#resuming-with-the-readable-data has
 * the table.
 *
 * The caller resumes only after the result has held for a while: `soon` allows for replies that are in flight, and
 * `late` for voters that are still starting.
 */
export function mayResume(facts: ResumeFacts): "soon" | "late" | "no" {
  const { sid, suspectedLoss, lastZxid, committed, view, voters } = facts;
  const having = (...kinds: VoterState["kind"][]): number[] =>
    [...voters].filter(([, { kind }]) => kinds.includes(kind)).map(([each]) => each);
  // This is positive if the other voter is beyond `zxid`, and negative if it is behind.
  const lead = (other: number, zxid: Zxid): number => voters.get(other)!.lastZxid - zxid;
  // The member does not resume if the intact voters can elect a leader that has its committed txns, because that leader
  // will repair it. Nor does it resume if the running voters would be no quorum even with it.
  const hasCandidate = having("intact").some((other) => lead(other, committed) >= 0);
  if (hasCandidate && containsAllQuorums(view, new Set(having("intact")))) return "no";
  const counting = new Set([sid, ...having("intact", "empty", "doubtful", "damaged")]);
  if (!containsAllQuorums(view, counting)) return "no";
  // Among members with such damage, the one with the longest log resumes first, and the higher id breaks a tie. One
  // with a shorter log could complete a quorum that lacks txns which another voter still has.
  if (having("doubtful").some((other) => (lead(other, lastZxid) || other - sid) > 0)) return "no";
  // A torn write is the ordinary result of a power failure, and none of its txns is known to be committed. It is the
  // only loss with which a member resumes while another voter is certainly damaged.
  if (suspectedLoss === "torn") return "soon";
  if (having("damaged").length > 0) return "no";
  const areAllRunning = [...votersOf(view)].every((each) => each === sid || voters.has(each));
  // An absent voter may have the lost txns, but the member waits for it only for a while. A disk that ignores flushes
  // would otherwise need an operator after every power failure.
  if (suspectedLoss === "lost-flush") return areAllRunning ? "soon" : "late";
  // The remaining losses may be large, so the member never resumes while a voter that could have the txns is absent.
  if (!areAllRunning) return "no";
  // Every voter runs, none has lost its log, and the longest log goes first, so the election finds all that still exists.
  if (suspectedLoss === "short") return "soon";
  // A digest can be wrong in every member's log. The member disregards it only if no other voter is intact.
  if (suspectedLoss === "digest") return having("intact").length === 0 ? "late" : "no";
  // The loss is `zeroed` or `unknown`. If no other voter shows any txn, there is nobody to wait for. Otherwise the
  // member never gives up txns that are known to be committed, and gives up the others only after the long wait.
  if (having("empty", "abstaining").length === voters.size) return "soon";
  return suspectedLoss === "unknown" ? "late" : "no";
}
