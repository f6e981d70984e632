import type { BenchOptions } from "../options.ts";
import { labelOf, type MetricReport, type WorkloadReport } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";
import { meetsTarget } from "./targets.ts";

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

function sameIn(report: WorkloadReport, { name }: MetricReport): MetricReport | undefined {
  return report.metrics.find((each) => each.name === name);
}

/**
 * A figure that was not measured counts as a regression. The longest stall has no ratio, because Apache has no event
 * loop. It has regressed if it misses its target and is over 15 % longer.
 */
function isLost(stored: StoredResult, was: MetricReport, now: MetricReport | undefined): boolean {
  if (now?.menagerie === undefined) return true;
  if (was.ratio !== undefined) return !((now.ratio ?? 0) >= was.ratio * (1 - LOSS_MAX));
  return !meetsTarget(stored, now) && scoreOf(now) > scoreOf(was) * (1 + LOSS_MAX);
}

const scoreOf = (metric: MetricReport | undefined): number =>
  metric?.ratio ?? Math.max(0, ...(metric?.menagerie ?? []));

/**
 * Measures a workload and describes each ratio that has regressed by more than 15 %. It checks the workload's first
 * figure and all that have a target. Noise alone can cost that much, so a second measurement must confirm a regression.
 */
export async function confirmedLosses(
  stored: StoredResult,
  measure: (isRepeat: boolean) => Promise<WorkloadReport>,
): Promise<string[]> {
  const lostIn = (report: WorkloadReport, metrics: readonly MetricReport[]): MetricReport[] =>
    metrics.filter((each) => isLost(stored, each, sameIn(report, each)));
  const checked = stored.metrics.filter(
    (each) => each.name === stored.metrics[0]!.name || meetsTarget(stored, each) !== undefined,
  );
  const first = await measure(false);
  const suspects = lostIn(first, checked);
  if (suspects.length === 0) return [];
  const second = await measure(true);
  return lostIn(second, suspects).map((metric) => {
    const now = [first, second].map((report) => scoreOf(sameIn(report, metric)).toFixed(2)).join(" and ");
    const was = `${scoreOf(metric).toFixed(2)}${metric.ratio === undefined ? "" : " times better"}`;
    return `${stored.suite} ${stored.name}, ${labelOf(metric)}: was ${was}, is now ${now}`;
  });
}
