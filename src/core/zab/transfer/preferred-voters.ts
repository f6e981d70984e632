import { quorumSystemOf } from "../../quorum/quorum-system.ts";
import type { PeerContext } from "../peer-context.ts";

/**
 * A leader that `preferredLeaders` does not list hands over to a listed member (`leader-preference.ts`). This is how
 * long that member must first be in sync, by the number of earlier attempts. The wait grows because each change of
 * leader restarts the session timeouts, and a member that keeps failing would cause an election each time.
 */
export const IN_SYNC_MS: readonly number[] = [10_000, 25_000, 300_000, 3_600_000];

/** The ids of `preferredLeaders` that may lead in the current configuration. */
export function preferredVoters({ ensemble, view }: Pick<PeerContext, "ensemble" | "view">): number[] {
  const { voters, weightOf } = quorumSystemOf(view.committed);
  return (ensemble.preferredLeaders ?? []).filter((sid) => voters.has(sid) && weightOf(sid) > 0);
}

/**
 * Whether this member's own `preferredLeaders` lets server `sid` remain the leader. A list without a usable id allows
 * any leader.
 */
export function mayKeepLeading(context: Pick<PeerContext, "ensemble" | "view">, sid: number): boolean {
  const preferred = preferredVoters(context);
  return preferred.length === 0 || preferred.includes(sid);
}
