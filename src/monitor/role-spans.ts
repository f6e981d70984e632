import type { TimelineEvent } from "../admin/insights.ts";
import type { MemberRole, MemberStatus, RoleSpan } from "./types.ts";

/** From this time on, a server had this role. */
export interface RoleChange {
  readonly time: number;
  readonly role: MemberRole;
}

const SERVING_STATES: Readonly<Record<string, MemberRole>> = {
  leading: "leader",
  following: "follower",
  observing: "observer",
  "read-only": "read-only",
};

/** The role that begins with an event of a Menagerie server's own timeline, if any. */
export function roleAfter(
  { kind, level, state }: TimelineEvent,
  isStandalone: boolean,
): MemberRole | undefined {
  if (kind === "start" && level === "info") return isStandalone ? "standalone" : "looking";
  if (kind === "election") return "looking";
  return kind === "serving" ? SERVING_STATES[state ?? ""] : undefined;
}

/** Joins a member's changes of role into periods. The last one lasts until `now`. */
export function roleSpans(
  { name, reportedRole, isUnqueried }: MemberStatus,
  changes: readonly RoleChange[],
  now: number,
): RoleSpan[] {
  const sorted = changes.toSorted((a, b) => a.time - b.time);
  const last = sorted.at(-1);
  // The other members confirm the role of a server that only the monitor cannot reach.
  if (last?.role === "unreachable" && (reportedRole !== undefined || isUnqueried))
    sorted[sorted.length - 1] = { ...last, role: reportedRole ?? "unknown" };
  return sorted
    .filter(({ role }, at) => role !== sorted[at - 1]?.role)
    .map(({ role, time }, at, all) => ({
      member: name,
      role,
      from: time,
      to: all[at + 1]?.time ?? Math.max(now, time),
    }))
    .filter(({ role }) => role !== "unknown");
}
