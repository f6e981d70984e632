import { expect, test } from "vitest";
import { parseThreshold, thresholdMs, unmatchedThresholds } from "../../../src/applications/thresholds.ts";
import type { Application } from "../../../src/applications/types.ts";

test.each([
  ["90", { path: "/", ms: 90_000 }],
  [" /a=b c = 2h ", { path: "/a=b c", ms: 7_200_000 }],
])("%j is a threshold", (text, threshold) => {
  expect(parseThreshold(text)).toEqual(threshold);
});

test.each(["", "0", "-1m", "soon", "/a", "/a=", "=1m", "a=1m", "/a/=1m", "9".repeat(30)])(
  "%j is rejected",
  (text) => {
    expect(() => parseThreshold(text)).toThrow("such as 15m");
  },
);

test.each([
  ["/a/b/c", 3000],
  ["/a", 2000],
  ["/ab", 1000],
])("%s gets the threshold of its nearest ancestor", (path, ms) => {
  expect(thresholdMs({ taken: ["/a/b=3", "/a=9", "/a=2", "1"].map(parseThreshold) }, "taken", path)).toBe(ms);
});

test.each([
  ["waiting", 60_000],
  ["taken", 900_000],
  ["lastRun", Number.POSITIVE_INFINITY],
] as const)("the default of %s is %d ms", (name, ms) => {
  expect(thresholdMs({}, name, "/a")).toBe(ms);
});

test.each([
  ["lastRun", "/jobs", false],
  ["lastRun", "/jobs/report", false],
  ["lastRun", "/jobs/rep", true],
  ["lastRun", "/jobs/new", true],
  ["lastRun", "/mails", true],
  ["taken", "/mails", false],
  ["waiting", "/jobs", true],
] as const)("a threshold of %s for %s is unmatched: %s", (name, path, isUnmatched) => {
  const applications = [
    { kind: "job", path: "/jobs/report", lastRun: {} },
    { kind: "job", path: "/jobs/new", lastRun: null },
    { kind: "queue", path: "/mails" },
  ] as Application[];
  const thresholds = { [name]: ["1h", `${path}=1h`].map(parseThreshold) };
  expect(unmatchedThresholds(thresholds, applications)).toEqual(
    isUnmatched ? [expect.stringContaining(` ${path} `)] : [],
  );
  expect(unmatchedThresholds(thresholds, [], "/elsewhere")).toEqual([]);
});
