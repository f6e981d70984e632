import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import type { Members, ServerSpec } from "../../core/quorum/membership.ts";
import { quorumSystemOf } from "../../core/quorum/quorum-system.ts";
import type { Check } from "./check.ts";

/** The members of an ensemble, as one of them sees them. */
export interface MembershipFacts {
  readonly membership: Members;
  readonly ownId: number | undefined;
  readonly hasOracle: boolean;
}

/** The checks of the server, group and weight lines. */
export const MEMBERSHIP_CHECKS: readonly Check<MembershipFacts>[] = [
  {
    id: "two-voters",
    level: "warning",
    when: "There are two voters and no oracle is known.",
    meaning: "The ensemble stops when either one fails, so it is less available than a single server.",
    fix: "Add a third voter.",
    find: ({ membership, hasOracle }) =>
      voterCount(membership) === 2 && !hasOracle && "The ensemble has 2 voters.",
  },
  {
    id: "even-voters",
    level: "advice",
    when: "The number of voters is even and above two.",
    meaning:
      "The ensemble survives no more failures than with one voter less, and an even split stops both halves.",
    fix: "Add a voter, or make one an observer.",
    find: ({ membership }) => {
      const count = voterCount(membership);
      return (
        membership.hierarchy === null && count > 2 && count % 2 === 0 && `The ensemble has ${count} voters.`
      );
    },
  },
  {
    id: "many-voters",
    level: "advice",
    when: "There are more than seven voters without groups.",
    meaning: "Each write waits for a majority, so more voters make writes and elections slower.",
    fix: "Keep five or seven voters, and make the others observers.",
    find: ({ membership }) =>
      membership.hierarchy === null &&
      voterCount(membership) > 7 &&
      `The ensemble has ${voterCount(membership)} voters.`,
  },
  {
    id: "voter-indispensable",
    level: "warning",
    when: "The groups and weights leave no quorum without one particular server.",
    meaning: "A failure or restart of that one server stops the ensemble.",
    fix: "Use at least three groups, or weights with which no server has half of its group.",
    find: ({ membership }) =>
      membership.hierarchy !== null &&
      membership.servers.map(
        ({ id }) => !hasQuorumWithout(membership, [id]) && `Every quorum needs server ${id}.`,
      ),
  },
  {
    id: "quorum-on-one-host",
    level: "warning",
    when: "Several voters share a host, other than localhost, and the rest are no quorum.",
    meaning: "The failure of that one machine stops the ensemble.",
    fix: "Give each voter a machine of its own.",
    find: ({ membership }) =>
      membership.servers
        .filter(isRemote)
        .map(hostOf)
        .map((host) => {
          const ids = membership.servers.filter((server) => hostOf(server) === host).map(({ id }) => id);
          return (
            ids.length > 1 &&
            !hasQuorumWithout(membership, ids) &&
            `Servers ${ids.join(", ")} run on ${host}.`
          );
        }),
  },
  {
    id: "member-on-loopback",
    level: "warning",
    when: "One server line has a loopback address while others name other machines.",
    meaning: "No other machine can reach a member at that address.",
    fix: "Write the name under which the other members reach it.",
    find: ({ membership: { servers } }) => servers.some(isRemote) && servers.filter(isLoopback).map(hostText),
  },
  {
    id: "peer-on-wildcard",
    level: "warning",
    when: "The line of another server has the address 0.0.0.0.",
    meaning:
      "This server dials its own machine instead of that member. The file was probably copied from there.",
    fix: "Write real hosts in all lines, and set quorumListenOnAllIPs=true where a server cannot bind its own.",
    find: ({ membership: { servers }, ownId }) =>
      servers.some(isRemote) &&
      servers.filter((server) => server.id !== ownId && isAnyAddress(hostOf(server))).map(hostText),
  },
  {
    id: "server-id-too-large",
    level: "warning",
    when: "A server id is above 254.",
    meaning:
      "Session ids hold only 8 bits of the server id and may collide. The value 255 also marks TTL znodes.",
    fix: "Replace the member with one that has an id from 1 to 254.",
    find: ({ membership }) => membership.servers.map(({ id }) => id > 254 && `There is a server.${id}.`),
  },
];

/** Whether the other voters are a quorum while these servers are down. */
export function hasQuorumWithout(members: Members, ids: readonly number[]): boolean {
  const system = quorumSystemOf(members);
  return system.containsQuorum(new Set([...system.voters].filter((id) => !ids.includes(id))));
}

/** The number of members that vote. */
export function voterCount(members: Members): number {
  return quorumSystemOf(members).voters.size;
}

/** The ids, roles, groups and weights. Addresses are left out, because members may know each other by other names. */
export function votingText({ servers, hierarchy }: Members): string {
  return [
    ...servers.map(({ id, peerType }) => `${peerType} ${id}`),
    ...(hierarchy?.groups ?? []).map(({ members }) => `group ${members.toSorted((a, b) => a - b).join(":")}`),
    ...(hierarchy?.weights ?? []).flatMap(({ id, weight }) => (weight === 1 ? [] : `weight.${id}=${weight}`)),
  ].join(", ");
}

function hostOf(server: ServerSpec): string {
  return server.addresses[0]!.host.toLowerCase();
}

function hostText(server: ServerSpec): string {
  return `server.${server.id} has the host ${hostOf(server)}.`;
}

function isLoopback(server: ServerSpec): boolean {
  return /^(localhost|127\.[\d.]+|[0:]+:1)$/.test(hostOf(server));
}

function isRemote(server: ServerSpec): boolean {
  return !isLoopback(server) && !isAnyAddress(hostOf(server));
}
