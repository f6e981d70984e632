import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { metricsAt, RATES } from "../../../../bench/fleet/rates.ts";
import { parseOptions } from "../../../../bench/parse-options.ts";
import { REPOSITORY } from "../../../../bench/paths.ts";
import { type Figures, metricReports } from "../../../../bench/report.ts";
import { confirmedLosses, resultsToCheck } from "../../../../bench/stored/check.ts";
import { pageFiles } from "../../../../bench/stored/page.ts";
import { readStored, type StoredResult, store } from "../../../../bench/stored/stored-results.ts";
import { SUITE_NAMES, SUITES } from "../../../../bench/suites/index.ts";
import { CPU_COST, cost, P99, RATE } from "../../../../bench/workloads.ts";

const PAGE = "docs/reference/performance.md";
const INTERNALS_PAGE = "docs/internals/measurements.md";

/** A result in which Apache has 100 for the rate, the p99 and the CPU time. */
function multi(ours: number[], others: Figures = {}): StoredResult {
  const metrics = metricReports([RATE, P99, CPU_COST], {
    apache: [[100, 100, 100]],
    menagerie: [ours],
    ...others,
  });
  return { suite: "standalone", name: "multi", title: "a multi", sizes: { rounds: 1 }, machine: {}, metrics };
}

function checkoutWith(...results: StoredResult[]): string {
  const directory = mkdtempSync(join(tmpdir(), "bench-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "bench/stored"), { recursive: true });
  for (const page of [PAGE, INTERNALS_PAGE, "README.md"])
    cpSync(join(REPOSITORY, page), join(directory, page));
  for (const result of results) store(directory, result);
  return directory;
}

describe("bench --check", () => {
  const lossesAfter = (...runs: number[][]) =>
    confirmedLosses(multi([200, 50, 50]), async () => multi(runs.shift()!));

  it("accepts a regression of 15 %, and any regression of a secondary figure without a target", async () => {
    expect(await lossesAfter([170, 500, 58])).toEqual([]);
  });

  it("reports a larger regression of a rate or a cost, if a second measurement confirms it", async () => {
    expect(await lossesAfter([169, 50, 60], [160, 50, 100])).toEqual([
      "standalone multi, rate /s: was 2.00 times better, is now 1.69 and 1.60",
      "standalone multi, CPU µs/op: was 2.00 times better, is now 1.67 and 1.00",
    ]);
    expect(await lossesAfter([100, 50, 50], [200, 50, 50])).toEqual([]);
  });

  it("does not pass a figure that could not be measured", async () => {
    expect(await lossesAfter([Number.NaN, 50, 50], [Number.NaN, 50, 50])).toHaveLength(1);
  });

  it("reports a stall that has grown beyond its target", async () => {
    const stalled = (ms: number) => ({
      ...multi([]),
      metrics: metricReports([cost("longest stall", "ms")], { menagerie: [[ms]] }),
    });
    expect(await confirmedLosses(stalled(5), async () => stalled(19))).toEqual([]);
    expect(await confirmedLosses(stalled(5), async () => stalled(300))).toEqual([
      "standalone multi, longest stall ms: was 5.00, is now 300.00 and 300.00",
    ]);
  });

  it("covers all suites unless one is named, and rejects an empty selection", () => {
    const all: StoredResult[] = [multi([1, 1, 1]), { ...multi([1, 1, 1]), suite: "ensemble" }];
    expect(resultsToCheck(all, parseOptions(["--check"]))).toEqual(all);
    expect(resultsToCheck(all, parseOptions(["ensemble", "multi"]))).toEqual([all[1]]);
    expect(() => resultsToCheck(all, parseOptions(["get"]))).toThrow("run with --store first");
  });
});

describe("bench --store", () => {
  it("replaces one workload's result and keeps the others", () => {
    const checkout = checkoutWith(
      multi([100, 1, 1]),
      { ...multi([200, 1, 1]), name: "get-50x1" },
      multi([300, 1, 1]),
    );
    expect(readStored(checkout).map(({ name, metrics }) => `${name} ${metrics[0]!.ratio}`)).toEqual([
      "get-50x1 2",
      "multi 3",
    ]);
  });

  it("shows both products in one row, and the command", () => {
    const files = pageFiles(checkoutWith({ ...multi([200, 50, 70]), suite: "headline", name: "sync-3" }));
    expect(files.get(PAGE)).toContain("| A multi | 200 vs 100 | 2.00 | 50.0 vs 100 | 70.0 vs 100 |");
    expect(files.get(PAGE)).toContain("`npm run bench -- headline sync-3 --rounds 1`");
  });

  it("stores a run of all three servers without its baseline", () => {
    const { subjects } = parseOptions(["--subject", "all", "--baseline", "old", "--store"]);
    expect(subjects).toEqual(["apache", "baseline", "menagerie"]);
    const [rate] = readStored(checkoutWith(multi([200, 1, 1], { baseline: [[400, 1, 1]] })))[0]!.metrics;
    expect(rate).toMatchObject({ apache: [100], menagerie: [200], ratio: 2 });
    expect(rate).not.toHaveProperty("baseline");
  });

  it("shows a count without a ratio", () => {
    const counts = ["disconnects", "missed events"].map((name) => ({
      ...cost(name, "in all"),
      isCount: true,
    }));
    const metrics = metricReports(counts, { apache: [[40, 0]], menagerie: [[0, 1]] });
    const result: StoredResult = { ...multi([]), suite: "ensemble", name: "leader-kill", metrics };
    expect(metrics.map(({ ratio }) => ratio)).toEqual([undefined, undefined]);
    expect(pageFiles(checkoutWith(result)).get(PAGE)).toContain("| A multi | 0 vs 40 | 1 vs 0 |");
  });

  it("copies the main figures to the README", () => {
    const readme = pageFiles(
      checkoutWith({ ...multi([250, 1, 1]), suite: "headline", name: "production" }),
    ).get("README.md");
    expect(readme).toContain("| 100 | 250 | 2.50 |");
  });

  it("publishes the ratio of the figures beside it, although the median round has another", () => {
    const rounds = { apache: [[100], [50], [200]], menagerie: [[90], [60], [220]] };
    expect(pageFiles(checkoutWith(multi([], rounds))).get(INTERNALS_PAGE)).toContain(
      "| 90.0 | 100 | 0.90 (0.90 … 1.20) |",
    );
  });

  it("plots the latency of both products against the rate, on a logarithmic axis", () => {
    const metrics = RATES.flatMap((rate) => Object.values(metricsAt(rate)));
    const rounds = (...values: number[]) => values.map((ms) => metrics.map(() => ms));
    const serving = (figures: Figures) =>
      pageFiles(
        checkoutWith({
          ...multi([]),
          suite: "fleet",
          name: "serving",
          metrics: metricReports(metrics, figures),
        }),
      );
    const files = serving({ menagerie: rounds(1, 10, 100), apache: rounds(100, 100, 100) });
    const plot = files.get("docs/images/fleet-latency.svg")!;
    const heights = (colour: string) =>
      [...plot.matchAll(new RegExp(`cy="(\\d+)" r="3" fill="${colour}"`, "g"))].map(([, y]) => Number(y));
    expect([heights("#0072b2"), heights("#d55e00")]).toEqual([Array(6).fill(154), Array(6).fill(56)]);
    expect(plot).toContain(" 252V56");
    expect(files.get(PAGE)).toContain("](../images/fleet-latency.svg)");
    expect(serving({ menagerie: rounds(1) }).get(PAGE)).not.toContain("fleet-latency.svg");
  });

  it("keeps the noise of a measurement with its stored result", () => {
    const checkout = checkoutWith({ ...multi([1, 1, 1]), otherCpuShare: 0.42 });
    expect(readStored(checkout).find(({ name }) => name === "multi")?.otherCpuShare).toBe(0.42);
  });

  it("has a section of a page for every workload", () => {
    const all = SUITE_NAMES.flatMap((suite) =>
      SUITES[suite].map(({ name }) => ({ ...multi([1, 1, 1]), suite, name, title: `<${suite} ${name}>` })),
    );
    const files = pageFiles(checkoutWith(...all));
    for (const { title } of all) expect(files.get(PAGE)! + files.get(INTERNALS_PAGE)!).toContain(title);
  });

  it("has only results of this version; a release measures them again", () => {
    const { version } = JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8"));
    expect(new Set(readStored(REPOSITORY).map(({ machine }) => machine.menagerie))).toEqual(
      new Set([version]),
    );
  });

  it("agrees with docs/reference/performance.md; if not, run `npm run bench -- --render`", () => {
    for (const [path, text] of pageFiles(REPOSITORY))
      expect(readFileSync(join(REPOSITORY, path), "utf8")).toBe(text);
  });
});
