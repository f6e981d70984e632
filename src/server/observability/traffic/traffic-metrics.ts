import { leadersOf, sumBy, type TopTraffic, type TrafficUsage } from "../../../admin/top-traffic.ts";
import type { ExportedMetric } from "../../../metrics/prometheus/text-format.ts";

/** The limit for each measure, so a metric has at most three times as many series. */
const ENTRIES = 5;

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
  const paths = traffic.paths.map((row) => ({
    ...row,
    value: hasWholePaths ? row.path : row.path.split("/", 2).join("/"),
  }));
  const seconds = traffic.window_ms / 1000;
  return [...gauges("client", "address", clients, seconds), ...gauges("path", "path", paths, seconds)];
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
