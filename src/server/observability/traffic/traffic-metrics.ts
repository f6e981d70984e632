import {
  type FailedTraffic,
  leadersOf,
  mostFrequent,
  sumBy,
  type TopTraffic,
  type TrafficUsage,
} from "../../../admin/top-traffic.ts";
import type { ExportedMetric } from "../../../metrics/prometheus/text-format.ts";

/** The limit for each measure, so a metric has at most three times as many series. */
const ENTRIES = 5;

const COMMON_ERRORS = ["NONODE", "NOAUTH", "BADVERSION", "NODEEXISTS", "NOTEMPTY"];

const MEASURES = [
  { measure: "requests", name: "requests_per_second", help: "requests", scale: 1 },
  { measure: "bytes", name: "bytes_per_second", help: "bytes of requests and replies", scale: 1 },
  { measure: "time_ms", name: "busy_ratio", help: "estimated seconds of server time", scale: 1e-3 },
] as const;

/**
 * The top clients and paths as gauges. Metrics are stored widely and for long, so they have no identities, and unless
 * `hasWholePaths`, only the first level of each path, like the metrics per namespace.
 */
export function trafficMetrics(traffic: TopTraffic, hasWholePaths: boolean): ExportedMetric[] {
  const clients = traffic.clients.map((row) => ({ ...row, value: row.address }));
  const labelOf = (path: string): string => (hasWholePaths ? path : path.split("/", 2).join("/"));
  const paths = traffic.paths.map((row) => ({ ...row, value: labelOf(row.path) }));
  const failingClients = traffic.error_clients.map((row) => ({ ...row, value: row.address }));
  const failingPaths = traffic.error_paths.map((row) => ({ ...row, value: labelOf(row.path) }));
  const seconds = traffic.window_ms / 1000;
  return [
    ...gauges("client", "address", clients, seconds),
    ...gauges("path", "path", paths, seconds),
    errorGauge("client", "address", failingClients, seconds),
    errorGauge("path", "path", failingPaths, seconds),
  ];
}

/** The counter of failed requests. */
export function errorMetric(totals: readonly (readonly [code: string, count: number])[]): ExportedMetric {
  // A series that starts at its first error would hide that error from `rate()`.
  const counts = new Map([...COMMON_ERRORS.map((code) => [code, 0] as const), ...totals]);
  return {
    name: "menagerie_request_errors_total",
    help: "requests that failed, except for exists on a missing znode (label: code)",
    type: "counter",
    samples: [...counts].map(([code, value]) => ({ labels: { code }, value })),
  };
}

function errorGauge(
  subject: string,
  label: string,
  rows: readonly (FailedTraffic & { readonly value: string })[],
  seconds: number,
): ExportedMetric {
  const sums = sumBy(rows, ({ code, value }) => `${code} ${value}`);
  return {
    name: `menagerie_top_${subject}_errors_per_second`,
    help: `failed requests per second over the last minute, for the ${subject}s with the most (labels: ${label}, code)`,
    type: "gauge",
    samples: mostFrequent(sums, 3 * ENTRIES).map(({ value, code, requests }) => ({
      labels: { [label]: value, code },
      value: requests / seconds,
    })),
  };
}

function gauges(
  subject: string,
  label: string,
  rows: readonly (TrafficUsage & { readonly value: string })[],
  seconds: number,
): ExportedMetric[] {
  const leaders = leadersOf(
    sumBy(rows, ({ value }) => value),
    ENTRIES,
  );
  return MEASURES.map(({ measure, name, help, scale }) => ({
    name: `menagerie_top_${subject}_${name}`,
    help: `${help} per second over the last minute, for the busiest ${subject}s (label: ${label})`,
    type: "gauge",
    samples: leaders.map((row) => ({
      labels: { [label]: row.value },
      value: (row[measure] * scale) / seconds,
    })),
  }));
}
