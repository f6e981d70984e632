import type { PeerContext } from "../peer-context.ts";
import type { ExpiryWait } from "../peer-stats.ts";

const AWAITED: Readonly<Record<ExpiryWait, string>> = {
  election: "clients to reach this new leader: every session timeout starts again",
  interruption: "clients to return: this leader was paused or heard from no quorum",
  quorum: "a quorum to report its active sessions",
  member: "members that may still serve clients under extended leases",
};

/** Logs and counts the start of a wait that keeps the locks of dead clients beyond their timeout. */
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
