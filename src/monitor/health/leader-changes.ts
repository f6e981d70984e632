// Tells a change of leader from a split brain and from a lost quorum, for which the advice can cost data.
import { isLeaderless, isServing } from "../health-rules.ts";
import { votingText } from "./membership-checks.ts";
import type { ServerFacts } from "./server-checks.ts";

/** Members are read about once a second, so a reading of this age has been followed by an unanswered query. */
const OVERDUE_MS = 3000;

/** The servers that have certainly led at the same time as another one, and not because one has just replaced the other. */
export function conflictingLeaders(servers: readonly ServerFacts[]): ServerFacts[] {
  const leaders = servers.filter(({ role, before }) => role === "leader" && before.role === "leader");
  return leaders.filter((one) =>
    leaders.some(
      (other) =>
        other !== one && hasLedAfter(one, other) && hasLedAfter(other, one) && !isTakeover(one, other),
    ),
  );
}

/** Whether a server's last reading says that it leads, but another has been seen leading since it stopped responding. */
export function isSupersededLeader(
  server: ServerFacts,
  servers: readonly ServerFacts[],
  nowMs: number,
): boolean {
  return (
    server.role === "leader" &&
    nowMs - queryTimeOf(server) > OVERDUE_MS &&
    servers.some(
      (other) => other.role === "leader" && hasLedAfter(other, server) && !hasLedAfter(server, other),
    )
  );
}

/** Whether most servers are looking for a leader, and one of them still had one in its first reading. */
export function isElecting(servers: readonly ServerFacts[]): boolean {
  return (
    isMajorityLooking(servers) && servers.some((server) => isLooking(server) && isServing(server.before))
  );
}

/** Whether more than half of these servers answer, and are looking for a leader. */
export function isMajorityLooking(servers: readonly ServerFacts[]): boolean {
  return 2 * servers.filter(isLooking).length > servers.length;
}

function isLooking(server: ServerFacts): boolean {
  return isLeaderless(server) && server.role === "looking";
}

/** Whether a leader's latest query was sent after the first response in which the other one led. */
function hasLedAfter(leader: ServerFacts, other: ServerFacts): boolean {
  return queryTimeOf(leader) >= (other.before.role === "leader" ? other.before.time : other.time);
}

function queryTimeOf({ queryTime, time }: ServerFacts): number {
  return queryTime ?? time;
}

/** A leader that is cut off notices only after syncLimit that the other members have elected a successor. */
function isTakeover(...pair: readonly [ServerFacts, ServerFacts]): boolean {
  const [one, other] = pair;
  const isSameId = one.serverId !== undefined && one.serverId === other.serverId;
  const memberships = new Set(pair.flatMap(({ membership }) => (membership ? votingText(membership) : [])));
  const syncLimitMs = Math.max(
    ...pair.map(({ options }) => options.ensemble.syncLimitTicks * options.sessions.tickTimeMs),
  );
  const isNew = ({ numbers }: ServerFacts): boolean =>
    (numbers.leader_uptime ?? Number.NaN) < 2 * syncLimitMs;
  return !isSameId && memberships.size < 2 && pair.some(isNew);
}
