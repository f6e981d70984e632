import { type ReportedSafety, safetyDetail, safetyTitle } from "../../../admin/safety-report.ts";
import { condition, RESYNC } from "../../../monitor/conditions.ts";
import {
  conflictingLeaders,
  hasDoubtfulTxns,
  isBehind,
  isLeaderless,
  isServing,
  lacksQuorum,
  notJoined,
  safetyStates,
  standaloneAmong,
  votersInSyncIfFewer,
} from "../../../monitor/health-rules.ts";
import { membersWithoutRules, ruleCountOf } from "../../../monitor/rule-coverage.ts";
import { releaseOf } from "../../../monitor/server-state.ts";
import type { MemberRole, MemberStatus } from "../../../monitor/types.ts";
import type { Check } from "../check.ts";
import { voterCount, votingText } from "../config/membership-checks.ts";
import type { OptionValues } from "../config/option-values.ts";
import { hasAdminServer } from "./read-server.ts";
import type { ServerFacts } from "./server-checks.ts";

type Servers = readonly ServerFacts[];

const TIMEOUT_KEYS = ["tickTime", "initLimit", "syncLimit", "minSessionTimeout", "maxSessionTimeout"];

/** The options that decide whether a server accepts a request. */
const FEATURES: Readonly<Record<string, (options: OptionValues) => number | boolean>> = {
  "jute.maxbuffer": ({ requests }) => requests.juteMaxBufferBytes,
  extendedTypesEnabled: ({ tree }) => tree.hasExtendedTypes,
  enforceQuota: ({ tree }) => tree.enforcesQuota,
  skipACL: ({ auth }) => auth.skipsAcl,
};

/** The checks of roles, and those that compare servers with each other. */
export const ENSEMBLE_CHECKS: readonly Check<Servers>[] = [
  {
    ...condition("ensemble-halted"),
    level: "error",
    when: "A member reports a safety halt.",
    find: (servers) => safetyStates(servers, "halted").map(safetyProblem),
  },
  {
    ...condition("server-stays-out"),
    level: "error",
    when: "A member refuses to join because of its data.",
    find: (servers) => safetyStates(servers, "staying-out").map(safetyProblem),
  },
  {
    ...condition("doubtful-txns"),
    level: "error",
    when: "A member has set aside txns that may have been acknowledged, and no operator has acknowledged that.",
    find: (servers) =>
      servers
        .filter(hasDoubtfulTxns)
        .map(({ name }) => `${name} has set aside txns that may have been acknowledged.`),
  },
  {
    ...condition("server-unreachable"),
    level: "error",
    when: "A server does not answer as ZooKeeper does.",
    find: (servers) =>
      withRole(servers, "unreachable", "unknown").map(({ name, problem }) => `${name}: ${problem}.`),
  },
  {
    ...condition("no-quorum"),
    level: "error",
    when: "Servers answer, but none of them has a leader.",
    find: (servers) => lacksQuorum(servers) && servers.filter(isLeaderless).map(roleText),
  },
  {
    ...condition("server-not-joined"),
    level: "error",
    when: "A server runs without a leader while others have one.",
    find: (servers) => withRole(notJoined(servers), "looking").map(roleText),
  },
  {
    id: "server-read-only",
    level: "error",
    when: "A server is in read-only mode.",
    meaning: "It has lost the quorum. Its clients read data that may be old, and cannot write.",
    fix: "Restore its connection to the other members.",
    find: (servers) => withRole(servers, "read-only").map(roleText),
  },
  {
    ...condition("several-leaders"),
    level: "error",
    when: "Several servers lead in both readings.",
    find: (servers) => conflictingLeaders(servers, ({ before }) => before.role).map(roleText),
  },
  {
    ...condition("standalone-among-members"),
    level: "error",
    when: "One of several servers is standalone.",
    find: (servers) => standaloneAmong(servers).map(roleText),
  },
  {
    ...condition("voters-missing"),
    level: "warning",
    when: "The leader has fewer followers in sync than the membership has.",
    find: (servers) =>
      withRole(servers, "leader").map((leader) => {
        const { numbers, membership } = leader;
        const voters = membership === undefined ? (numbers.quorum_size ?? 0) : voterCount(membership);
        const inSync = votersInSyncIfFewer(leader, voters);
        return inSync !== undefined && `Only ${inSync} of ${voters} voters are in sync.`;
      }),
  },
  {
    id: "follower-without-vote",
    level: "warning",
    when: "The leader has a follower that is not in the membership.",
    meaning: "That server calls itself a follower, but adds nothing to the fault tolerance.",
    fix: "Add it with reconfig, or stop it if it was removed.",
    find: (servers) =>
      withRole(servers, "leader").map(
        ({ name, numbers: { synced_non_voting_followers: count = 0 } }) =>
          count > 0 && `Followers of ${name} without a vote: ${count}.`,
      ),
  },
  {
    id: "server-id-repeated",
    level: "error",
    when: "Two addresses answer with the same server id.",
    meaning: "A machine was cloned with its myid, or both addresses lead to the same server.",
    fix: "Name each server once. Stop a clone, and give it an id of its own.",
    find: (servers) =>
      withRole(servers, "leader", "follower", "observer").map(
        (server, _, all) =>
          server.serverId !== undefined &&
          all.some((other) => other !== server && other.serverId === server.serverId) &&
          `${server.name} has the id ${server.serverId}.`,
      ),
  },
  {
    id: "memberships-differ",
    level: "error",
    when: "The servers disagree about ids, roles, groups or weights.",
    meaning: "They count quorums differently, so two leaders may be elected at once.",
    fix: "Finish the change of membership: give all servers the same lines, and restart them one by one.",
    find: (servers) => differences(servers, ({ membership }) => membership && votingText(membership)),
  },
  {
    id: "timeouts-differ",
    level: "warning",
    when: "The servers differ in tickTime, initLimit, syncLimit or the limits of session timeouts.",
    meaning: "Timeouts change with the leader and with the server of a client, so failures seem random.",
    fix: "Use the same values on all members.",
    find: (servers) =>
      TIMEOUT_KEYS.flatMap((key) =>
        differences(servers, ({ settings }) => settings.get(key) && `${key}=${settings.get(key)!.value}`),
      ),
  },
  {
    id: "features-differ",
    level: "warning",
    when: "The servers differ in jute.maxbuffer, extendedTypesEnabled, enforceQuota or skipACL.",
    meaning:
      "One server accepts what another refuses. A follower may be unable to apply the leader's writes.",
    fix: "Use the same values on all members, also in their -D flags.",
    find: (servers) =>
      Object.entries(FEATURES).flatMap(([key, read]) =>
        differences(servers, (server) =>
          hasAdminServer(server) ? `${key}=${read(server.options)}` : undefined,
        ),
      ),
  },
  {
    id: "releases-differ",
    level: "advice",
    when: "The servers run different releases.",
    meaning: "An upgrade or a migration is not finished.",
    fix: "Finish it before you enable a feature that not all of them have.",
    find: (servers) => differences(servers, releaseOf),
  },
  {
    ...condition("rules-not-enforced"),
    level: "warning",
    when: "The ensemble has rules, and an Apache or older member.",
    find: (servers) =>
      ruleCountOf(servers) > 0 &&
      membersWithoutRules(servers).map((server) => `${server.name} (${releaseOf(server)}) enforces no rule.`),
  },
  {
    id: "rule-damaged",
    level: "warning",
    when: "A member cannot read a stored rule.",
    meaning: "The rule has no effect there. It is damaged, or a newer release has written it.",
    fix: "Find it with menagerie rule list, remove it, and add it again.",
    find: (servers) =>
      servers.map(
        ({ name, numbers: { rule_damaged_count: count = 0 } }) =>
          count > 0 && `Rules that ${name} cannot read: ${count}.`,
      ),
  },
  {
    ...condition("server-behind"),
    level: "warning",
    when: "In the second reading, a member has not reached the leader's zxid of the first.",
    find: (servers) =>
      withRole(servers, "leader").flatMap((leader) =>
        servers.map(
          (server) =>
            isBehind(server, leader, leader.before.zxid) &&
            `${server.name} is at ${server.zxid}, and the leader was at ${leader.before.zxid}.`,
        ),
      ),
  },
  {
    id: "trees-differ",
    level: "error",
    when: "Members that rest at the same zxid have different numbers of znodes.",
    meaning: "Their data has diverged, so the answer to a read depends on the server.",
    fix: `Export and compare the trees to find the member that is wrong. ${RESYNC}`,
    find: (servers) => {
      const resting = withRole(servers, "leader", "follower", "observer").filter(
        ({ zxid, numbers, before }) =>
          zxid === before.zxid && numbers.znode_count === before.numbers.znode_count,
      );
      return resting.flatMap(({ zxid }) =>
        differences(resting, (each) =>
          each.zxid === zxid ? `${each.numbers.znode_count} znodes at ${zxid}` : undefined,
        ),
      );
    },
  },
  {
    id: "roles-changing",
    level: "warning",
    when: "A server changed its role between the two readings.",
    meaning: "An election or a restart has just disconnected its clients.",
    fix: "Run the doctor again. If this repeats, look in the logs for slow disk writes, pauses and timeouts.",
    find: (servers) =>
      servers.map(
        ({ name, role, before }) => role !== before.role && `${name} went from ${before.role} to ${role}.`,
      ),
  },
  {
    id: "connections-unbalanced",
    level: "advice",
    when: "One of three or more servers has over 100 connections and over 80 % of all.",
    meaning: "Clients may know only this server, and then cannot fail over.",
    fix: "List all members in the connect string of every client.",
    find: (servers) => {
      const counts = servers.map(({ numbers }) => numbers.num_alive_connections ?? 0);
      const total = counts.reduce((sum, count) => sum + count, 0);
      return (
        servers.length > 2 &&
        counts.map(
          (count, at) =>
            count > Math.max(100, 0.8 * total) &&
            `${servers[at]!.name} has ${count} of ${total} connections.`,
        )
      );
    },
  },
];

function withRole(servers: Servers, ...roles: readonly MemberRole[]): Servers {
  return servers.filter(({ role }) => roles.includes(role));
}

function safetyProblem(safety: ReportedSafety): string {
  return `${safetyTitle(safety)}. ${safetyDetail(safety)}`;
}

function roleText({ name, role }: MemberStatus): string {
  return `${name} is ${role === "looking" ? "looking for a leader" : role}.`;
}

/** One sentence for each server that reports the value, unless all of them agree. */
function differences(servers: Servers, read: (server: ServerFacts) => string | undefined): string[] {
  const reporting = servers.filter((server) => isServing(server) && read(server) !== undefined);
  return new Set(reporting.map(read)).size > 1
    ? reporting.map((server) => `${server.name} has ${read(server)}.`)
    : [];
}
