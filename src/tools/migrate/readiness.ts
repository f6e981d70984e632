/** The pure decisions of a migration: whether a server may be stopped, and which one is next. */

import { hasQuorumWithout, voterCount, votingText } from "../../monitor/health/membership-checks.ts";
import { hasDigestMismatch, isServing } from "../../monitor/health-rules.ts";
import { isApache, type ServerReport } from "../../monitor/server-state.ts";
import type { Plan, Program } from "./plan.ts";

const ORDER = ["observer", "follower", "leader"];

/** What an operator must know about a mixed ensemble that has rules. */
export const RULES_NOTE =
  "The ensemble has rules (menagerie rule list). Apache enforces none of them, so its clients are not limited, " +
  "blocked or restricted. The rules stay stored, and every Menagerie server enforces them.";

/** The program of a server that is serving. */
export function programOf(state: ServerReport): Program {
  return isApache(state) ? "Apache" : "Menagerie";
}

/** The servers that do not run `target` yet. The leader comes last, so that there is only one election. */
export function remaining(states: readonly ServerReport[], target: Program): ServerReport[] {
  return states
    .filter((state) => programOf(state) !== target)
    .sort((a, b) => ORDER.indexOf(a.role) - ORDER.indexOf(b.role));
}

/**
 * The reasons why no server may be stopped now. Whatever a server does not report counts as a reason.
 * @param absentId a server that is known to be out of service. All others must be healthy without it.
 */
export function readinessProblems(plan: Plan, all: readonly ServerReport[], absentId?: number): string[] {
  const problems = plan.servers.flatMap(({ id }, at) =>
    id === absentId ? [] : (serverProblem(plan, id, all[at]!) ?? []),
  );
  if (problems.length > 0) return problems;
  const leaders = all.filter(({ role, serverId }) => role === "leader" && serverId !== absentId);
  if (leaders.length !== 1)
    return [`${leaders.length} of these servers lead. Name all members of one ensemble.`];
  const { name, numbers, membership } = leaders[0]!;
  for (const { id } of membership!.servers) {
    const count = plan.servers.filter((server) => server.id === id).length;
    if (count !== 1) problems.push(`Server ${id} is named ${count} times. Name each member once.`);
    if (!hasQuorumWithout(membership!, [id]))
      problems.push(`There is no quorum without server ${id}. Add a voter first.`);
  }
  const isVoterAbsent = membership!.servers.some(
    ({ id, peerType }) => id === absentId && peerType === "participant",
  );
  const expected = voterCount(membership!) - (isVoterAbsent ? 2 : 1);
  // Apache's count includes the followers that have no vote.
  if ((numbers.synced_non_voting_followers ?? 0) > 0)
    problems.push(`The leader ${name} has a follower that is not a member. Add it, or stop it.`);
  else if (numbers.synced_followers !== expected)
    problems.push(
      `The leader ${name} counts ${numbers.synced_followers} followers in sync instead of ${expected}.`,
    );
  return problems;
}

function serverProblem(plan: Plan, id: number, state: ServerReport): string | undefined {
  const { name, role, problem, serverId, membership, numbers } = state;
  if (!isServing(state)) return `${name} is not serving (${problem ?? role}).`;
  if (role === "standalone")
    return `${name} is standalone, so it cannot be replaced without downtime. See "One server" in docs/guides/migration.md.`;
  if (isApache(state, "3.5.0"))
    return `${name} is too old to share an ensemble with Menagerie. Upgrade it to 3.5 or later.`;
  if (serverId === undefined || membership === undefined || !("watch_count" in numbers))
    return `${name} does not report its state. Add conf and mntr to 4lw.commands.whitelist, or use --admin.`;
  if (serverId !== id) return `${name} is server ${serverId}, but the plan expects server ${id}.`;
  if (votingText(membership) !== plan.membership)
    return `${name} has the members "${votingText(membership)}" instead of "${plan.membership}".`;
  if (hasDigestMismatch(state)) return `The data of ${name} differs from the leader's. See menagerie doctor.`;
  return undefined;
}
