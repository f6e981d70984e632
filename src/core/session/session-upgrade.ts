import type { TrackedSession } from "./session-tracker.ts";

/**
 * What to do before running a request that may need a global session (client-protocol 7.4): nothing, upgrade the
 * session by first proposing a createSession with the same id, or reject with EPHEMERALONLOCALSESSION.
 */
export type UpgradeDecision = "none" | "upgrade" | "reject";

/**
 * Decides whether a session must be upgraded before a request runs.
 * @param needsGlobal whether the request creates an ephemeral znode, alone or in a multi. Containers and TTL znodes do
 * not count.
 */
export function decideUpgrade(
  session: TrackedSession | null,
  needsGlobal: boolean,
  isUpgradingEnabled: boolean,
): UpgradeDecision {
  if (!needsGlobal || session === null || !session.isLocal) return "none";
  return isUpgradingEnabled ? "upgrade" : "reject";
}
