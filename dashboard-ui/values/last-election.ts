import type { EnsembleEvent, MemberStatus } from "../../src/monitor/types.ts";

/** What is known about the last election. */
export interface Election {
  readonly winner: string;
  /** Undefined if no event records the election of the present leader. */
  readonly time?: number;
  /** Set if it happened at `time` or earlier. */
  readonly isTimeBound?: boolean | undefined;
  /** The event that says why the previous leader was lost. */
  readonly cause?: EnsembleEvent | undefined;
}

type Member = Pick<MemberStatus, "name" | "role" | "serverId">;

/**
 * A server that restarts or is cut off also looks for a leader, so only a winner or a new epoch proves an election.
 * @param events newest first
 */
export function lastElection(
  events: readonly EnsembleEvent[],
  members: readonly Member[] = [],
): Election | undefined {
  const recorded = recordedElection(events, members);
  const leaders = members.filter(({ role }) => role === "leader").map(({ name }) => name);
  const isOutdated = recorded !== undefined && leaders.length === 1 && leaders[0] !== recorded.winner;
  return isOutdated ? { winner: leaders[0]! } : recorded;
}

function recordedElection(
  events: readonly EnsembleEvent[],
  members: readonly Member[],
): Election | undefined {
  const won = events.find(({ role }) => role === "leader");
  // A winner's events die with it, and Apache records none. Those of its learners remain.
  const joins = events.filter(({ role, epoch }) => (role === "follower" || role === "observer") && epoch);
  const joined = joins.findLast(({ epoch }) => epoch === joins[0]!.epoch);
  if (joined === undefined || (won !== undefined && !isLater(joined, won)))
    return won && { winner: won.member, time: won.time, isTimeBound: won.isTimeBound, cause: causeOf(won) };
  const choice = before(joined).find(({ kind }) => kind === "role");
  const [, id] = /^Server (\d+) is the leader/.exec(choice?.text ?? "") ?? [];
  if (id === undefined) return undefined;
  const winner = members.find(({ serverId }) => serverId === Number(id))?.name ?? `Server ${id}`;
  // The learner may have joined long after the election, and for a reason of its own.
  return { winner, time: joined.time, isTimeBound: true };

  function before(event: EnsembleEvent): EnsembleEvent[] {
    return events.slice(events.indexOf(event) + 1).filter(({ member }) => member === event.member);
  }

  function causeOf(event: EnsembleEvent): EnsembleEvent | undefined {
    const search = before(event).find(({ role }) => role !== undefined);
    return search?.kind === "election" && search.level === "warn" && search.role === "looking"
      ? search
      : undefined;
  }
}

function isLater(joined: EnsembleEvent, won: EnsembleEvent): boolean {
  return won.epoch === undefined ? joined.time > won.time : joined.epoch! > won.epoch;
}
