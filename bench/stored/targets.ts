import { COUNTS } from "../../test/support/probes/client-probes.ts";
import type { MetricReport } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";

const STALL_MS_MAX = 20;
const TAIL = { p99: 0.25, "p99.9": 0.25 };
const ORDINARY = { p99: 1, CPU: 0.7 };
const TAILS = { "tail-snapshot": TAIL, "tail-reconnect": TAIL };

/** Our figure divided by Apache's, by suite, workload and metric: a minimum for a rate and a maximum for a cost. */
const TARGETS: Record<string, Record<string, Record<string, number>>> = {
  standalone: {
    "get-50x1": { rate: 2 },
    "get-8x32": { rate: 6.5 },
    "set-50x1": { rate: 2 },
    "set-8x32": { rate: 2 },
    "mix-8x32": { rate: 3 },
    "create-delete": { rate: 2 },
    multi: { rate: 2, CPU: 0.6 },
    "single-set": { p50: 1 },
    watchers: { p50: 1 / 2 },
    connect: { rate: 2 },
    ordinary: ORDINARY,
    ...TAILS,
    "fair-list": { p99: 0.2 },
    "fair-large": { p99: 0.2 },
    "fair-flood": { p99: 0.2 },
    tree: { "after a stop": 0.4, "after a kill": 0.4, RSS: 0.25 },
    sessions: { "peak RSS": 0.35 },
  },
  ensemble: {
    "set-50x1": { rate: 3 },
    "set-8x32": { rate: 3 },
    "mix-8x32": { rate: 5 },
    "create-delete": { rate: 3 },
    multi: { rate: 3 },
    watchers: { p50: 1 / 3 },
    connect: { rate: 3 },
    ordinary: ORDINARY,
    "leader-kill": { "longest pause": 0.1 },
    "leader-transfer": { "longest pause": 0.05 },
    ...TAILS,
  },
  proxy: { restart: { "longest pause": 0.1 }, kill: { "longest pause": 0.1 }, "get-8x32": { rate: 1 } },
};

/** The highest figure of the proxy's own costs, which Apache does not have. */
const PROXY_COSTS_MAX: Record<string, number> = {
  "added by the proxy": 0.2,
  "idle RSS": 80,
  "busy peak RSS": 80,
};

/** Returns whether a figure meets its target, or undefined if it has none. */
export function meetsTarget({ suite, name }: StoredResult, metric: MetricReport): boolean | undefined {
  if (metric.name === "longest stall") return Math.max(...metric.menagerie!) <= STALL_MS_MAX;
  if (metric.name in PROXY_COSTS_MAX) return Math.max(...metric.menagerie!) <= PROXY_COSTS_MAX[metric.name]!;
  if (COUNTS.some((each) => each === metric.name)) return Math.max(...metric.menagerie!) === 0;
  const target = TARGETS[suite]?.[name]?.[metric.name];
  if (target === undefined || metric.ratio === undefined) return undefined;
  return metric.ratio >= (metric.better === "higher" ? target : 1 / target);
}
