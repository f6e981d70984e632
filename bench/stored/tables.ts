import { tableOf } from "../../test/support/repository/generated-section.ts";
import {
  type Column,
  ceilingShare,
  cell,
  figureOf,
  figureText,
  type MetricReport,
  sideCell,
} from "../report.ts";
import type { StoredResult } from "./stored-results.ts";

/** Cells by column heading. The first one names the row. */
type Row = Record<string, string>;
/** Turns a result into its rows of a table. */
export type ReportLayout = (result: StoredResult) => Row[];

const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
const metricOf = ({ metrics }: StoredResult, name: string): MetricReport | undefined =>
  metrics.find((each) => each.name === name);
const measurementOf = ({ name, unit }: MetricReport): string => `${capitalised(name)} (${unit})`;

function figure(metric: MetricReport | undefined, side: Column): string {
  if (metric?.[side] === undefined) return "";
  return metric.isCount ? sideCell(metric, side) : figureText(figureOf(metric, side));
}

function bothSides(metric: MetricReport | undefined): string {
  return [figure(metric, "menagerie"), figure(metric, "apache")].filter((each) => each !== "").join(" vs ");
}

/** Formats a ratio with the range of its rounds. */
export function ratioOf(metric: MetricReport | undefined): string {
  return metric?.ratio === undefined ? "" : cell(metric.ratios, metric.ratio);
}

/**
 * One row for each workload, with both products in each cell. The ratio follows the first metric.
 * @param headings the metrics to show, by name
 * @param sharedPrefix the start of every title, which the page states once
 */
export function rowPerWorkload(headings: Record<string, string>, sharedPrefix = /^/): ReportLayout {
  return (result) => {
    const [first, ...others] = Object.entries(headings).map(
      ([name, heading]) => [heading, metricOf(result, name)] as const,
    );
    return [
      {
        Workload: capitalised(result.title.replace(sharedPrefix, "")),
        [first![0]]: bothSides(first![1]),
        Ratio: ratioOf(first![1]),
        ...Object.fromEntries(others.map(([heading, metric]) => [heading, bothSides(metric)])),
      },
    ];
  };
}

const isStall = ({ name }: MetricReport): boolean => name.endsWith(": longest stall");

/** One row for each metric, for workloads that have few metrics in common. */
export const rowPerMetric: ReportLayout = (result) =>
  result.metrics
    .filter((metric) => !metric.name.endsWith(" growth") && !isStall(metric))
    .map((metric, i) => ({
      Workload: i === 0 ? capitalised(result.title) : "",
      Measurement: measurementOf(metric),
      Menagerie: figure(metric, "menagerie"),
      Apache: figure(metric, "apache"),
      Ratio: ratioOf(metric),
      "Longest stall (ms)": figure(metricOf(result, `${metric.name}: longest stall`), "menagerie"),
      "Relative to the smaller tree": bothSides(metricOf(result, `${metric.name} growth`)),
    }));

/** One row with the figures of all four client libraries. */
export const clientRow: ReportLayout = (result) => {
  const rate = metricOf(result, "on Menagerie: rate");
  const metric = rate ?? result.metrics[0]!;
  const onApache = metricOf(result, "on Apache: rate");
  return [
    {
      Workload: rate ? capitalised(result.title) : `${measurementOf(metric)} ${result.title}`,
      Menagerie: figure(metric, "menagerie"),
      Java: figure(metric, "apache"),
      Native: figure(metric, "native"),
      JavaScript: figure(metric, "javascript"),
      Ratio: ratioOf(metric),
      "CPU ratio": ratioOf(metricOf(result, "on Menagerie: CPU")),
      "Ratio on an Apache server": ratioOf(onApache),
      "Share of a bare socket there": onApache?.ceiling === undefined ? "" : ceilingShare(onApache),
    },
  ];
};

/** One row with the rate of the bare client, and the share of it that Menagerie's client reaches. */
export const ceilingRow: ReportLayout = (result) => {
  const metric = metricOf(result, "on Menagerie: rate");
  if (metric?.ceiling === undefined) return [];
  const bound = `${figure(metric, "ceiling")} (${ceilingShare(metric)})`;
  return [{ Workload: capitalised(result.title), "Bare client (requests/s)": bound }];
};

/** Renders a table without its empty columns. */
export function resultTable(results: readonly StoredResult[], layout: ReportLayout): string {
  const rows = results.flatMap(layout);
  const head = Object.keys(rows[0]!).filter((heading) => rows.some((row) => row[heading] !== ""));
  return tableOf(
    head,
    rows.map((row) => head.map((heading) => row[heading]!)),
  );
}
