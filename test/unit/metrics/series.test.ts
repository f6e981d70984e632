import { expect, test } from "vitest";
import { ResettableCounters } from "../../../src/metrics/counter.ts";
import { OVERSIZE_SERIES_MAX, OversizeMetrics } from "../../../src/metrics/prometheus/oversize-metrics.ts";

test("each reset starts every counter from zero, including those that are new since the last", () => {
  const values = new Map([["a", 5]]);
  const counters = new ResettableCounters(() => values);
  counters.reset();
  values.set("a", 7).set("b", 3);
  expect(Object.fromEntries(counters.series())).toEqual({ a: 2, b: 3 });
  counters.reset();
  values.set("a", 8);
  expect(Object.fromEntries(counters.series())).toEqual({ a: 1, b: 0 });
});

test("oversize requests count by client and path, and the pair that was quiet longest is dropped", () => {
  const metrics = new OversizeMetrics();
  for (let n = 0; n < OVERSIZE_SERIES_MAX; n++) metrics.count("a", `/${n}`, 900);
  metrics.count("a", "/0", 700);
  metrics.count("b", "/0", 800);
  const [total, counts, sizes] = metrics.exported().map(({ samples }) => samples);
  const at = (path: string) =>
    [...counts!, ...sizes!].filter(({ labels }) => labels!.path === path).map(({ value }) => value);
  expect(total).toEqual([{ value: OVERSIZE_SERIES_MAX + 2 }]);
  expect(["/0", "/1", "/2"].map(at)).toEqual([[2, 1, 700, 800], [], [1, 900]]);
});
