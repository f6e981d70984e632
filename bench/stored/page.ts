import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tableOf, withSection } from "../../test/support/repository/generated-section.ts";
import { flagOf } from "../options.ts";
import { notesOf } from "../report.ts";
import { SUITES } from "../suites/index.ts";
import { growthChart } from "./chart.ts";
import { headlineTable } from "./headline.ts";
import { isCompared, readStored, type StoredResult } from "./stored-results.ts";
import {
  ceilingRow,
  clientRow,
  type ReportLayout,
  resultTable,
  rowPerMetric,
  rowPerWorkload,
} from "./tables.ts";

const PAGE = "docs/reference/performance.md";
/** Has the sections that {@link PAGE} lacks. */
const DETAILS_PAGE = "docs/reference/performance-details.md";

const CPU = { CPU: "CPU (µs/request)" };
const THROUGHPUT = rowPerWorkload({ rate: "Requests/s", p99: "p99 (ms)", ...CPU });
const LATENCY = rowPerWorkload({ p50: "p50 (ms)", p99: "p99 (ms)", "p99.9": "p99.9 (ms)", ...CPU });
const TAIL = rowPerWorkload(
  {
    p99: "p99 (ms)",
    "p99.9": "p99.9 (ms)",
    "longest stall": "Longest stall (ms)",
    "all reconnected": "All reconnected (s)",
  },
  /^200 sets a second (and )?/,
);

/** The layout of each generated section. Any other section has a row for each metric. */
const LAYOUTS: Record<string, ReportLayout> = {
  standalone: THROUGHPUT,
  "standalone latency": LATENCY,
  "standalone tail": TAIL,
  "standalone fair": rowPerWorkload(
    {
      p99: "p99 (ms)",
      "undisturbed p99": "Undisturbed p99 (ms)",
      "greedy rate": "Greedy client (requests/s)",
      "greedy rate alone": "Greedy client alone (requests/s)",
    },
    /^500 small reads a second beside /,
  ),
  ensemble: THROUGHPUT,
  "ensemble latency": LATENCY,
  "ensemble tail": TAIL,
  "ensemble failover": rowPerWorkload({
    "first write": "First write (ms)",
    "all served": "All clients served (ms)",
  }),
  "ensemble leader": rowPerWorkload({
    "longest pause": "Longest pause (ms)",
    "median pause": "Median pause (ms)",
    disconnects: "Disconnects",
    "Curator SUSPENDED": "Curator suspensions",
    "latches lost": "Lost latches",
    "failed calls": "Failed calls",
    "lost or doubled writes": "Lost or duplicate writes",
    "missed events": "Missed events",
  }),
  client: clientRow,
};

const chartFile = ({ name }: StoredResult): string => `images/growth-${name}.svg`;
const chartLink = (result: StoredResult): string => `![${result.title}](../${chartFile(result)})\n`;

function groupBy(
  results: readonly StoredResult[],
  keyOf: (result: StoredResult) => string,
): [string, StoredResult[]][] {
  return [...new Set(results.map(keyOf))].map((key) => [key, results.filter((each) => keyOf(each) === key)]);
}

function machineText({ machine }: StoredResult): string {
  const version = machine["apache zookeeper"];
  const apache = version === undefined ? "" : `, Apache ZooKeeper ${version}, ${machine.java}`;
  return `${machine.processors}, ${machine["memory GiB"]} GiB, Linux, Node.js ${machine.node}${apache}`;
}

/** Results may come from several runs, so each command is listed with its machine and its caveats. */
function runTable(results: readonly StoredResult[]): string {
  const flagsOf = (result: StoredResult): string[] => [
    ...Object.entries(result.sizes).map(([name, value]) => `${flagOf(name)} ${value}`),
    ...(isCompared(result) ? [] : ["--subject menagerie"]),
  ];
  const rows = groupBy(results, machineText).flatMap(([machine, ofMachine]) =>
    groupBy(ofMachine, (each) => [each.suite, ...flagsOf(each)].join()).map(([, run], i) => {
      const { suite } = run[0]!;
      const names = run.length === SUITES[suite].length ? [] : run.map(({ name }) => name);
      return [
        `\`npm run bench -- ${[suite, ...names, ...flagsOf(run[0]!)].join(" ")}\``,
        i === 0 ? machine : "Same as above",
        run
          .flatMap((each) => (notesOf(each) === "" ? [] : `\`${each.name}\`: ${notesOf(each)}`))
          .join("<br>"),
      ];
    }),
  );
  return tableOf(["Command", "Machine", "Caveats"], rows);
}

function sectionOf({ suite, name, metrics }: StoredResult): string {
  if (suite !== "standalone" && suite !== "ensemble") return suite;
  const topic = SUITES[suite].find((each) => each.name === name)!.group ?? name;
  if (["tail", "memory", "leader", "fair", "failover"].includes(topic)) return `${suite} ${topic}`;
  return metrics[0]!.name === "rate" ? suite : `${suite} latency`;
}

function sectionText(section: string, results: readonly StoredResult[]): string {
  if (section === "growth") return results.map(chartLink).join("\n");
  return resultTable(results, LAYOUTS[section] ?? rowPerMetric);
}

/** Renders the pages and the charts from the stored results, keyed by path. A section without results is kept. */
export function pageFiles(repository: string): Map<string, string> {
  const stored = readStored(repository);
  const files = new Map<string, string>();
  const textOf = (path: string): string => files.get(path) ?? readFileSync(join(repository, path), "utf8");
  const fill = (path: string, section: string, text: string): void => {
    files.set(path, withSection(textOf(path), section, `\n${text}\n`));
  };
  for (const [section, results] of groupBy(stored, sectionOf)) {
    const path = textOf(PAGE).includes(`<!-- begin ${section} -->`) ? PAGE : DETAILS_PAGE;
    fill(path, section, sectionText(section, results));
  }
  if (stored.length > 0) fill(DETAILS_PAGE, "runs", runTable(stored));
  fill("README.md", "performance", headlineTable(stored));
  const bounded = stored.filter((each) => ceilingRow(each).length > 0);
  if (bounded.length > 0) fill(DETAILS_PAGE, "ceilings", resultTable(bounded, ceilingRow));
  for (const each of stored)
    if (each.suite === "growth") files.set(`docs/${chartFile(each)}`, growthChart(each));
  return files;
}

/** Updates the tables and charts of the manual from the stored results. */
export function writePage(repository: string): void {
  for (const [path, text] of pageFiles(repository)) {
    mkdirSync(dirname(join(repository, path)), { recursive: true });
    writeFileSync(join(repository, path), text);
  }
}
