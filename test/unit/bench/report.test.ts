import { describe, expect, it } from "vitest";
import { LatencyHistogram } from "../../../bench/load/latency-histogram.ts";
import type { Metric } from "../../../bench/metric.ts";
import { parseOptions } from "../../../bench/parse-options.ts";
import { type BenchReport, metricReports, renderTable } from "../../../bench/report.ts";
import { SUITES } from "../../../bench/suites/index.ts";
import { steadyLoads } from "../../../bench/suites/loads.ts";
import { P99, P999 } from "../../../bench/workloads.ts";

const METRICS: readonly Metric[] = [
  { name: "rate", unit: "/s", better: "higher" },
  { name: "p99", unit: "ms", better: "lower" },
];

function reportOf(apache: number[][] | undefined, menagerie: number[][], shares = {}): BenchReport {
  const metrics = metricReports(METRICS, { ...(apache && { apache }), menagerie });
  const workload = { name: "w", title: "a workload", metrics, ...shares };
  return { at: "2026-01-01T00:00:00.000Z", machine: { processors: 2 }, options: {}, workloads: [workload] };
}

describe("bench report", () => {
  it("gives the median of the ratios of each round, not the ratio of medians", () => {
    const rounds = {
      apache: [
        [100, 4],
        [50, 8],
        [100, 4],
      ],
      menagerie: [
        [100, 2],
        [150, 2],
        [110, 4],
      ],
    };
    const [rate, p99] = metricReports(METRICS, rounds);
    expect(rate).toMatchObject({ ratios: [1, 3, 1.1], ratio: 1.1, apache: [100, 50, 100] });
    expect(p99).toMatchObject({ ratios: [2, 4, 1], ratio: 2 });
  });

  it("reports a tie if each side wins one of two rounds by the same factor", () => {
    expect(metricReports([P99], { apache: [[10], [1]], menagerie: [[1], [10]] })[0]!.ratio).toBeCloseTo(1);
  });

  it("takes percentiles and their ratio from the requests of all rounds", () => {
    const rounds = [0, 0, 20].map((slowCount) => {
      const histogram = new LatencyHistogram();
      for (let i = 0; i < 1000; i++) histogram.record(i < slowCount ? 8000 : 999);
      return { count: 1000, seconds: 5, latency: histogram.samples, serverCpu: 0, loadBusy: 0 };
    });
    expect([P99.of(rounds[2]!), P99.ofAll(rounds), P999.ofAll(rounds)]).toEqual([8, 1, 8]);
    const figures = { apache: [[4], [4], [4]], menagerie: [[1], [1], [8]] };
    const metrics = metricReports([P999], figures, { apache: [4], menagerie: [8] });
    const table = renderTable({
      ...reportOf(undefined, []),
      workloads: [{ name: "w", title: "w", metrics }],
    });
    expect(table).toContain("8.00 (1.00 … 8.00)  0.50 (0.50 … 4.00)");
  });

  it("prints medians with their minimum and maximum", () => {
    const table = renderTable(
      reportOf(
        [
          [1000, 4],
          [2000, 8],
          [3000, 4],
        ],
        [
          [4000, 2],
          [4000, 2],
          [4500, 2],
        ],
      ),
    );
    expect(table).toBe(
      [
        "processors: 2",
        "",
        "                Apache ZooKeeper              Menagerie        times better",
        "",
        "a workload",
        "  rate /s  2,000 (1,000 … 3,000)  4,000 (4,000 … 4,500)  2.00 (1.50 … 4.00)",
        "  p99 ms      4.00 (4.00 … 8.00)     2.00 (2.00 … 2.00)  2.00 (2.00 … 4.00)",
        "",
      ].join("\n"),
    );
  });

  it("compares with a baseline, alone or beside Apache", () => {
    const tableOf = (figures: object, machine: Record<string, string>) => {
      const metrics = metricReports(METRICS, { baseline: [[50, 1]], menagerie: [[200, 1]], ...figures });
      return renderTable({ at: "", machine, options: {}, workloads: [{ name: "w", title: "w", metrics }] });
    };
    expect(tableOf({}, { baseline: "old" })).toMatch(/rate \/s +50.0 +200 +4.00$/m);
    expect(tableOf({ apache: [[100, 1]] }, { baseline: "old", "apache zookeeper": "3.9" })).toMatch(
      /rate \/s +100 +200 +2.00\n +baseline +50.0 +4.00$/m,
    );
  });

  it("prints one side alone without ratios", () => {
    const table = renderTable(reportOf(undefined, [[123.4, 0.5]]));
    expect(table).toMatch(/ {2}rate \/s +- +123 +-$/m);
  });

  it("warns when a figure is unreliable", () => {
    expect(renderTable(reportOf(undefined, [[1, 1]], { loadCpuShare: 0.97, otherCpuShare: 0.3 }))).toContain(
      "[load generator at its limit; noisy: other programs used 30 % of the machine]",
    );
    expect(
      renderTable(reportOf(undefined, [[1, 1]], { loadCpuShare: 0.9, otherCpuShare: 0.01 })),
    ).not.toContain("[");
  });
});

describe("bench options", () => {
  it("runs everything on both servers by default", () => {
    const options = parseOptions([]);
    expect(options.workloads).toEqual(SUITES.standalone.map(({ name }) => name));
    expect(options).toMatchObject({
      subjects: ["apache", "menagerie"],
      rounds: 5,
      seconds: 5,
      znodes: 1_000_000,
    });
  });

  it("accepts names and groups, and keeps the order of the table", () => {
    expect(parseOptions(["start", "get", "set-8x32"]).workloads).toEqual([
      "get-50x1",
      "get-8x32",
      "set-8x32",
      "start",
    ]);
    expect(parseOptions(["latency", "--subject", "apache"])).toMatchObject({
      workloads: ["latency-get", "latency-set"],
      subjects: ["apache"],
    });
  });

  it("shortens a --quick run, except for explicit options", () => {
    expect(parseOptions(["--quick"])).toMatchObject({ seconds: 1, warmup: 1, rounds: 1, znodes: 100_000 });
    expect(parseOptions(["--quick", "--rounds", "3", "--seconds", "0.5"])).toMatchObject({
      rounds: 3,
      seconds: 0.5,
    });
  });
});

describe("workloads", () => {
  it("have unique names and a figure for every metric", () => {
    for (const suite of Object.values(SUITES))
      expect(new Set(suite.map(({ name }) => name)).size).toBe(suite.length);
    const latency = {
      buckets: [
        [999, 98],
        [1999, 1],
        [3999, 1],
      ],
      maxUs: 4000,
    } as const;
    const result = { count: 100, seconds: 2, latency, serverCpu: 0.5, loadBusy: 0.1 };
    for (const workload of steadyLoads(1)) {
      const figures = workload.metrics.map((metric) => metric.of(result));
      expect(figures.every((figure) => figure > 0)).toBe(true);
      if (workload.metrics[0]!.name === "rate") expect(figures).toEqual([50, 2, 5000]);
    }
  });
});
