import { quorumSystemOf } from "../../quorum/quorum-system.ts";
import type { PeerContext } from "../peer-context.ts";

/** The ids of `preferredLeaders` that may lead in the current configuration. */
export function preferredVoters({ ensemble, view }: Pick<PeerContext, "ensemble" | "view">): number[] {
  const { voters, weightOf } = quorumSystemOf(view.committed);
  return (ensemble.preferredLeaders ?? []).filter((sid) => voters.has(sid) && weightOf(sid) > 0);
}

/** Whether this member's own list lets server `sid` remain the leader. */
export function mayKeepLeading(context: Pick<PeerContext, "ensemble" | "view">, sid: number): boolean {
  const preferred = preferredVoters(context);
  return preferred.length === 0 || preferred.includes(sid);
}
