import type { BenchOptions } from "../options.ts";
import { labelOf, type MetricReport, type WorkloadReport } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";
import { targetOf } from "./targets.ts";

const LOSS_MAX = 0.15;

/** Returns the stored results that the command line selects, or all if it names none. Throws if there are none. */
export function resultsToCheck(all: readonly StoredResult[], options: BenchOptions): readonly StoredResult[] {
  const { isSelection, suite, workloads } = options;
  const chosen = isSelection
    ? all.filter((each) => each.suite === suite && workloads.includes(each.name))
    : all;
  if (chosen.length === 0)
    throw new Error("there is no stored result to compare with; run with --store first");
  const missing = isSelection ? workloads.filter((name) => !chosen.some((each) => each.name === name)) : [];
  if (missing.length > 0) console.error(`not checked, because no result is stored: ${missing.join(", ")}`);
  return chosen;
}

/** A figure that was not measured counts as lost. */
function ratioIn(report: WorkloadReport, { name, at }: MetricReport): number {
  return report.metrics.find((each) => each.name === name && each.at === at)?.ratio ?? 0;
}

/**
 * Measures a workload and describes each ratio that has lost more than 15 %. It looks at the workload's first figure
 * and at all that have a target. Noise alone can cost that much, so a loss counts only if a second measurement agrees.
 */
export async function confirmedLosses(
  stored: StoredResult,
  measure: () => Promise<WorkloadReport>,
): Promise<string[]> {
  const lostIn = (report: WorkloadReport, metrics: readonly MetricReport[]): MetricReport[] =>
    metrics.filter((each) => each.ratio !== undefined && ratioIn(report, each) < each.ratio * (1 - LOSS_MAX));
  const checked = stored.metrics.filter(
    (each) => each.name === stored.metrics[0]!.name || targetOf(stored, each),
  );
  const first = await measure();
  const suspects = lostIn(first, checked);
  if (suspects.length === 0) return [];
  const second = await measure();
  return lostIn(second, suspects).map((metric) => {
    const now = [first, second].map((report) => ratioIn(report, metric).toFixed(2)).join(" and ");
    return `${stored.suite} ${stored.name}, ${labelOf(metric)}: was ${metric.ratio!.toFixed(2)} times better, is now ${now}`;
  });
}
