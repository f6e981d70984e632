import type { ElectionVote, PeerState } from "../election/vote.ts";
import { type Membership, memberOf, peerTypeIn, sameQuorumAddresses } from "../quorum/membership.ts";

/** The role that a member takes next, and the vote that names its leader. */
export interface NextRole {
  readonly state: PeerState;
  readonly vote: ElectionVote;
}

/** What a member does when a configuration is committed. */
export type AfterReconfig =
  | { readonly kind: "continue" }
  /** The leader was removed or has changed its address, so an election is needed. */
  | { readonly kind: "elect" }
  /** The member's role or its leader changes, without an election. */
  | { readonly kind: "change"; readonly next: NextRole };

/**
 * Decides what member `sid` does when the committed configuration changes from `before` to `now`.
 *
 * @param vote the vote that elected the member's current leader
 * @param leader the leader that the reconfig designates, or undefined if the configuration came with NEWLEADER
 */
export function afterReconfig(
  sid: number,
  vote: ElectionVote,
  before: Membership,
  now: Membership,
  leader: number | undefined,
): AfterReconfig {
  // A leader that cannot stay designates its successor when it commits the reconfig. A configuration that comes with
  // NEWLEADER designates nobody, so only an election can replace a leader that it removes or moves.
  if (leader === undefined && !isReachable(vote.leader, before, now)) return { kind: "elect" };
  const isSameLeader = leader === undefined || leader === vote.leader;
  if (isSameLeader && peerTypeIn(before, sid) === peerTypeIn(now, sid)) return { kind: "continue" };
  // No election has produced a vote for the designated leader, so the old vote is adapted. The version of a
  // configuration is the zxid of its reconfig, which is the last txn of the old leader.
  const next = isSameLeader ? vote : { ...vote, leader, zxid: now.version };
  return { kind: "change", next: roleUnder(sid, next, now) };
}

/** The role of member `sid` under the leader that `vote` names. */
export function roleUnder(sid: number, vote: ElectionVote, membership: Membership): NextRole {
  return { state: stateUnder(vote.leader, sid, membership), vote };
}

/** Whether the leader is still a member and its quorum addresses are unchanged. */
function isReachable(leader: number, before: Membership, now: Membership): boolean {
  const old = memberOf(before, leader);
  const its = memberOf(now, leader);
  return its !== undefined && (old === undefined || sameQuorumAddresses(old, its));
}

function stateUnder(leader: number, sid: number, membership: Membership): PeerState {
  if (leader === sid) return "leading";
  return peerTypeIn(membership, sid) === "observer" ? "observing" : "following";
}
