import type { Checker, Facts, Observation } from "../../observe/observation.ts";

/**
 * S21, L5: after a quiet period longer than the session timeout, every session and ephemeral belongs to a live client.
 */
export class Phantoms implements Checker {
  readonly name = "phantoms";
  readonly kinds = ["quiescent"] as const;

  see(seen: Observation, { expected }: Facts): string | undefined {
    if (seen.kind !== "quiescent") return undefined;
    const known = new Set(seen.sessions);
    for (const key of expected.sessions.keys())
      if (!known.has(key)) return `session ${key} is alive but belongs to no client`;
    for (const { key } of expected.tree.ephemeralOwners())
      if (!known.has(key)) return `an ephemeral of session ${key}, which belongs to no client, still exists`;
    return undefined;
  }
}
