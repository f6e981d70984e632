import { tableOf } from "../../test/support/repository/generated-section.ts";
import { CONTINUED_P99, metricsAt } from "../fleet/rates.ts";
import { figureOf, figureText } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";
import { ratioOf } from "./tables.ts";

/** The rows of the README's table: label, workload and metric. */
const ROWS = [
  ["Time to the first write after the leader is killed", "failover", "first write"],
  ["Pipelined writes per second", "ensemble-set", "rate"],
  ["Production workload: operations per second", "production", "rate"],
  ["Production workload: memory of one server", "production", "RSS"],
  ["Time to connect 3,000 TLS sessions after a start", "first-minute", "all sessions are connected"],
  ["p99 of their writes once warm, at 2,000 requests a second", "serving", metricsAt(2000).p99.name],
  ["The same at 4,000 requests a second, after an idle minute", "serving", metricsAt(4000).p99.name],
  ["The same at 4,000 requests a second, under continuous load", "serving", CONTINUED_P99.name],
] as const;

/** Renders the README's comparison with Apache. A row whose result is not stored is omitted. */
export function headlineTable(results: readonly StoredResult[]): string {
  const versions = new Set<string>();
  const rows = ROWS.flatMap(([label, workload, metricName]) => {
    const result = results.find(
      ({ suite, name }) => ["headline", "fleet"].includes(suite) && name === workload,
    );
    const metric = result?.metrics.find(({ name }) => name === metricName);
    if (metric === undefined) return [];
    versions.add(String(result!.machine["apache zookeeper"]).replace(/\.\d+$/, ""));
    const unit = metric.unit === "/s" ? "" : ` ${metric.unit}`;
    const figures = (["apache", "menagerie"] as const).map(
      (side) => figureText(figureOf(metric, side)) + unit,
    );
    return [[label, ...figures, ratioOf(metric)]];
  });
  return tableOf(
    [
      "Measurement",
      `Apache ZooKeeper ${[...versions].sort((a, b) => a.localeCompare(b, "en", { numeric: true })).join(" or ")}`,
      "Menagerie",
      "Times better (range of rounds)",
    ],
    rows,
  );
}
