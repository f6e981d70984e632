import { expect, it } from "vitest";
import { seconds } from "../../../reliability/reports/command.ts";
import { parseWholeUnits } from "../../../src/base/duration.ts";
import { scaleTimeout } from "../../../src/base/scale-timeout.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { keepLimits } from "../../../src/config/schema/history-options.ts";
import { parsePointInTime } from "../../../src/history/point-in-time.ts";
import { type Duration, durationMs } from "../../../src/testing/duration.ts";

const configWith = (entries: Record<string, string>) =>
  configFromEntries({ dataDir: "/data", clientPort: "2181", ...entries });

it.each([
  ["250ms", 250],
  ["90S", 90_000],
  ["1m", 60_000],
  ["30min", 1_800_000],
  ["1.5h", 5_400_000],
  ["2 days", 172_800_000],
  ["1w", 604_800_000],
])("%s means the same in every option and function", (text, ms) => {
  const { backup, requests, storage } = configWith({
    "backup.interval": text,
    "backup.fullInterval": text,
    "snapshot.restTime": text,
    slowRequestThresholdMs: text,
  });
  expect([backup.intervalMs, backup.fullIntervalMs, storage.snapshotMinIntervalMs]).toEqual([ms, ms, ms]);
  expect([requests.slowRequestThresholdMs, seconds(text) * 1000]).toEqual([ms, ms]);
  expect(keepLimits.parse(text.replace(/m$/, "min"), "property")).toMatchObject({
    ok: true,
    value: { ageMs: ms },
  });
  expect(parsePointInTime(`${text} ago`, 1e12)).toEqual({ timeMs: 1e12 - ms });
  expect(durationMs(text as Duration, "test")).toBe(ms);
});

it("a number without a unit keeps the unit of its option", () => {
  const { backup, requests, storage } = configWith({
    "backup.interval": "2",
    "snapshot.restTime": "2",
    slowRequestThresholdMs: "2",
  });
  expect([backup.intervalMs, storage.snapshotMinIntervalMs]).toEqual([7_200_000, 2]);
  expect([requests.slowRequestThresholdMs, seconds("2")]).toEqual([2, 2]);
});

it("the error for a malformed duration does not demand digits", () => {
  const load = () => configWith({ slowRequestThresholdMs: "soon" });
  expect(load).toThrow("with a unit");
  expect(load).not.toThrow("digits");
});

it("a unit that may mean months is rejected", () => {
  expect(["6m,1GiB", "6M", "6min,1MB"].map((text) => keepLimits.parse(text, "property").ok)).toEqual([
    false,
    false,
    true,
  ]);
  expect(() => seconds("6M")).toThrow("a duration");
  expect(() => parsePointInTime("6M ago", 1e12)).toThrow("neither a zxid nor a time");
  expect(parsePointInTime("6MIN AGO", 1e12)).toEqual({ timeMs: 1e12 - 360_000 });
});

it("Apache's purge interval keeps Apache's grammar", () => {
  expect(() => configWith({ "autopurge.purgeInterval": "1w" })).toThrow("Illegal time interval suffix");
});

it("a flag in seconds accepts any duration of whole seconds", () => {
  expect(["90", "1.5m", "500ms", "soon"].map((text) => parseWholeUnits(text, 1000))).toEqual([
    90,
    90,
    undefined,
    undefined,
  ]);
});

it("a rounding error does not make whole seconds a fraction", () => {
  expect(parseWholeUnits("1.1h", 1000)).toBe(3960);
});

it("a timeout grows in proportion to a longer tick, and never shrinks", () => {
  expect([undefined, 100, 2001, 3000].map((tickMs) => scaleTimeout(100, tickMs))).toEqual([
    100, 100, 101, 150,
  ]);
});
