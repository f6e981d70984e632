import { type DrillOutcome, FLAWLESS, INTERVENTIONS, totalOf, type WriteCounts } from "./outcome.ts";

/** A time may exceed Apache's by this share, and by the tolerance in milliseconds. */
export const TOLERATED_SHARE = 0.2;
export const TOLERANCE_MS = 2000;
/** What the default load of three members writes in that time. */
const TOLERATED_LOAD_WRITES = 30;

/** A result in which Menagerie can be worse. "time" is the longest outage, or a time that the drill measures itself. */
export type Shortfall =
  "unserved" | "destroyed" | "sessions" | "time" | "intervention" | "figure" | "expectation" | "error";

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
    name: "foreign member",
    excuse(ours) {
      const excused = { ...ours, ...ours.withoutForeign };
      if (!ours.areOnlyForeignOut || ours.intervention !== "a member") return excused;
      return { ...excused, intervention: "nothing", clientOutagesMs: withMembersOut(excused, 0) };
    },
  },
  {
    name: "absent voter",
    excuse(ours) {
      const { wait } = ours;
      if (wait === undefined) return ours;
      const excused = { ...ours, ...wait.otherwise };
      return wait.isCurrent ? { ...excused, unserved: FLAWLESS.unserved, intervention: "nothing" } : excused;
    },
  },
  {
    name: "safety halt",
    excuse(ours, apache) {
      const { halt } = ours;
      if (!halt?.episodes.every((episode) => apache.episodesWithLoss.includes(episode))) return ours;
      const unserved = halt.isCurrent ? FLAWLESS.unserved : ours.unserved;
      return { ...ours, ...halt.otherwise, unserved, intervention: "nothing" };
    },
  },
];

/** The clients' outages, with this value for the members that are out at the end. */
function withMembersOut({ clientOutagesMs, membersOut }: DrillOutcome, ms: number): Record<number, number> {
  return { ...clientOutagesMs, ...Object.fromEntries(membersOut.map((id) => [id, ms])) };
}

const longestFirst = (outagesMs: Record<number, number>): number[] =>
  Object.values(outagesMs).sort((a, b) => b - a);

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
  // An outage that never ended on Apache has no length to compare with.
  if (apache.hasService) {
    const ourMs = ours.longestOutageMs;
    const theirMs = apache.longestOutageMs;
    check(isSlower(ourMs, theirMs), "time", "longest outage in ms", ourMs, theirMs);
    // The products may elect different leaders, so clients are paired by rank and not by member.
    const our = longestFirst(ours.clientOutagesMs);
    const their = longestFirst(withMembersOut(apache, Number.POSITIVE_INFINITY));
    const isWorse = our.some((ms, rank) => isSlower(ms, their[rank] ?? theirMs));
    check(isWorse, "time", "outages of the clients in ms", our.join(" "), their.join(" "));
  }
  const needsMore = INTERVENTIONS.indexOf(ours.intervention) > INTERVENTIONS.indexOf(apache.intervention);
  check(needsMore, "intervention", "a person had to restore", ours.intervention, apache.intervention);
  for (const [name, our] of Object.entries(ours.figures)) {
    const their = apache.figures[name];
    if (their === undefined) continue;
    const isTime = name.endsWith(" ms");
    const judged = our - (ours.allowances?.[name] ?? 0);
    check(isTime ? isSlower(judged, their) : judged > their, isTime ? "time" : "figure", name, our, their);
  }
  return findings;
}

/** The load makes a different number of writes in each run, so it has a tolerance where Apache loses writes too. */
function losesMore(ours: WriteCounts, apache: WriteCounts): boolean {
  const allowed = totalOf(apache) === 0 ? 0 : apache.load * (1 + TOLERATED_SHARE) + TOLERATED_LOAD_WRITES;
  return ours.scripted > apache.scripted || ours.load > allowed;
}
