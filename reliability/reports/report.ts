import { join } from "node:path";
import { saveText } from "./files.ts";

/** The result of one check. It has passed if it has no findings. */
export interface CheckVerdict {
  readonly check: string;
  /** What the check requires, or how much it examined. */
  readonly scope: string;
  readonly findings: readonly string[];
}

export const MIB = 1024 * 1024;
const FINDINGS_SHOWN = 10;

/** Rounds a number and adds thousands separators. */
export const count = (value: number): string => Math.round(value).toLocaleString("en-US");

/** Formats a Markdown table. */
export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** Prints a report and stores it as report.md. Returns the exit code, which is 0 if no check has a finding. */
export function writeReport(
  folder: string,
  title: string,
  paragraphs: readonly string[],
  verdicts: readonly CheckVerdict[],
): number {
  const rows = verdicts.map(({ check, scope, findings: { length } }) => [
    check,
    scope,
    length === 0 ? "passed" : `**FAILED** (${length})`,
  ]);
  const found = verdicts.flatMap(({ check, findings }) =>
    findings.slice(0, FINDINGS_SHOWN).map((finding) => `- ${check}: ${finding}\n`),
  );
  const text = [`# ${title}`, ...paragraphs, table(["check", "scope", "verdict"], rows), found.join("")].join(
    "\n\n",
  );
  saveText(folder, "report.md", text);
  console.log(`${text}This report is in ${join(folder, "report.md")}`);
  return found.length === 0 ? 0 : 1;
}
