import { expect, it } from "vitest";
import { Summary } from "../../../src/base/summary.ts";

it("recent quantiles cover the current and the previous period", () => {
  const summary = new Summary();
  summary.add(200);
  summary.rotate();
  summary.add(2);
  expect(summary.recentQuantiles([0.99])).toEqual([200]);
  summary.rotate();
  expect(summary.recentQuantiles([0.99])).toEqual([2]);
  summary.rotate();
  expect(summary.recentQuantiles([0.99])).toEqual([Number.NaN]);
  expect(summary.quantiles([0.99])).toEqual([200]);
  summary.reset();
  summary.add(7);
  expect(summary.recentQuantiles([0.5])).toEqual([7]);
});

it("a bucket's count includes its limit", () => {
  const summary = new Summary();
  for (const value of [0, 5, 6, 1000, 1100]) summary.add(value);
  expect([4, 5, 1000, 1e9].map((limit) => summary.histogram.countUpTo(limit))).toEqual([1, 2, 4, 5]);
});

it.each([
  ["count", 5],
  ["sum", 29],
  ["min", 1],
  ["max", 9],
  ["mean", 5.8],
] as const)("%s includes the repeats of the latest value", (figure, expected) => {
  const summary = new Summary();
  summary.add(100);
  summary.reset();
  for (const value of [1, 1, 9.5, 9.5, 9.5]) summary.add(value);
  expect(summary[figure]).toBe(expected);
});

it("a period from before a reset does not distort later quantiles, which stay within the values", () => {
  const summary = new Summary();
  summary.add(5);
  summary.rotate();
  summary.reset();
  summary.add(100_000);
  summary.rotate();
  expect(summary.recentQuantiles([0, 1])).toEqual([100_000, 100_000]);
});
