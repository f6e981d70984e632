import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { Summary } from "../../../../src/base/summary.ts";
import { ServerStats } from "../../../../src/core/pipeline/accounting/server-stats.ts";
import { LoadSamples } from "../../../../src/server/admin/load-samples.ts";
import { Timeline } from "../../../../src/server/observability/timeline.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { override } from "../../../support/override.ts";
import { WRONG_CLOCKS } from "../../../support/wrong-clocks.ts";

test("probes and pauses count in their own interval, and a storm is noticed after a reset", async () => {
  const [clock, timer, stats, add] = [new VirtualClock(), new ManualTimer(), new ServerStats(), vi.fn()];
  let [probes, resets] = [0, 0];
  const load = new LoadSamples({
    slowSyncMs: 1000,
    clock,
    timer,
    stats,
    timeline: override(new Timeline(clock), { add }),
    syncs: new Summary(),
    probes: () => probes,
    resets: () => resets,
    gauges: () => ({ connections: 0, outstanding_requests: 0, znodes: 0, data_bytes: 0, watches: 0 }),
  });
  const interval = async (seconds: number) => {
    for (let count = 0; count < 3 * seconds; count++) stats.readLatency.add(1);
    probes += seconds;
    await clock.advance(seconds * 1000);
    await timer.fire();
  };
  stats.counters.connection_request_count = 99;
  for (const seconds of [90, 80, 70]) await interval(seconds);
  stats.readLatency.reset();
  resets++;
  stats.counters.connection_request_count = 100;
  await interval(60);
  expect(load.samples).toMatchObject(
    [89_500, 79_500, 69_500, 59_500].map((pause_max_ms) => ({ reads_per_s: 2, pause_max_ms })),
  );
  expect(add).toHaveBeenLastCalledWith("reconnect_storm", "warn", "100 clients connected within 60 s");
});

test.each(WRONG_CLOCKS)(
  "the samples ascend to the present after the clock was %s",
  async (_name, offsetFrom) => {
    const now = { elapsedMs: 0, wallMs: 0 };
    const [clock, timer] = [{ now: () => ({ ...now }) }, new ManualTimer()];
    const load = new LoadSamples({
      slowSyncMs: 1000,
      clock,
      timer,
      stats: new ServerStats(),
      timeline: new Timeline(clock),
      syncs: new Summary(),
      resets: () => 0,
      gauges: () => ({ connections: 0, outstanding_requests: 0, znodes: 0, data_bytes: 0, watches: 0 }),
    });
    const startMs = Date.parse("2030-01-01T00:00:00Z");
    for (const offsetMs of [0, offsetFrom(startMs), 0]) {
      now.elapsedMs += 5000;
      now.wallMs = startMs + now.elapsedMs + offsetMs;
      await timer.fire();
    }
    const times = load.samples.map(({ time }) => time);
    expect([times, times.at(-1)]).toEqual([times.toSorted((a, b) => a - b), now.wallMs]);
  },
);
