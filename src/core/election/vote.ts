import type { Zxid } from "../../protocol/zxid.ts";

export type PeerState = "looking" | "following" | "leading" | "observing";

/** The states by their number on the wire (quorum-protocol 0). */
export const PEER_STATES: readonly PeerState[] = ["looking", "following", "leading", "observing"];

/** The leader, zxid and epoch in the vote of a non-voter: Java's `Long.MIN_VALUE`, which loses against everything. */
export const NO_VOTE = -(2 ** 63);

/** The leader that a server proposes or already follows. */
export interface ElectionVote {
  /** The id of the candidate or leader, or {@link NO_VOTE}. */
  readonly leader: number;
  /** Last zxid of `leader`. */
  readonly zxid: Zxid;
  /** The round of the election that the vote belongs to. It has nothing to do with Zab's epochs. */
  readonly electionEpoch: number;
  /** currentEpoch of `leader`. */
  readonly peerEpoch: number;
  /**
   * The format of the notification: 0 before ZooKeeper 3.4.6, then 1 or 2. A vote that this server creates, or counts
   * in its current round, has 0.
   */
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
 * Whether two votes count for the same leader (quorum-protocol 2.6). If either sender is still looking, the votes must
 * match in every detail. Servers that already lead or follow may have joined at different times, so their zxids and
 * rounds are not compared. Nor are their epochs if only one of them uses the format of before 3.4.6. A stricter
 * comparison would keep a restarted server from finding their quorum (ZOOKEEPER-1732, ZOOKEEPER-1805).
 */
export function agree(a: ElectionVote, b: ElectionVote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state !== "looking" && b.state !== "looking") {
    return a.version > 0 !== b.version > 0 || a.peerEpoch === b.peerEpoch;
  }
  return a.zxid === b.zxid && a.electionEpoch === b.electionEpoch && a.peerEpoch === b.peerEpoch;
}
