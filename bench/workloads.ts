import type { BenchContext } from "./bench-context.ts";
import type { LoadResult } from "./load/jobs.ts";
import { LatencyHistogram } from "./load/latency-histogram.ts";
import type { Metric } from "./metric.ts";
import type { Caveats, Figures, Pooled } from "./report.ts";

/** What a workload has measured: for each side and round, one figure per metric. */
export interface Measured extends Caveats {
  readonly metrics: readonly Metric[];
  readonly figures: Figures;
  readonly pooled?: Pooled;
  /** What the column `peer` stands for. */
  readonly peer?: string;
  /** Replaces the workload's title, to show the sizes that were used. */
  readonly title?: string;
}

/** Something that can be named on the command line and measured. */
export interface Workload {
  readonly name: string;
  /** A second name, which selects several workloads. */
  readonly group?: string;
  readonly title: string;
  /** Consecutive workloads that name the same fixture run on the same servers, which saves warming up new ones. */
  readonly fixture?: string;
  /** The delay of every flush, unless `--flush-delay` is given. */
  readonly flushDelayMs?: number;
  run(context: BenchContext): Promise<Measured>;
}

/** A metric derived from one measured interval. */
export interface LoadMetric extends Metric {
  of(result: LoadResult): number;
  /** Computes the figure from the samples of all rounds. Without it, the figure is the median of the rounds. */
  ofAll?(results: readonly LoadResult[]): number;
}

/** Returns a metric for which lower is better. */
export const cost = (name: string, unit: string): Metric => ({ name, unit, better: "lower" });

function percentile(name: string, fraction: number): Required<Omit<LoadMetric, "isCount">> {
  const ofAll = (results: readonly LoadResult[]): number => {
    const histogram = new LatencyHistogram();
    for (const { latency } of results) histogram.add(latency);
    return histogram.percentileUs(fraction) / 1000;
  };
  return { ...cost(name, "ms"), of: (result) => ofAll([result]), ofAll };
}

export const RATE: LoadMetric = {
  name: "rate",
  unit: "/s",
  better: "higher",
  of: ({ count, seconds }) => count / seconds,
};
export const P50 = percentile("p50", 0.5);
export const P99 = percentile("p99", 0.99);
export const P999 = percentile("p99.9", 0.999);
/** The CPU time of all servers for one request. Other programs disturb it less than they disturb a rate. */
export const CPU_COST: LoadMetric = {
  ...cost("CPU", "µs/op"),
  of: ({ serverCpu, count }) => (serverCpu / count) * 1_000_000,
};
export const RESIDENT = cost("RSS", "MiB");
export const PEAK = cost("peak RSS", "MiB");
