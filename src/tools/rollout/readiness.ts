/** The pure decisions of a rolling change: whether a member may be stopped, and which one is next. */

import { hasQuorumWithout, voterCount, votingText } from "../../monitor/health/membership-checks.ts";
import { hasDigestMismatch, isServing } from "../../monitor/health-rules.ts";
import type { ServerReport } from "../../monitor/server-state.ts";

/** One reading of all servers, in the order of their {@link ExpectedEnsemble}. */
export type States = readonly ServerReport[];

/** The ensemble as it was when a change began. */
export interface ExpectedEnsemble {
  /** The ids, roles and weights, as `votingText` writes them. */
  readonly membership: string;
  readonly servers: readonly { readonly id: number; readonly address: string }[];
}

const ORDER = ["observer", "follower", "leader"];

/** The leader comes last, so that it changes only once. */
export function leaderLast(states: States): ServerReport[] {
  return states.toSorted((a, b) => ORDER.indexOf(a.role) - ORDER.indexOf(b.role));
}

/**
 * The reasons why the ensemble is not healthy.
 * @param absentIds the members that are known to be out of service. All others must be healthy without them.
 */
export function healthProblems(
  expected: ExpectedEnsemble,
  all: States,
  absentIds: readonly number[],
): string[] {
  const problems = expected.servers.flatMap(({ id }, at) =>
    absentIds.includes(id) ? [] : (serverProblem(expected, id, all[at]!) ?? []),
  );
  if (problems.length > 0) return problems;
  const leaders = all.filter(
    ({ role }, at) => role === "leader" && !absentIds.includes(expected.servers[at]!.id),
  );
  if (leaders.length !== 1)
    return [`${leaders.length} of these servers lead. Name all members of one ensemble.`];
  const { name, numbers, membership } = leaders[0]!;
  for (const { id } of membership!.servers) {
    const count = expected.servers.filter((server) => server.id === id).length;
    if (count !== 1 && !absentIds.includes(id))
      problems.push(`Server ${id} is named ${count} times. Name each member once.`);
  }
  const absent = membership!.servers.filter(
    ({ id, peerType }) => absentIds.includes(id) && peerType === "participant",
  );
  const followers = voterCount(membership!) - 1 - absent.length;
  // A member without an address counts as absent, although it may be following.
  const unobserved = absent.filter(({ id }) => !expected.servers.some((server) => server.id === id)).length;
  // A server that allows only `srvr` has no counters. The zxids then show whether its followers are in sync.
  const { synced_followers: synced = followers, synced_non_voting_followers: nonVoting = 0 } = numbers;
  // Apache's count includes the followers that have no vote.
  if (nonVoting > 0)
    problems.push(`The leader ${name} has a follower that is not a member. Add it, or stop it.`);
  else if (synced < followers || synced > followers + unobserved)
    problems.push(`The leader ${name} counts ${synced} followers in sync instead of ${followers}.`);
  return problems;
}

/** A reason for each of `ids` that the quorum cannot spare in addition to `absentIds`. */
export function quorumProblems(
  all: States,
  ids: readonly number[],
  absentIds: readonly number[] = [],
): string[] {
  const membership = all.find(({ role }) => role === "leader")?.membership;
  const advice =
    absentIds.length === 0 ? "Add a voter first." : `Bring back server ${absentIds.join(", ")} first.`;
  return ids
    .filter((id) => membership !== undefined && !hasQuorumWithout(membership, [id, ...absentIds]))
    .map((id) => `There is no quorum without server ${id}. ${advice}`);
}

/** The problem of a server that serves, but discloses too little. */
export function unreportedState({ name }: ServerReport): string {
  return `${name} does not report its state. Add conf and mntr to 4lw.commands.whitelist, or use --admin.`;
}

/** The problem of a server that does not serve. */
export function notServing({ name, problem, role }: ServerReport): string {
  return `${name} is not serving (${problem ?? role}).`;
}

function serverProblem(expected: ExpectedEnsemble, id: number, state: ServerReport): string | undefined {
  const { name, role, serverId, membership } = state;
  if (!isServing(state)) return notServing(state);
  if (role === "standalone") return `${name} is standalone.`;
  if (serverId === undefined || membership === undefined) return unreportedState(state);
  if (serverId !== id) return `${name} is server ${serverId}, but the plan expects server ${id}.`;
  if (votingText(membership) !== expected.membership)
    return `${name} has the members "${votingText(membership)}" instead of "${expected.membership}".`;
  if (hasDigestMismatch(state)) return `The data of ${name} differs from the leader's. See menagerie doctor.`;
  return undefined;
}
