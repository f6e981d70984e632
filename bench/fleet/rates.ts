import type { Metric } from "../metric.ts";
import { counted } from "../report.ts";
import { cost } from "../workloads.ts";

/** The requests a second at which the fleet's latency is measured. The first saturates two processors. */
export const RATES = [4000, 2000, 1000] as const;

/** The metrics that the workload `serving` has for each rate. */
export function metricsAt(rate: number): Record<"p99" | "p50" | "load", Metric> {
  const at = `at ${counted(rate)} requests a second`;
  return {
    p99: cost(`p99 of writes ${at}`, "ms"),
    p50: cost(`p50 of writes ${at}`, "ms"),
    load: cost(`load of the machine ${at}`, "%"),
  };
}

/** The highest rate is measured first after an idle period, and again at the end of the round. */
export const CONTINUED_P99: Metric = cost(`${metricsAt(RATES[0]).p99.name}, under continuous load`, "ms");
