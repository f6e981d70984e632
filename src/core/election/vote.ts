import type { Zxid } from "../../protocol/zxid.ts";

export type PeerState = "looking" | "following" | "leading" | "observing";

/** The states by their number on the wire (quorum-protocol 0). */
export const PEER_STATES: readonly PeerState[] = ["looking", "following", "leading", "observing"];

/** The leader, zxid and epoch in the vote of a non-voter: Java's `Long.MIN_VALUE`, which loses against everything. */
export const NO_VOTE = -(2 ** 63);

/** The leader that a server proposes or already follows. */
export interface ElectionVote {
  /** sid, or {@link NO_VOTE}. */
  readonly leader: number;
  /** Last zxid of `leader`. */
  readonly zxid: Zxid;
  /** The round of the election that it belongs to. */
  readonly electionEpoch: number;
  /** currentEpoch of `leader`. */
  readonly peerEpoch: number;
  /** The format of the notification: 0 before ZooKeeper 3.4.6, then 1 or 2. Votes of the current round have 0. */
  readonly version: number;
  /** The state of the sender. */
  readonly state: PeerState;
}

export type Candidate = Pick<ElectionVote, "leader" | "zxid" | "peerEpoch">;

/** Orders candidates by epoch, then zxid, then id. A server with weight 0 never wins (quorum-protocol 2.3). */
export function beats(challenger: Candidate, holder: Candidate, weightOf: (sid: number) => number): boolean {
  if (weightOf(challenger.leader) === 0) return false;
  if (challenger.peerEpoch !== holder.peerEpoch) return challenger.peerEpoch > holder.peerEpoch;
  if (challenger.zxid !== holder.zxid) return challenger.zxid > holder.zxid;
  return challenger.leader > holder.leader;
}

/**
 * Two votes count for the same leader (quorum-protocol 2.6). Members of a working ensemble may differ in zxid and
 * round, and those before 3.4.6 in the epoch too (ZOOKEEPER-1732, ZOOKEEPER-1805).
 */
export function agree(a: ElectionVote, b: ElectionVote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state !== "looking" && b.state !== "looking") {
    return a.version > 0 !== b.version > 0 || a.peerEpoch === b.peerEpoch;
  }
  return a.zxid === b.zxid && a.electionEpoch === b.electionEpoch && a.peerEpoch === b.peerEpoch;
}
