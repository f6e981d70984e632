import type { PeerContext } from "../peer-context.ts";
import type { ExpiryWait } from "../peer-stats.ts";

const AWAITED: Readonly<Record<ExpiryWait, string>> = {
  election: "clients to reach this new leader: every session timeout starts again",
  interruption: "clients to return: this leader was paused or heard from no quorum",
  quorum: "a quorum to report its active sessions",
  member: "members that may still serve clients under extended leases",
};

/**
 * Logs and counts that the leader has begun to delay the expiry of sessions, which keeps the locks of dead clients
 * beyond their timeout. docs/internals/session-leases.md#release-of-a-dead-clients-locks explains the delays and their
 * bound.
 *
 * @param members the servers that the leader waits for, if the reason is `member`
 */
export function reportExpiryWait(
  context: PeerContext,
  reason: ExpiryWait,
  members: readonly number[] = [],
): void {
  const names = members.length === 0 ? "" : `: ${members.map((sid) => `server ${sid}`).join(", ")}`;
  context.peerStats.expiryWaits[reason]++;
  context.notice(
    reason === "election" ? "info" : "warn",
    `session expiry waits for ${AWAITED[reason]}${names}`,
  );
}
