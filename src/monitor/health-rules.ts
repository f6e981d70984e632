/** The conditions and thresholds by which the doctor, `top`, `migrate` and the dashboard judge running servers. */
import type { MemberStatus } from "./types.ts";

const GIB = 1024 ** 3;

/** Whether the server accepts writes. */
export function isServing({ role }: MemberStatus): boolean {
  return ["leader", "follower", "observer", "standalone"].includes(role);
}

/** Whether the server answers but has no leader. */
export function isLeaderless({ role }: MemberStatus): boolean {
  return role === "looking" || role === "read-only";
}

/** Whether some servers answer, but none of them has a leader. */
export function lacksQuorum(members: readonly MemberStatus[]): boolean {
  return members.some(isLeaderless) && !members.some(isServing);
}

/** How many voters are in sync, if the leader reports fewer than `voters`. */
export function votersInSyncIfFewer(
  { numbers }: MemberStatus,
  voters = numbers.quorum_size ?? 0,
): number | undefined {
  const inSync = (numbers.synced_followers ?? voters) + 1;
  return inSync < voters ? inSync : undefined;
}

/** Whether a server has applied a leader's zxid. An Apache leader starts at a counter of 0, which no txn has. */
export function hasReached(server: MemberStatus, leaderZxid = "0x0"): boolean {
  return BigInt.asUintN(32, BigInt(leaderZxid)) === 0n || BigInt(server.zxid ?? 0) >= BigInt(leaderZxid);
}

/** Whether the server's tree has differed from the leader's since its start. */
export function hasDigestMismatch({ numbers }: MemberStatus): boolean {
  return (numbers.digest_mismatches_count ?? 0) > 0;
}

/** Whether a disk has less than 10 % and less than 10 GiB of free space. */
export function isNearlyFull(freeBytes: number, totalBytes: number): boolean {
  return freeBytes < Math.min(totalBytes / 10, 10 * GIB);
}

/** Whether the server uses over 85 % of its file descriptors. */
export function isShortOfDescriptors({ numbers }: MemberStatus): boolean {
  const { open_file_descriptor_count: open = 0, max_file_descriptor_count: limit = 0 } = numbers;
  return limit > 0 && open > 0.85 * limit;
}

/** Whether so many requests are waiting that the server does not keep up. */
export function hasRequestBacklog({ numbers }: MemberStatus): boolean {
  return (numbers.outstanding_requests ?? 0) >= 500;
}

/** This many new connections per second are a reconnect storm. */
export const STORM_PER_S = 20;
