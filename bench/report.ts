import { formatTable } from "../src/tools/table.ts";
import { median, medianRatio, pairRatios, ratio, spread } from "../test/support/figures/statistics.ts";
import type { Metric } from "./metric.ts";

/** `baseline` is another build of Menagerie, and `peer` takes Apache's place for a feature that Apache lacks. */
const COLUMNS = ["apache", "peer", "baseline", "menagerie"] as const;
export type Column = (typeof COLUMNS)[number];

/** The figures of one metric, for each side that was measured and each round. */
export interface MetricReport extends Metric, Partial<Record<Column, readonly number[]>> {
  /** For each round, how many times better we are than Apache or the peer. */
  readonly ratios?: readonly number[];
  readonly ratio?: number;
  /** The figure of each side over the samples of all its rounds. */
  readonly pooled?: Partial<Record<Column, number>>;
}

export interface WorkloadReport extends Caveats {
  readonly name: string;
  readonly title: string;
  readonly peer?: string;
  readonly metrics: readonly MetricReport[];
}

/** Reasons to doubt a measurement. */
export interface Caveats {
  /** Whether a JVM was still compiling when its warm-up reached the time limit. */
  readonly isCold?: boolean;
  /** The load generator's highest utilization in any round. Near 1, it was the bottleneck rather than the server. */
  readonly loadCpuShare?: number;
  /** The highest share of one processor that the idle side used during a round of the other. */
  readonly idleCpuShare?: number;
  /** The highest share of the machine that other programs used for some seconds. */
  readonly otherCpuShare?: number;
  /** The share of CPU time that the host of a virtual machine stole. */
  readonly stealShare?: number;
}

export interface BenchReport {
  readonly at: string;
  readonly machine: Readonly<Record<string, string | number>>;
  readonly options: Readonly<Record<string, unknown>>;
  readonly workloads: readonly WorkloadReport[];
}

/** Figures per side, per round, per metric. One that a side does not have is missing or NaN. */
export type Figures = Partial<Record<Column, readonly (readonly number[])[]>>;

/** Figures over all rounds, per side and metric. A metric that is not pooled is missing or NaN. */
export type Pooled = Partial<Record<Column, readonly number[]>>;

/** How many times better we are than another side, or undefined if either has no figure. */
function comparison(report: MetricReport, name: Column): { ratios: number[]; ratio: number } | undefined {
  const { menagerie: ours, pooled, better } = report;
  if (ours === undefined || report.isCount || report[name] === undefined) return undefined;
  const ratios = pairRatios(ours, report[name], better);
  return { ratios, ratio: pooled ? ratio(pooled.menagerie!, pooled[name]!, better) : medianRatio(ratios) };
}

/** Sorts the figures by metric and computes the ratios. */
export function metricReports(
  metrics: readonly Metric[],
  figures: Figures,
  pooled: Pooled = {},
): MetricReport[] {
  return metrics.map((metric, i) => {
    let report: MetricReport = { ...metric };
    for (const column of COLUMNS) {
      const values = figures[column]?.map((round) => round[i]!);
      if (values?.every(Number.isFinite)) report[column] = values;
      const overall = pooled[column]?.[i];
      if (Number.isFinite(overall)) report = { ...report, pooled: { ...report.pooled, [column]: overall } };
    }
    return { ...report, ...comparison(report, report.peer ? "peer" : "apache") };
  });
}

/** Returns the figure that summarizes all rounds of a side. */
export const figureOf = (metric: MetricReport, column: Column): number =>
  metric.pooled?.[column] ?? median(metric[column] ?? []);

/** Formats a count with thousands separators. */
export const counted = (count: number): string => count.toLocaleString("en-US");

export const labelOf = ({ name, unit }: Metric): string => `${name} ${unit}`;

/** Rounds a figure for a table. */
export function figureText(value: number): string {
  if (value < 0.1) return value.toFixed(3);
  if (value >= 1000) return counted(Math.round(value));
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}

/** Formats a figure, followed by the lowest and the highest round. */
export function cell(values: readonly number[] | undefined, middle: number): string {
  if (values === undefined) return "-";
  const { min, max } = spread(values);
  return values.length === 1
    ? figureText(middle)
    : `${figureText(middle)} (${figureText(min)} … ${figureText(max)})`;
}

/** Formats one side's figure for a metric, with the range of its rounds. */
export function sideCell(metric: MetricReport, column: Column): string {
  const figure = figureOf(metric, column);
  return metric.isCount && metric[column] ? counted(figure) : cell(metric[column], figure);
}

function ratioCell(report: Pick<MetricReport, "ratio" | "ratios"> = {}): string {
  if (report.ratios === undefined || report.ratio === undefined) return "-";
  const { min, max } = spread(report.ratios);
  const range = report.ratios.length === 1 ? "" : ` (${min.toFixed(2)} … ${max.toFixed(2)})`;
  return `${report.ratio.toFixed(2)}${range}`;
}

/** A virtual disk's own work can show as steal time, so a load of writes causes much of it on a quiet host too. */
const STEAL_SHARE_USUAL = 0.25;

/** Describes the reasons to doubt a measurement, or returns "" if there are none. */
export function notesOf(workload: Caveats): string {
  const found: string[] = [];
  if ((workload.loadCpuShare ?? 0) > 0.95) found.push("load generator at its limit");
  if ((workload.otherCpuShare ?? 0) > 0.05) {
    found.push(`noisy: other programs used ${Math.round(workload.otherCpuShare! * 100)} % of the machine`);
  }
  if ((workload.stealShare ?? 0) > STEAL_SHARE_USUAL)
    found.push(`noisy: the host took ${Math.round(workload.stealShare! * 100)} % of the processors' time`);
  if ((workload.idleCpuShare ?? 0) > 0.1)
    found.push(
      `the idle side used ${Math.round(workload.idleCpuShare! * 100)} % of a processor in one round`,
    );
  if (workload.isCold) found.push("a JVM was still compiling");
  return found.join("; ");
}

function rowsOf(metric: MetricReport, first: Column): string[][] {
  const cellOf = (column: Column): string => sideCell(metric, column);
  const ratio = ratioCell(first === "baseline" ? comparison(metric, first) : metric);
  const rows = [[`  ${labelOf(metric)}`, cellOf(metric.peer ? "peer" : first), cellOf("menagerie"), ratio]];
  if (first === "apache" && metric.baseline)
    rows.push(["    baseline", cellOf("baseline"), "", ratioCell(comparison(metric, "baseline"))]);
  return rows;
}

const HEAD = ["", "Apache ZooKeeper", "Menagerie", "times better"];

/** The table, as text. */
export function renderTable(report: BenchReport): string {
  const first =
    "baseline" in report.machine && !("apache zookeeper" in report.machine) ? "baseline" : "apache";
  const hasPeers = report.workloads.some(({ peer }) => peer !== undefined);
  const head = first === "baseline" ? HEAD.with(1, first) : hasPeers ? HEAD.with(1, "peer") : HEAD;
  const sections = report.workloads.map((workload) => ({
    workload,
    rows: workload.metrics.flatMap((metric) => rowsOf(metric, first)),
  }));
  // All sections are laid out as one table, so that their columns line up.
  const [headLine, ...lines] = formatTable([head, ...sections.flatMap(({ rows }) => rows)], {
    rightAligned: [1, 2, 3],
  });
  const body = sections.flatMap(({ workload, rows }) => {
    const notes = [workload.peer && `peer: ${workload.peer}`, notesOf(workload)].filter(Boolean).join("; ");
    return [
      "",
      notes === "" ? workload.title : `${workload.title}  [${notes}]`,
      ...lines.splice(0, rows.length),
    ];
  });
  const machine = Object.entries(report.machine).map(([name, value]) => `${name}: ${value}`);
  return [...machine, "", headLine, ...body, ""].join("\n");
}
