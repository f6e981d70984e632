import type { EnsembleEvent } from "../../src/monitor/types.ts";

/** The event with which a server became the leader, and the one that says why it had lost the previous leader. */
export interface Election {
  readonly won: EnsembleEvent;
  readonly cause: EnsembleEvent | undefined;
}

/**
 * A server that restarts or is cut off also looks for a leader, so only a winner proves an election.
 * @param events newest first
 */
export function lastElection(events: readonly EnsembleEvent[]): Election | undefined {
  const at = events.findIndex(({ role }) => role === "leader");
  const won = events[at];
  if (won === undefined) return undefined;
  const search = events.slice(at + 1).find(({ member, role }) => member === won.member && role !== undefined);
  return {
    won,
    cause:
      search?.kind === "election" && search.level === "warn" && search.role === "looking"
        ? search
        : undefined,
  };
}
