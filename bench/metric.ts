import type { Better } from "../test/support/figures/statistics.ts";

/** One figure that a workload measures. */
export interface Metric {
  readonly name: string;
  readonly unit: string;
  readonly better: Better;
  /** Whether it counts events. A count has no ratio, because it is often 0. */
  readonly isCount?: boolean;
}
