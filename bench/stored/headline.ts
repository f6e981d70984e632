import { tableOf } from "../../test/support/repository/generated-section.ts";
import { figureOf, figureText } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";
import { ratioOf } from "./tables.ts";

/** The rows of the README's table: label, workload and metric. */
const ROWS = [
  ["Production workload: operations per second", "production", "rate"],
  ["Production workload: p99 latency", "production", "p99"],
  ["Production workload: memory of one server", "production", "RSS"],
  ["Writes per second, 3 synchronous clients", "sync-3", "rate"],
  ["Writes per second, 12 synchronous clients", "sync-12", "rate"],
  ["Writes per second, 50 synchronous clients", "sync-50", "rate"],
  ["Pipelined writes per second", "ensemble-set", "rate"],
  ["Pipelined writes per second, one server", "standalone-set", "rate"],
  ["Pipelined reads per second, one server", "standalone-get", "rate"],
  ["Time to the first write after the leader is killed", "failover", "first write"],
] as const;

/** Renders the README's comparison with Apache. A row whose result is not stored is omitted. */
export function headlineTable(results: readonly StoredResult[]): string {
  const rows = ROWS.flatMap(([label, workload, metricName]) => {
    const result = results.find(({ suite, name }) => suite === "headline" && name === workload);
    const metric = result?.metrics.find(({ name }) => name === metricName);
    if (metric === undefined) return [];
    const unit = metric.unit === "/s" ? "" : ` ${metric.unit}`;
    const figures = (["apache", "menagerie"] as const).map(
      (side) => figureText(figureOf(metric, side)) + unit,
    );
    return [[label, ...figures, ratioOf(metric)]];
  });
  return tableOf(
    ["Measurement", "Apache ZooKeeper 3.9", "Menagerie", "Times better (range of rounds)"],
    rows,
  );
}
