import { expect, test, vi } from "vitest";
import { Summary } from "../../../../src/base/summary.ts";
import { MetricsRegistry } from "../../../../src/metrics/metrics-registry.ts";
import { apacheMetric } from "../../../../src/metrics/prometheus/apache-metrics.ts";
import { ownMetrics, stateMetrics } from "../../../../src/metrics/prometheus/own-metrics.ts";
import { processMetrics } from "../../../../src/metrics/prometheus/process-metrics.ts";
import { type ExportedMetric, prometheusText } from "../../../../src/metrics/prometheus/text-format.ts";

const linesOf = (metrics: ExportedMetric[]) => prometheusText(metrics).split("\n");

function summaryOf(...values: number[]): Summary {
  const summary = new Summary();
  for (const value of values) summary.add(value);
  return summary;
}

test("quantiles cover two periods and totals all, also for server 0 and a summary with two names", () => {
  const registry = new MetricsRegistry();
  const summary = summaryOf(7);
  registry.bindSummary("updatelatency", summary);
  registry.bindSummarySet("ack_latency", () => [[0, summary]]);
  for (const median of [7, 7, Number.NaN]) {
    expect(linesOf([...registry.families()].map(apacheMetric))).toEqual(
      expect.arrayContaining([
        `ack_latency{key="0",quantile="0.5"} ${median}`,
        'ack_latency_sum{key="0"} 7',
        "updatelatency_count 1",
      ]),
    );
    registry.rotate();
  }
  expect([...registry.values()]).toContainEqual({ name: "sum_0_ack_latency", value: 7, isDecimal: false });
});

test.each([
  ["leader", 1],
  ["follower", 1],
  ["observer", 1],
  ["standalone", 1],
  ["read-only", 0],
  [null, 0],
])("in the role %s, writable is %d", (role, value) => {
  expect(linesOf(stateMetrics({ version: "1", serverId: 0, role }))).toEqual(
    expect.arrayContaining([
      `menagerie_writable ${value}`,
      `menagerie_info{version="1",server_id="0",role="${role ?? "none"}"} 1`,
    ]),
  );
});

test("each reading is exported under its own name and in its unit", () => {
  const metrics = ownMetrics({
    version: "1",
    serverId: 1,
    role: "leader",
    highSequenceCounter: 0,
    health: { findings: [{ advice: 'a\n"b"\n\\' }], settings: [{ key: "k", value: "" }], lastZxid: 0 },
    disks: [
      { directory: "a", free_bytes: 1, reclaimable_bytes: 0, needed_bytes: 0, total_bytes: 2 },
      { directory: "b", free_bytes: 0, reclaimable_bytes: 0, needed_bytes: 0, total_bytes: 4 },
    ],
    holds: { keptConnections: 5, resubmittedWrites: 6, abandoned: 7, durationMs: summaryOf(8) },
    expiryWaits: { a: 9, b: 0 },
    eventLoopLagMs: summaryOf(11),
    fsyncMs: summaryOf(1, 2, 20_000),
    batchTxns: summaryOf(12),
    stageTimesUs: [[{ kind: "read" }, summaryOf(13)]],
  });
  for (const line of [
    String.raw`finding{advice="a\n\"b\"\n\\"} 1`,
    'shared_setting{key="k",value=""} 1',
    "last_zxid 0",
    "high_sequence_counter 0",
    'disk_free_bytes{directory="b"} 0',
    'disk_size_bytes{directory="b"} 4',
    "hold_kept_connections_total 5",
    "hold_resubmitted_writes_total 6",
    "hold_abandoned_total 7",
    "hold_seconds_sum 0.008",
    'session_expiry_waits_total{reason="b"} 0',
    "event_loop_lag_seconds_sum 0.011",
    'fsync_seconds_bucket{le="0.001"} 1',
    'fsync_seconds_bucket{le="10"} 2',
    'fsync_seconds_bucket{le="+Inf"} 3',
    "log_batch_txns_sum 12",
    'request_stage_seconds_sum{kind="read"} 0.000013',
  ])
    expect(linesOf(metrics)).toContain(`menagerie_${line}`);
});

test("the process reports user and system time, and descriptors where they are known", () => {
  const usage = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 1e6, system: 5e5 });
  const lines = linesOf(processMetrics({ open: 3, max: 9 }));
  usage.mockRestore();
  expect(lines).toEqual(
    expect.arrayContaining(["process_cpu_seconds_total 1.5", "process_open_fds 3", "process_max_fds 9"]),
  );
  expect(prometheusText(processMetrics(null))).not.toContain("_fds");
});
