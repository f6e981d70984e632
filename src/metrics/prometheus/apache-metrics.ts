import type { Summary } from "../../base/summary.ts";
import type { MetricFamily } from "../metric-family.ts";
import type { ExportedMetric, Labels, PrometheusSample } from "./text-format.ts";

const MEDIAN = [0.5];
/** Apache exports 0.9 up to release 3.9, and 0.95 from 3.10 on. With both, the boards for either release work. */
const PERCENTILES = [0.5, 0.9, 0.95, 0.99];

/** One of ZooKeeper's metrics, with the name, type and labels that Apache's exporter gives it (operations 3.5). */
export function apacheMetric(family: MetricFamily): ExportedMetric {
  const { name, help, type } = family;
  const samples =
    family.type === "summary"
      ? [...family.series].flatMap(([key, summary]) =>
          summarySamples(summary, labelsOf(key), family.hasPercentiles ? PERCENTILES : MEDIAN),
        )
      : [...family.series].map(([key, value]) => ({ labels: labelsOf(key), value }));
  return { name, help, type, samples };
}

function labelsOf(key: string | number | null): Labels {
  return key === null ? {} : { key };
}

function summarySamples(summary: Summary, labels: Labels, shares: readonly number[]): PrometheusSample[] {
  return [
    ...summary
      .recentQuantiles(shares)
      .map((value, at) => ({ labels: { ...labels, quantile: shares[at]! }, value })),
    { suffix: "_count", labels, value: summary.count },
    { suffix: "_sum", labels, value: summary.sum },
  ];
}
