// The second occurrence of a problem is reported like the first.

import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { LOAD_SAMPLE_INTERVAL_MS } from "../../../../src/admin/insights.ts";
import { Summary } from "../../../../src/base/summary.ts";
import { ServerStats } from "../../../../src/core/pipeline/accounting/server-stats.ts";
import { MetricsRegistry } from "../../../../src/metrics/metrics-registry.ts";
import { LoadSamples } from "../../../../src/server/admin/load-samples.ts";
import { OracleFile } from "../../../../src/server/ensemble/oracle-file.ts";
import { FloodLimit, SAME_LINES_MAX } from "../../../../src/server/logging/flood-limit.ts";
import { ProcessLog } from "../../../../src/server/logging/process-log.ts";
import { ConnectionWaits, SUMMARY_MS } from "../../../../src/server/observability/connection-waits.ts";
import { Timeline } from "../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { zx } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";

test("each storm of connections has its own summary, and the gauge has the longest recent wait", async () => {
  const [clock, info, registry] = [new VirtualClock(), vi.fn(), new MetricsRegistry()];
  const waits = new ConnectionWaits({ clock, timer: clock, log: { ...SILENT_LOG, info } }, registry);
  for (const longestWaitMs of [9000, 5000]) {
    waits.observe(longestWaitMs, false);
    waits.observe(1, false);
    expect(waits.isOverloaded).toBe(true);
    await clock.advance(2 * SUMMARY_MS);
    expect(waits.isOverloaded).toBe(false);
    expect(info.mock.lastCall![0]).toEqual({ admitted: 2, abandoned: 0, longestWaitMs });
  }
  expect(registry.gaugeValues(/^recent_/)).toEqual({ recent_connection_wait_ms: 9000 });
});

test("each flood of warnings has a summary for each kind of line", async () => {
  const clock = new VirtualClock();
  const lines: string[] = [];
  const timers = override(
    { setTimeout, clearTimeout },
    {
      setTimeout(action, ms = 0) {
        clock.after(ms, action);
        return { unref() {} };
      },
      clearTimeout() {},
    },
  );
  const limit = new FloodLimit(({ message }) => lines.push(message), timers);
  for (const excess of [3, 1]) {
    const flood = Array(SAME_LINES_MAX + excess)
      .fill(["one", "two"])
      .flat();
    for (const message of ["rare", ...flood])
      limit.take({ wallMs: 0, origin: "", fields: {}, level: "warn", message });
    lines.length = 0;
    await clock.advance(1000);
    expect(lines).toEqual(
      ["one", "two"].map((kind) => expect.stringContaining(`${kind} (the last of ${excess} more`)),
    );
  }
});

test("each outage of the log reports its own lost lines", () => {
  const write = vi.fn();
  const log = new ProcessLog({ level: "info", format: "text", serverId: null, write });
  for (const lost of [3, 2]) {
    write.mockImplementation(() => {
      throw new Error("the disk is full");
    });
    for (let line = 0; line < lost; line++) log.print("lost");
    write.mockReset();
    log.print("kept");
    expect(write.mock.calls.flat()).toEqual([expect.stringContaining(` ${lost} lines`), "kept"]);
  }
});

test("each interval counts only its own errors and handshakes, and each reconnect storm is an event", async () => {
  const [clock, stats] = [new VirtualClock(), new ServerStats()];
  const timeline = new Timeline(clock);
  const load = new LoadSamples({
    clock,
    timer: clock,
    timeline,
    stats,
    syncs: new Summary(),
    slowSyncMs: 1000,
    resets: () => 0,
    errors: () => stats.counters.connection_request_count,
    gauges: () => ({ connections: 0, outstanding_requests: 0, znodes: 0, data_bytes: 0, watches: 0 }),
  });
  const rates = [200, 300, 0, 200];
  for (const rate of rates) {
    stats.counters.connection_request_count += (rate * LOAD_SAMPLE_INTERVAL_MS) / 1000;
    await clock.advance(LOAD_SAMPLE_INTERVAL_MS);
  }
  expect(load.samples.map(({ errors_per_s }) => errors_per_s)).toEqual(rates);
  expect(timeline.events().map(({ kind }) => kind)).toEqual(["reconnect_storm", "reconnect_storm"]);
});

test("each loss of the oracle's file ends the grant with a warning", async () => {
  const [readFile, warn] = [vi.fn(async () => Buffer.from("1")), vi.fn()];
  const oracle = new OracleFile("/oracle", { readFile }, { ...SILENT_LOG, warn });
  for (const losses of [1, 2]) {
    readFile.mockRejectedValueOnce(new Error("missing"));
    expect([await oracle.isGranted(), await oracle.isGranted()]).toEqual([false, true]);
    expect(warn).toHaveBeenCalledTimes(losses);
  }
});

test("only the first election is put down to the start, and events keep their order within a millisecond", () => {
  const timeline = new Timeline(new VirtualClock());
  for (const state of ["looking", "following", "looking"] as const)
    timeline.observe({ kind: "roleChanged", state, leader: 0, reason: "", zxid: zx(0), epoch: 1 });
  expect(timeline.events().map(({ text }) => text)).toEqual([
    "Looking for a leader: this server has just started",
    "Server 0 is the leader; this server is following",
    "Looking for a leader",
  ]);
});
