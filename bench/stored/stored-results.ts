import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Sizes, SuiteName } from "../options.ts";
import type { BenchReport, WorkloadReport } from "../report.ts";
import { SUITE_NAMES, SUITES } from "../suites/index.ts";

/** One line of JSON per workload, so that a partial run changes only its own lines. */
const FILE = "bench/stored/results.jsonl";

/** The last stored measurement of one workload. */
export interface StoredResult extends WorkloadReport {
  readonly suite: SuiteName;
  /** The sizes that its command line set. */
  readonly sizes: Partial<Sizes>;
  readonly machine: BenchReport["machine"];
}

/** Whether Apache or a peer was measured too. The memory of the proxy has no counterpart. */
export const isCompared = ({ metrics }: StoredResult): boolean =>
  metrics.some(({ apache, peer }) => (apache ?? peer) !== undefined);

/** Keeps the first result for each workload that still exists, in the order of the tables. */
function inOrder(results: readonly StoredResult[]): StoredResult[] {
  return SUITE_NAMES.flatMap((suite) =>
    SUITES[suite].flatMap(
      ({ name }) => results.find((each) => each.suite === suite && each.name === name) ?? [],
    ),
  );
}

/** Returns all stored results of a checkout. */
export function readStored(repository: string): StoredResult[] {
  const file = join(repository, FILE);
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  return inOrder(lines.filter((line) => line.trim() !== "").map((line) => JSON.parse(line)));
}

/** Rounds the figures, and omits those of a baseline, which says nothing about the current product. */
function storedValue(key: string, value: unknown): unknown {
  if (key === "baseline") return undefined;
  return typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(6)) : value;
}

/** Replaces the stored result of one workload, and keeps all others. */
export function store(repository: string, result: StoredResult): void {
  const lines = inOrder([result, ...readStored(repository)]).map(
    (each) => `${JSON.stringify(each, storedValue)}\n`,
  );
  writeFileSync(join(repository, FILE), lines.join(""));
}
