import { tableOf } from "../../test/support/repository/generated-section.ts";
import { figureOf, figureText } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";
import { ratioOf } from "./tables.ts";

/** The rows of the README's table: label, workload and metric. */
const ROWS = [
  ["Reads per second, one server", "standalone get-8x32", "rate"],
  ["Writes per second, one server", "standalone set-8x32", "rate"],
  ["Writes per second, three servers", "ensemble set-8x32", "rate"],
  ["Median latency of a single write, one server", "standalone latency-set", "p50"],
  ["Time to the first write after the leader is killed", "ensemble failover", "first write"],
  ["Memory after a restart with a million znodes of 100 bytes", "standalone tree", "RSS"],
] as const;

/** Renders the README's comparison with Apache. A row whose result is not stored is omitted. */
export function headlineTable(results: readonly StoredResult[]): string {
  const rows = ROWS.flatMap(([label, workload, metricName]) => {
    const result = results.find(({ suite, name }) => `${suite} ${name}` === workload);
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
