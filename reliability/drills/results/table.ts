import { table } from "../../reports/report.ts";
import type { DrillVerdict } from "./compare.ts";
import { type DrillOutcome, totalOf } from "./outcome.ts";

export interface DrillComparison extends DrillVerdict {
  readonly name: string;
  readonly ours: DrillOutcome;
  readonly apache: DrillOutcome;
}

const COLUMNS: Readonly<Record<string, (outcome: DrillOutcome) => string | number>> = {
  "Writes not served": ({ unserved }) => totalOf(unserved),
  "In no file": ({ destroyed }) => totalOf(destroyed),
  "Sessions lost": ({ sessionsLost }) => sessionsLost,
  "Longest outage (s)": ({ longestOutageMs }) => (longestOutageMs / 1000).toFixed(1),
  "Of one client (s)": ({ clientOutagesMs }) =>
    (Math.max(0, ...Object.values(clientOutagesMs)) / 1000).toFixed(1),
  "A person restores": ({ intervention }) => (intervention === "nothing" ? "–" : intervention),
};

const FIGURE_COLUMNS = ["Drill", "Figure", "Result"];

export function verdictText({ findings, exceptions }: DrillVerdict): string {
  if (findings.length > 0) return "**FAILED**";
  return exceptions.length > 0 ? `exception: ${exceptions.join(", ")}` : "passed";
}

/** The comparison in Markdown. Each cell has Menagerie's result, then Apache's. */
export function comparisonText(comparisons: readonly DrillComparison[]): string {
  const rows = comparisons.map((each) => [
    `\`${each.name}\``,
    ...Object.values(COLUMNS).map((cell) => `${cell(each.ours)} / ${cell(each.apache)}`),
    verdictText(each),
  ]);
  const figures = comparisons.flatMap(({ name, ours, apache }) =>
    Object.entries(ours.figures).map(([figure, value]) => [
      `\`${name}\``,
      figure,
      `${value} / ${apache.figures[figure] ?? "–"}`,
    ]),
  );
  const findings = comparisons.flatMap(({ name, findings }) =>
    findings.map(({ text }) => `- \`${name}\`: ${text}`),
  );
  const parts = [
    "Each cell shows Menagerie / Apache ZooKeeper.",
    table(["Drill", ...Object.keys(COLUMNS), "Verdict"], rows),
    figures.length > 0 ? table(FIGURE_COLUMNS, figures) : "",
    findings.join("\n"),
  ];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}
