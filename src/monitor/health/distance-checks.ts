import { quorumRoundTripMs } from "../../core/quorum/quorum-distance.ts";
import { quorumSystemOf } from "../../core/quorum/quorum-system.ts";
import { hasLongRequestQueue, isLearnerOf } from "../health-rules.ts";
import { roundTripText } from "../round-trip-text.ts";
import { isApache } from "../server-state.ts";
import type { Check } from "./check.ts";
import type { ServerFacts } from "./server-checks.ts";

/** A leader is much further from a quorum than another member if both of these are reached. */
const FACTOR_MIN = 1.5;
const DIFFERENCE_MIN_MS = 10;
/** A new leader has timed only a few pings, and those while its members were catching up. */
const LEADING_MIN_MS = 5000;

type Voters = ReadonlyMap<number, ServerFacts>;

/** The check of where the leader is. */
export const DISTANCE_CHECKS: readonly Check<readonly ServerFacts[]>[] = [
  {
    id: "leader-distant",
    level: "advice",
    when: "The leader is at least 1.5 times as far from a quorum as another voter, and 10 ms further.",
    meaning:
      "Every write waits for that round trip. The figures of other voters are estimates from the time of earlier " +
      "leaders, so further members may be as near.",
    fix: "Set preferredLeaders on all members. Add the other voters in the sites of the named ones.",
    find: (servers) => {
      const [leader, secondLeader] = servers.filter(({ role }) => role === "leader");
      return leader !== undefined && secondLeader === undefined && distanceProblem(leader, servers);
    },
  },
];

function distanceProblem(leader: ServerFacts, servers: readonly ServerFacts[]): string | undefined {
  const { membership, serverId: leaderId, numbers, options } = leader;
  if (membership === undefined || leaderId === undefined) return undefined;
  // An Apache member prevents the transfer, and one is already due if the list leaves the leader out.
  if (servers.some((server) => isApache(server))) return undefined;
  const system = quorumSystemOf(membership);
  const preferred = options.ensemble.preferredLeaders.filter((id) => system.voters.has(id));
  if (preferred.length > 0 && !preferred.includes(leaderId)) return undefined;

  const voters = new Map<number, ServerFacts>([[leaderId, leader]]);
  for (const server of servers)
    if (server.serverId !== undefined && system.voters.has(server.serverId) && isLearnerOf(server, leader))
      voters.set(server.serverId, server);
  // A voter that is missing or not yet timed may be the leader's nearest one.
  const isTimed = (id: number): boolean => id === leaderId || `${id}_round_trip_ms` in numbers;
  if (![...system.voters].every((id) => voters.has(id) && isTimed(id))) return undefined;
  if ((numbers.leader_uptime ?? 0) < LEADING_MIN_MS || [...voters.values()].some(isOverloaded))
    return undefined;

  // Where the figures disagree, the leader gets the lower one, because load may have delayed all of its pings.
  const leaderMs = quorumRoundTripMs(system, leaderId, (to) =>
    lowest([measuredMs(voters, leaderId, to), detourMs(voters, leaderId, to)]),
  );
  if (leaderMs === undefined) return undefined;
  const limitMs = Math.min(leaderMs / FACTOR_MIN, leaderMs - DIFFERENCE_MIN_MS);
  const nearer = [...system.voters]
    .filter((id) => id !== leaderId && system.weightOf(id) > 0)
    .flatMap((id) => {
      const ms = quorumRoundTripMs(
        system,
        id,
        (to) => measuredMs(voters, id, to) ?? detourMs(voters, id, to),
      );
      return ms !== undefined && ms <= limitMs ? { id, ms } : [];
    });
  if (nearer.length === 0) return undefined;
  const ids = nearer.map(({ id }) => id).sort((a, b) => a - b);
  const subject = ids.length === 1 ? `Server ${ids[0]} is` : `Servers ${ids.join(", ")} are`;
  return (
    `The leader, server ${leaderId}, is ${roundTripText(leaderMs)} from a quorum. ` +
    `${subject} within about ${Math.max(1, ...nearer.map(({ ms }) => ms))} ms of one: preferredLeaders=${ids.join(",")}`
  );
}

function isOverloaded(server: ServerFacts): boolean {
  return hasLongRequestQueue(server) || (server.numbers.lowered_request_limit ?? 0) > 0;
}

/** The lowest round trip that either of the two has measured. One of them was the leader at that time. */
function measuredMs(voters: Voters, a: number, b: number): number | undefined {
  return lowest([
    voters.get(a)!.numbers[`${b}_lowest_round_trip_ms`],
    voters.get(b)!.numbers[`${a}_lowest_round_trip_ms`],
  ]);
}

/** The shortest round trip by way of a third voter. Networks rarely make the direct one longer. */
function detourMs(voters: Voters, a: number, b: number): number | undefined {
  return lowest(
    [...voters.keys()].map((via) => {
      const [first, second] = [measuredMs(voters, a, via), measuredMs(voters, via, b)];
      return first === undefined || second === undefined ? undefined : first + second;
    }),
  );
}

function lowest(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
