import { type DrillOutcome, FLAWLESS, INTERVENTIONS, totalOf, type WriteCounts } from "./outcome.ts";

/** A time may exceed Apache's by this share, and by the tolerance in milliseconds. */
export const TOLERATED_SHARE = 0.2;
export const TOLERANCE_MS = 2000;

/** A result in which Menagerie can be worse. "time" is the longest outage, or a time that the drill measures itself. */
export type Shortfall =
  | "unserved"
  | "destroyed"
  | "sessions"
  | "time"
  | "intervention"
  | "figure"
  | "expectation"
  | "error";

export interface DrillFinding {
  readonly shortfall: Shortfall;
  readonly text: string;
}

export interface DrillVerdict {
  /** The drill has passed if there are none. */
  readonly findings: readonly DrillFinding[];
  /** The exceptions that excused other findings. */
  readonly exceptions: readonly string[];
}

interface DrillException {
  readonly name: string;
  /** Our outcome without what the exception excuses. */
  excuse(ours: DrillOutcome, apache: DrillOutcome): DrillOutcome;
}

/** The cases in which Menagerie may be worse. docs/compatibility.md has the reasons. None excuses a destroyed write. */
export const DRILL_EXCEPTIONS: readonly DrillException[] = [
  {
    name: "safety halt",
    excuse(ours, apache) {
      if (!ours.hasHalted || apache.unserved.scripted === 0) return ours;
      const { unserved, sessionsLost, longestOutageMs, intervention } = FLAWLESS;
      return { ...ours, unserved, sessionsLost, longestOutageMs, intervention };
    },
  },
  {
    name: "foreign member",
    excuse(ours, apache) {
      // To a majority that began again with empty directories, the member with the real data is the foreign one.
      const isJustified = ours.areOnlyForeignOut || ours.destroyed.scripted < apache.destroyed.scripted;
      return {
        ...ours,
        intervention: isJustified && ours.intervention === "a member" ? "nothing" : ours.intervention,
        longestOutageMs: Math.max(0, ours.longestOutageMs - ours.foreignVoteOutageMs),
      };
    },
  },
];

/** Finds the results in which our run is worse than Apache's. */
export function compareOutcomes(
  ours: DrillOutcome,
  apache: DrillOutcome,
  toleranceMs = TOLERANCE_MS,
): DrillVerdict {
  const exceptions: string[] = [];
  let judged = ours;
  let findings = shortfallsOf(judged, apache, toleranceMs);
  for (const { name, excuse } of DRILL_EXCEPTIONS) {
    judged = excuse(judged, apache);
    const remaining = shortfallsOf(judged, apache, toleranceMs);
    if (remaining.length < findings.length) exceptions.push(name);
    findings = remaining;
  }
  return { findings, exceptions };
}

function shortfallsOf(ours: DrillOutcome, apache: DrillOutcome, toleranceMs: number): DrillFinding[] {
  const findings: DrillFinding[] = ours.unmet.map((text) => ({
    shortfall: "expectation",
    text: `expected: ${text}`,
  }));
  const check = (
    isWorse: boolean,
    shortfall: Shortfall,
    what: string,
    our: unknown,
    their: unknown,
  ): void => {
    if (isWorse) findings.push({ shortfall, text: `${what}: ${our}, against ${their} on Apache` });
  };
  const isSlower = (ourMs: number, theirMs: number): boolean =>
    ourMs > theirMs * (1 + TOLERATED_SHARE) + toleranceMs;

  if (ours.error !== undefined)
    findings.push({ shortfall: "error", text: `the steps failed: ${ours.error}` });
  if (apache.error !== undefined)
    findings.push({ shortfall: "error", text: `the steps failed on Apache: ${apache.error}` });
  for (const key of ["unserved", "destroyed"] as const)
    check(losesMore(ours[key], apache[key]), key, `${key} writes`, totalOf(ours[key]), totalOf(apache[key]));
  check(
    ours.sessionsLost > apache.sessionsLost,
    "sessions",
    "sessions lost",
    ours.sessionsLost,
    apache.sessionsLost,
  );
  const [ourMs, theirMs] = [ours.longestOutageMs, apache.longestOutageMs];
  // An outage that lasts until a person ends it has no length to compare with.
  check(
    apache.intervention !== "the service" && isSlower(ourMs, theirMs),
    "time",
    "longest outage in ms",
    ourMs,
    theirMs,
  );
  const needsMore = INTERVENTIONS.indexOf(ours.intervention) > INTERVENTIONS.indexOf(apache.intervention);
  check(needsMore, "intervention", "a person had to restore", ours.intervention, apache.intervention);
  for (const [name, our] of Object.entries(ours.figures)) {
    const their = apache.figures[name];
    if (their === undefined) continue;
    const isTime = name.endsWith(" ms");
    check(isTime ? isSlower(our, their) : our > their, isTime ? "time" : "figure", name, our, their);
  }
  return findings;
}

/** The load makes a different number of writes in each run, so losing some of them counts if Apache loses nothing. */
function losesMore(ours: WriteCounts, apache: WriteCounts): boolean {
  return ours.scripted > apache.scripted || (ours.load > 0 && totalOf(apache) === 0);
}
