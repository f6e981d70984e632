import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tableOf, withSection } from "../../test/support/repository/generated-section.ts";
import { flagOf } from "../options.ts";
import { SUITES } from "../suites/index.ts";
import { headlineTable } from "./headline.ts";
import { latencyPlot } from "./latency-plot.ts";
import { readStored, type StoredResult } from "./stored-results.ts";
import { type ReportLayout, resultTable, rowPerMetric, rowPerWorkload } from "./tables.ts";

const PAGE = "docs/reference/performance.md";
const INTERNALS_PAGE = "docs/internals/measurements.md";
const PLOT = "images/fleet-latency.svg";

/** The layout of each generated section. */
const LAYOUTS = {
  headline: rowPerWorkload({
    rate: "Operations/s",
    p50: "p50 (ms)",
    p99: "p99 (ms)",
    CPU: "CPU (µs/operation)",
    RSS: "RSS (MiB)",
    snapshots: "Snapshots",
  }),
  failover: rowPerWorkload({ "first write": "First write (ms)", "all served": "All clients served (ms)" }),
  disruptions: rowPerWorkload({
    "longest pause": "Longest pause (ms)",
    "median pause": "Median pause (ms)",
    disconnects: "Disconnects",
    "Curator SUSPENDED": "Curator suspensions",
    "latches lost": "Lost latches",
    "failed calls": "Failed calls",
    "lost or doubled writes": "Lost or duplicate writes",
    "missed events": "Missed events",
  }),
  features: rowPerWorkload({
    time: "Time (ms)",
    "round trips": "Round trips",
    CPU: "CPU (ms)",
    "CPU at 10 N": "CPU at 10 N (ms)",
    "peak RSS at 10 N": "Peak RSS at 10 N (MiB)",
  }),
  fleet: rowPerMetric,
  member: rowPerMetric,
  proxy: rowPerMetric,
  others: rowPerMetric,
} satisfies Record<string, ReportLayout>;

/** The sections that only contributors need. */
const INTERNAL_SECTIONS: ReadonlySet<string> = new Set(["member", "others"]);

function groupBy(
  results: readonly StoredResult[],
  keyOf: (result: StoredResult) => string,
): [string, StoredResult[]][] {
  return [...new Set(results.map(keyOf))].map((key) => [key, results.filter((each) => keyOf(each) === key)]);
}

function machineText({ machine }: StoredResult): string {
  const version = machine["apache zookeeper"];
  const tls = machine["apache tls"] === undefined ? "" : ` with ${machine["apache tls"]}`;
  const apache = version === undefined ? "" : `, Apache ZooKeeper ${version}${tls}, ${machine.java}`;
  return `${machine.processors}, ${machine["memory GiB"]} GiB, Linux, Menagerie ${machine.menagerie}, Node.js ${machine.node}${apache}`;
}

/** Results may come from several runs, so each command is listed with its machine. */
function runTable(results: readonly StoredResult[]): string {
  const flagsOf = (result: StoredResult): string[] =>
    Object.entries(result.sizes).map(([name, value]) => `${flagOf(name)} ${value}`);
  const rows = groupBy(results, machineText).flatMap(([machine, ofMachine]) =>
    groupBy(ofMachine, (each) => [each.suite, ...flagsOf(each)].join()).map(([, run], i) => {
      const { suite } = run[0]!;
      const names = run.length === SUITES[suite].length ? [] : run.map(({ name }) => name);
      return [
        `\`npm run bench -- ${[suite, ...names, ...flagsOf(run[0]!)].join(" ")}\``,
        i === 0 ? machine : "Same as above",
      ];
    }),
  );
  return tableOf(["Command", "Machine"], rows);
}

function sectionOf({ suite, name, metrics }: StoredResult): keyof typeof LAYOUTS {
  if (suite === "headline") return name === "failover" ? name : suite;
  if (metrics.some((metric) => metric.name === "disconnects")) return "disruptions";
  return suite === "standalone" || suite === "ensemble" || suite === "bulk" ? "others" : suite;
}

/** Renders the pages of measurements and the README from the stored results, keyed by path. */
export function pageFiles(repository: string): Map<string, string> {
  const stored = readStored(repository);
  const files = new Map<string, string>();
  const fill = (path: string, section: string, text: string): void => {
    const document = files.get(path) ?? readFileSync(join(repository, path), "utf8");
    files.set(path, withSection(document, section, `\n${text}\n`));
  };
  for (const [section, layout] of Object.entries(LAYOUTS)) {
    const results = stored.filter((each) => sectionOf(each) === section);
    const page = INTERNAL_SECTIONS.has(section) ? INTERNALS_PAGE : PAGE;
    fill(page, section, results.length === 0 ? "" : resultTable(results, layout));
  }
  const serving = stored.find(({ suite, name }) => suite === "fleet" && name === "serving");
  const plot = serving && latencyPlot(serving);
  if (plot !== undefined) files.set(`docs/${PLOT}`, plot);
  const caption = "The latency of writes against the rate. A vertical line spans the rounds.";
  fill(PAGE, "latency-plot", plot === undefined ? "" : `![${caption}](../${PLOT})\n\n${caption}`);
  fill(PAGE, "runs", runTable(stored));
  fill("README.md", "performance", headlineTable(stored));
  return files;
}

/** Updates the tables of the manual and the README from the stored results. */
export function writePage(repository: string): void {
  for (const [path, text] of pageFiles(repository)) writeFileSync(join(repository, path), text);
}
