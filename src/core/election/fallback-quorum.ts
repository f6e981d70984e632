import type { MembershipRules } from "../quorum/build-membership.ts";
import { MembershipError, memberOf } from "../quorum/membership.ts";
import { parseMembershipText } from "../quorum/membership-text.ts";
import { containsAllQuorums } from "../quorum/quorum-view.ts";
import type { ElectionRound } from "./election-round.ts";
import type { Notification } from "./notification.ts";
import { agree, type Candidate } from "./vote.ts";

/**
 * Whether this server has a quorum among the voters that back it and do not list the candidate that it proposes. They
 * ignore votes for that candidate, so they would elect this server in every round while it never leads.
 *
 * @param received the last notification of each voter
 * @param histories the newest history that each voter has reported of itself
 */
export function hasFallbackQuorum(
  search: ElectionRound,
  received: ReadonlyMap<number, Notification>,
  histories: ReadonlyMap<number, Candidate>,
  rules: MembershipRules,
): boolean {
  const { candidacy, self, vote } = search;
  // A notification does not show the voters of a pending reconfig.
  if (self.isReconfigEnabled || candidacy === undefined) return false;
  // If a backer has lost data, a server that is ahead may be the only holder of an acknowledged write.
  // The proposal alone does not show that, because it ignores what servers have reported while they led or followed.
  const isAhead = ({ peerEpoch, zxid }: Candidate): boolean =>
    peerEpoch === candidacy.peerEpoch ? zxid > candidacy.zxid : peerEpoch > candidacy.peerEpoch;
  if ([vote, ...received.values(), ...histories.values()].some(isAhead)) return false;
  const backers = [...received]
    .filter(
      ([, notification]) => agree(candidacy, notification) && lacksVoter(notification, vote.leader, rules),
    )
    .map(([sid]) => sid);
  return backers.length > 0 && containsAllQuorums(self.view, new Set([self.sid, ...backers]));
}

function lacksVoter({ config }: Notification, sid: number, rules: MembershipRules): boolean {
  if (config === null) return false;
  try {
    return memberOf(parseMembershipText(config, rules), sid)?.peerType !== "participant";
  } catch (error) {
    if (error instanceof MembershipError) return false;
    throw error;
  }
}
