import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tableOf, withSection } from "../../test/docs/generated-section.ts";
import { flagOf } from "../options.ts";
import {
  type Column,
  ceilingShare,
  cell,
  figureOf,
  figureText,
  labelOf,
  type MetricReport,
  notesOf,
  sideCell,
} from "../report.ts";
import { SUITES } from "../suites/index.ts";
import { growthChart } from "./chart.ts";
import { readStored, type StoredResult } from "./stored-results.ts";
import { quotientOf, targetOf } from "./targets.ts";

const PAGE = "docs/reference/performance.md";
const BARE_NAMES: Record<string, string> = {
  standalone: "bare server",
  ensemble: "bare servers",
  client: "bare client",
};
const chartFile = ({ name }: StoredResult): string => `images/growth-${name}.svg`;

function middle(metric: MetricReport, column: Column): string {
  if (metric[column] === undefined) return "";
  return metric.isCount ? sideCell(metric, column) : figureText(figureOf(metric, column));
}

function ratioText(metric: MetricReport): string {
  if (metric.ratios === undefined) return "";
  const quotients = metric.ratios.map((ratio) => quotientOf(metric, ratio));
  return cell(quotients, quotientOf(metric, metric.ratio!));
}

function targetText(result: StoredResult, metric: MetricReport): string {
  const target = targetOf(result, metric);
  return target === undefined ? "" : `${target.text}, ${target.isMet ? "met" : "**missed**"}`;
}

function ceilingText(metric: MetricReport, column: "ceiling" | "disk"): string {
  return metric[column] === undefined ? "" : `${middle(metric, column)} (${ceilingShare(metric, column)})`;
}

function rowOf(result: StoredResult, metric: MetricReport): Record<string, string> {
  return {
    workload: metric === result.metrics[0] ? result.title : "",
    figure: labelOf(metric),
    [result.suite === "client" ? "Java" : "Apache"]: middle(metric, "apache"),
    native: middle(metric, "native"),
    JavaScript: middle(metric, "javascript"),
    Menagerie: metric.ratios === undefined ? sideCell(metric, "menagerie") : middle(metric, "menagerie"),
    ratio: ratioText(metric),
    target: targetText(result, metric),
    [`${BARE_NAMES[result.suite]} (our share)`]: ceilingText(metric, "ceiling"),
    "disk (our share)": ceilingText(metric, "disk"),
  };
}

function resultTable(results: readonly StoredResult[]): string {
  const rows = results.flatMap((result) => result.metrics.map((metric) => rowOf(result, metric)));
  const head = Object.keys(rows[0]!).filter((column) => rows.some((row) => row[column] !== ""));
  const table = tableOf(
    head,
    rows.map((row) => head.map((column) => row[column]!)),
  );
  const notes = results
    .filter((each) => notesOf(each) !== "")
    .map((each) => `- ${each.title}: ${notesOf(each)}\n`);
  return notes.length === 0
    ? table
    : `${table}\nConditions that may have affected these figures:\n\n${notes.join("")}`;
}

function groupBy(
  results: readonly StoredResult[],
  keyOf: (result: StoredResult) => string,
): [string, StoredResult[]][] {
  return [...new Set(results.map(keyOf))].map((key) => [key, results.filter((each) => keyOf(each) === key)]);
}

function machineText({ machine }: StoredResult): string {
  const software = `Node.js ${machine.node}, Apache ZooKeeper ${machine["apache zookeeper"]}, ${machine.java}`;
  return `${machine.processors}, ${machine["memory GiB"]} GiB, Linux, ${software}`;
}

/** Results may come from several runs, so each command is listed with its machine. */
function runTable(results: readonly StoredResult[]): string {
  const flagsOf = ({ sizes }: StoredResult) =>
    Object.entries(sizes).map(([name, value]) => `${flagOf(name)} ${value}`);
  const rows = groupBy(results, machineText).flatMap(([machine, ofMachine]) =>
    groupBy(ofMachine, (each) => [each.suite, ...flagsOf(each)].join()).map(([, run], i) => {
      const { suite } = run[0]!;
      const names = run.length === SUITES[suite].length ? [] : run.map(({ name }) => name);
      return [
        `\`npm run bench -- ${[suite, ...names, ...flagsOf(run[0]!)].join(" ")}\``,
        i === 0 ? machine : "the same",
      ];
    }),
  );
  return tableOf(["command", "machine"], rows);
}

function sectionOf({ suite, name }: StoredResult): string {
  const { group } = SUITES[suite].find((each) => each.name === name)!;
  return ["tail", "memory", "leader", "fair"].includes(group ?? "") ? `${suite} ${group}` : suite;
}

/** Renders the page and its charts from the stored results, keyed by path. A section without results is kept. */
export function pageFiles(repository: string): Map<string, string> {
  const stored = readStored(repository);
  let page = readFileSync(join(repository, PAGE), "utf8");
  const chartLink = (result: StoredResult): string => `![${result.title}](../${chartFile(result)})\n`;
  for (const [section, results] of groupBy(stored, sectionOf)) {
    page = withSection(
      page,
      section,
      `\n${section === "growth" ? results.map(chartLink).join("\n") : resultTable(results)}\n`,
    );
  }
  if (stored.length > 0) page = withSection(page, "runs", `\n${runTable(stored)}\n`);
  const curves = stored.filter(({ suite }) => suite === "growth");
  return new Map(curves.map((each): [string, string] => [`docs/${chartFile(each)}`, growthChart(each)])).set(
    PAGE,
    page,
  );
}

/** Updates docs/reference/performance.md and its charts from the stored results. */
export function writePage(repository: string): void {
  for (const [path, text] of pageFiles(repository)) {
    mkdirSync(dirname(join(repository, path)), { recursive: true });
    writeFileSync(join(repository, path), text);
  }
}
