import type { MemberStatus, Overview } from "../../src/monitor/types.ts";
import { plural } from "./format.ts";

/** The state of the ensemble in a word or two, and the worst problem if there is one. */
export interface Health {
  readonly tone: "good" | "warn" | "bad" | "info";
  readonly label: string;
  readonly problem?: string;
}

/** Whether a member could not be queried, and the others do not tell whether it serves. */
export function isUnexamined({ isUnqueried, reportedRole }: MemberStatus): boolean {
  return isUnqueried === true && reportedRole === undefined;
}

/** @param isStale whether the last attempt to read the overview failed */
export function healthOf(overview: Overview | undefined, isStale: boolean): Health {
  if (isStale) return { tone: "bad", label: "Unreachable" };
  const [worst, ...others] = overview?.findings.filter(({ level }) => level !== "info") ?? [];
  if (worst !== undefined)
    return {
      tone: worst.level,
      label: worst.status ?? (worst.level === "bad" ? "Critical" : "Degraded"),
      problem: worst.title + (others.length > 0 ? `, and ${plural(others.length, "more finding")}` : ""),
    };
  if (overview?.members.some(isUnexamined)) return { tone: "info", label: "Partly examined" };
  const isKnown = overview?.members.every(({ role }) => role !== "unknown");
  return isKnown ? { tone: "good", label: "Healthy" } : { tone: "info", label: "Checking" };
}
