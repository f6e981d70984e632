import { describe, expect, it } from "vitest";
import { throughput, windowsWithoutService } from "../../../reliability/faults/service.ts";
import { isFlat } from "../../../reliability/soak/growth.ts";

describe("service over time", () => {
  it("finds the gaps at the start, in the middle and at the end", () => {
    expect(windowsWithoutService([600, 1100, 3000, 9000], 4000, 500)).toEqual([
      { fromMs: 0, toMs: 600 },
      { fromMs: 1100, toMs: 3000 },
      { fromMs: 3000, toMs: 4000 },
    ]);
  });

  it("gives writes per second, and leaves out an incomplete last interval", () => {
    expect(throughput([0, 250, 1000, 1600], 1700, 250).map(([, rate]) => rate)).toEqual([4, 0, 2]);
  });
});

describe("a flat memory line", () => {
  const line = (value: (minute: number) => number) =>
    Array.from({ length: 60 }, (_, minute) => value(minute));

  it("may have a warm-up and peaks", () => {
    expect(
      isFlat(
        line((minute) => (minute % 7 === 3 ? 200 : Math.min(80, 50 + 3 * minute))),
        0.05,
      ),
    ).toBe(true);
  });

  it("does not gain 12 MiB an hour", () => {
    expect(
      isFlat(
        line((minute) => 80 + minute / 5),
        0.05,
      ),
    ).toBe(false);
  });

  it("needs samples", () => {
    expect(isFlat([], 0.05)).toBe(false);
  });
});
