import { ratio } from "../../test/support/figures/statistics.ts";
import { tableOf } from "../../test/support/repository/generated-section.ts";
import { type Column, cell, figureOf, figureText, type MetricReport, sideCell } from "../report.ts";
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
  return [figure(metric, "menagerie"), figure(metric, "apache") || figure(metric, "peer")]
    .filter((each) => each !== "")
    .join(" vs ");
}

/** Formats the ratio of the two figures that a table shows, with the range of the rounds. */
export function ratioOf(metric: MetricReport | undefined): string {
  if (metric?.ratios === undefined) return "";
  // The figures are not rounded first, which could move the ratio out of its range.
  const overall = ratio(
    figureOf(metric, "menagerie"),
    figureOf(metric, metric.peer ? "peer" : "apache"),
    metric.better,
  );
  // The ratio of two percentiles of all requests can lie beyond that of every round.
  return cell(metric.ratios.length > 1 ? [...metric.ratios, overall] : metric.ratios, overall);
}

/**
 * One row for each workload, with both products in each cell. The ratio follows the first metric.
 * @param headings the metrics to show, by name
 */
export function rowPerWorkload(headings: Record<string, string>): ReportLayout {
  return (result) => {
    const [first, ...others] = Object.entries(headings).map(
      ([name, heading]) => [heading, metricOf(result, name)] as const,
    );
    return [
      {
        Workload: capitalised(result.title),
        "Peer or floor": result.peer ?? "",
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
    .filter((metric) => !isStall(metric) && (metric.menagerie ?? metric.apache) !== undefined)
    .map((metric, i) => ({
      Workload: i === 0 ? capitalised(result.title) : "",
      Measurement: measurementOf(metric),
      Menagerie: figure(metric, "menagerie"),
      Apache: figure(metric, "apache"),
      Ratio: ratioOf(metric),
      "Longest stall (ms)": figure(metricOf(result, `${metric.name}: longest stall`), "menagerie"),
    }));

/** Renders a table without its empty columns. */
export function resultTable(results: readonly StoredResult[], layout: ReportLayout): string {
  const rows = results.flatMap(layout);
  const head = Object.keys(rows[0]!).filter((heading) => rows.some((row) => row[heading] !== ""));
  return tableOf(
    head,
    rows.map((row) => head.map((heading) => row[heading]!)),
  );
}
