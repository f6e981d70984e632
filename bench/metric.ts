import type { Better } from "./statistics.ts";

/** One figure that a workload measures. */
export interface Metric {
  readonly name: string;
  readonly unit: string;
  readonly better: Better;
  /** For a point of a growth curve, its place on the axis. */
  readonly at?: number;
}
