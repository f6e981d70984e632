import type { Checker, Facts, Observation } from "../../observe/observation.ts";

/** S21: every ephemeral has a session, and none outlives it. */
export class Sessions implements Checker {
  readonly name = "sessions";
  readonly kinds = ["committed"] as const;

  see(seen: Observation, { expected }: Facts): string | undefined {
    if (seen.kind !== "committed") return undefined;
    return orphanIn(expected, "the decided txns");
  }
}

/** Describes the first ephemeral whose session no longer exists, if there is one. */
export function orphanIn(database: Facts["expected"], where: string): string | undefined {
  for (const session of database.tree.ephemeralOwners()) {
    if (!database.sessions.has(session.key))
      return `${where}: session ${session.key} is over, its ephemerals are there`;
  }
  return undefined;
}
