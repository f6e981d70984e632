/** The pure decisions of a migration: whether a server may be stopped, and which one is next. */

import { isServing } from "../../monitor/health-rules.ts";
import { isApache, type ServerReport } from "../../monitor/server-state.ts";
import { healthProblems, leaderLast, quorumProblems, unreportedState } from "../rollout/readiness.ts";
import type { Plan, Program } from "./plan.ts";

/** What an operator must know about a mixed ensemble that has rules. */
export const RULES_NOTE =
  "The ensemble has rules (menagerie rule list). Apache enforces none of them, so its clients are not limited, " +
  "blocked or restricted. The rules stay stored, and every Menagerie server enforces them.";

/** The program of a server that is serving. */
export function programOf(state: ServerReport): Program {
  return isApache(state) ? "Apache" : "Menagerie";
}

/** The servers that do not run `target` yet. They are in the order of their steps. */
export function remaining(states: readonly ServerReport[], target: Program): ServerReport[] {
  return leaderLast(states.filter((state) => programOf(state) !== target));
}

/**
 * The reasons why no server may be stopped now. Whatever a server does not report counts as a reason.
 * @param absentId a server that is known to be out of service. All others must be healthy without it.
 */
export function readinessProblems(plan: Plan, all: readonly ServerReport[], absentId?: number): string[] {
  const ids = plan.servers.map(({ id }) => id);
  const problems = ids.flatMap((id, at) => (id === absentId ? [] : (serverProblem(all[at]!) ?? [])));
  if (problems.length > 0) return problems;
  return [
    ...healthProblems(plan, all, absentId === undefined ? [] : [absentId]),
    ...quorumProblems(all, ids),
  ];
}

/** A migration needs more than other rolling changes: without the counters, it could not see a digest mismatch. */
function serverProblem(state: ServerReport): string | undefined {
  const { name, role, numbers } = state;
  if (!isServing(state)) return undefined;
  if (role === "standalone")
    return `${name} is standalone, so it cannot be replaced without downtime. See "Migrate a standalone server" in docs/guides/migration.md.`;
  if (isApache(state, "3.5.0"))
    return `${name} is too old to share an ensemble with Menagerie. Upgrade it to 3.5 or later.`;
  const hasCounters = "watch_count" in numbers && (role !== "leader" || "synced_followers" in numbers);
  return hasCounters ? undefined : unreportedState(state);
}
