import { shortened } from "../../base/shortened.ts";
import { counted, oneLineJson } from "../../base/text.ts";
import { type Examination, type Finding, LEVELS } from "../../monitor/health/check.ts";
import { printable } from "../printable.ts";

const EXIT_CODES = { error: 2, warning: 1, advice: 0 } as const;

/** What the operator wants to see. */
export interface ReportOptions {
  readonly json?: boolean;
  readonly advice?: boolean;
  readonly ignore: readonly string[];
}

/** The text to print, and the exit code of a Nagios plugin: 0 for healthy, 1 for warnings, 2 for errors. */
export function reportOf(
  target: string,
  { findings, gaps, ofTarget, isIncomplete }: Examination,
  options: ReportOptions,
): { readonly text: string; readonly exitCode: number } {
  const kept = findings.filter(({ id }) => !options.ignore.includes(id));
  const [errors = [], warnings = [], advice = []] = LEVELS.map((wanted) =>
    kept.filter(({ level }) => level === wanted),
  );
  const shown = [...errors, ...warnings, ...(options.advice ? advice : [])];
  const exitCodeOf = (all: readonly Finding[]): number =>
    Math.max(0, ...all.map(({ id, level }) => (options.ignore.includes(id) ? 0 : EXIT_CODES[level])));
  const worst = exitCodeOf(findings);
  const fails = isIncomplete && !options.ignore.includes("server-unreachable");
  const exitCode = fails ? EXIT_CODES.error : exitCodeOf(ofTarget ?? findings);
  if (options.json) {
    // The JSON output calls the fix `remedy`.
    const listed = shown.map(({ fix, ...finding }) => ({ ...finding, remedy: fix }));
    return { text: `${oneLineJson({ target, exitCode, findings: listed, gaps })}\n`, exitCode };
  }
  const counts = `${counted(errors.length, "error")} and ${counted(warnings.length, "warning")}`;
  const subject = ofTarget === undefined ? target : `the ensemble of ${target}`;
  const lines = [
    ...shown.flatMap(linesOf),
    ...gaps.map((gap) => `Not examined: ${gap}`),
    worst === 0 ? verdictOf(subject, gaps.length) : `Found ${counts} in ${subject}.`,
  ];
  if (worst > exitCode)
    lines.push(`The exit code describes only ${target}. With --cluster it covers all members.`);
  if (!options.advice && advice.length > 0)
    lines.push(`--advice shows ${counted(advice.length, "suggestion")}.`);
  return { text: lines.map((line) => `${printable(shortened(line))}\n`).join(""), exitCode };
}

function verdictOf(target: string, gapCount: number): string {
  if (gapCount === 0) return `No problems found in ${target}.`;
  return `Incomplete: ${counted(gapCount, "part")} of ${target} could not be examined. The rest showed no error or warning.`;
}

function linesOf({ id, level, problems, meaning, fix }: Finding): string[] {
  return [
    `${level.toUpperCase()} ${id}`,
    ...problems.map((problem) => `  ${problem}`),
    `  What it means: ${meaning}`,
    `  What to do: ${fix}`,
    "",
  ];
}
