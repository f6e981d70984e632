/**
 * How urgent a finding is. An error stops a server or endangers data now. A warning will cause trouble later. Advice is
 * about a state that many healthy installations have, so it is shown only on request.
 */
export type Level = "error" | "warning" | "advice";

/** The levels, worst first. */
export const LEVELS: readonly Level[] = ["error", "warning", "advice"];

/** The part of a check that the manual lists. */
export interface CheckText {
  /** Scripts and `--ignore` depend on this name, so it never changes. */
  readonly id: string;
  readonly level: Level;
  /** The condition, with its threshold. */
  readonly when: string;
  readonly meaning: string;
  readonly fix: string;
  /** The headline in `status`, `top` and the dashboard. By default it is the first sentence of the first problem. */
  readonly title?: string;
  /** The dashboard's label for an ensemble in this condition. By default it follows from the level. */
  readonly status?: string;
  /** Absent for advice, and for a warning that servers export as `menagerie_finding`, which has one rule for all. */
  readonly alerts?: readonly Alert[];
}

/** A Prometheus alert rule. Its description is the meaning and the fix of its condition. */
export interface Alert {
  /** Without the prefix `Menagerie`. Routes and silences depend on it, so it never changes. */
  readonly name: string;
  readonly expr: string;
  readonly for?: string;
  /** By default it is the `when` of the condition. */
  readonly summary?: string;
  /** Set for the critical stage of a warning. The alerts of an error are always critical. */
  readonly isCritical?: true;
}

type Problem = string | false | undefined;

/** A pure test of facts that were gathered before. */
export interface Check<Facts> extends CheckText {
  /** Returns one sentence for each place that has the problem. `false` and `undefined` mean a healthy place. */
  find(facts: Facts): Problem | readonly Problem[];
  /** Replaces `fix` if the facts rule out a part of it. */
  fixFor?(facts: Facts): string | undefined;
}

/** A check that has failed. */
export interface Finding extends Pick<CheckText, "id" | "level" | "meaning" | "fix"> {
  readonly problems: readonly string[];
}

/** The result of examining one target. */
export interface Examination {
  /** True for the zoo.cfg of an ensemble that began on Menagerie, to which advice about a migration does not apply. */
  readonly isNew?: boolean;
  /** The findings for the named servers alone, if `findings` covers further members. */
  readonly ofTarget?: readonly Finding[];
  /** Set if the caller has asked for members that cannot be reached, so that the result must not count as healthy. */
  readonly isIncomplete?: boolean;
  readonly findings: readonly Finding[];
  /** What could not be examined and why, so that missing findings are not mistaken for health. */
  readonly gaps: readonly string[];
}

/** The tool cannot work with what it was given. The message says what to do. */
export class BadInputError extends Error {}

const PROBLEMS_MAX = 10;

/** Runs the checks and returns those that fail. */
export function runChecks<Facts>(checks: readonly Check<Facts>[], facts: Facts): Finding[] {
  return checks.flatMap((check) => {
    const all = [...new Set(problemsOf(check, facts))];
    const problems = all.slice(0, PROBLEMS_MAX);
    if (all.length > PROBLEMS_MAX) problems.push(`There are ${all.length - PROBLEMS_MAX} more.`);
    const { id, level, meaning, fix } = check;
    return all.length === 0 ? [] : [{ id, level, problems, meaning, fix: check.fixFor?.(facts) ?? fix }];
  });
}

/** Turns checks of one thing into checks of several. Each problem then starts with the name of its thing. */
export function forEachNamed<Facts>(
  checks: readonly Check<Facts>[],
): Check<readonly (Facts & { readonly name: string })[]>[] {
  return checks.map(({ fixFor: _, ...check }) => ({
    ...check,
    find: (all) => all.flatMap((one) => problemsOf(check, one).map((problem) => `${one.name}: ${problem}`)),
  }));
}

function problemsOf<Facts>(check: Check<Facts>, facts: Facts): string[] {
  return [check.find(facts)].flat().filter((problem) => typeof problem === "string");
}
