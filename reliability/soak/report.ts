import { loadJson } from "../reports/files.ts";
import { type CheckVerdict, count, MIB, table, writeReport } from "../reports/report.ts";
import { TREE_BYTES_MAX } from "./bulk-churn.ts";
import { earlyAndLate, isFlat } from "./growth.ts";
import { BACKUPS_KEPT, DISK_BYTES } from "./installation.ts";
import type { MaintenanceFindings } from "./maintenance/maintenance-run.ts";
import type { Soak } from "./soak-run.ts";
import type { Month } from "./year.ts";

/** With fewer, the early period is still a part of the warm-up. */
const EVALUATED_FROM_MONTHS = 8;

/** A figure of each process. It may grow by `share` of its early level, or by `noise`. */
interface Figure {
  readonly name: string;
  readonly share: number;
  readonly noise: number;
  of(month: Month, process: string): number;
}

const FIGURES: readonly Figure[] = [
  { name: "heap in MiB", share: 0.1, noise: 2, of: (month, name) => month.usages[name]!.heapBytes / MIB },
  {
    name: "buffers in MiB",
    share: 0.25,
    noise: 2,
    of: (month, name) => month.usages[name]!.bufferBytes / MIB,
  },
  { name: "descriptors", share: 0.1, noise: 4, of: (month, name) => month.usages[name]!.descriptors },
  { name: "µs for a request", share: 0.5, noise: 20, of: (month, name) => month.requestCosts[name]! },
  { name: "µs for a busy watch", share: 0.5, noise: 20, of: (month, name) => month.watchCosts[name]! },
];

/** Writes the report of a stored soak. Returns the exit code. */
export function reportSoak(folder: string, parts: readonly string[]): number {
  const events = parts
    .filter((part) => part !== "year")
    .flatMap((part) => Object.entries(loadJson<MaintenanceFindings>(folder, part)));
  const scope = "every feature works afterwards, within the manual's limits";
  const { paragraphs, verdicts } = parts.includes("year")
    ? yearReport(folder)
    : { paragraphs: [], verdicts: [] };
  const ofEvents = events.map(([check, findings]) => ({ check, scope, findings }));
  return writeReport(folder, "Soak", paragraphs, [...ofEvents, ...verdicts]);
}

function yearReport(folder: string): { paragraphs: string[]; verdicts: CheckVerdict[] } {
  const { months, findings } = loadJson<Soak>(folder, "run");
  const requests = months.reduce((sum, month) => sum + month.requests, 0);
  const paragraphs = [
    `${months.length} months with ${count(requests)} daily requests, in ${count((months.at(-1)?.atMs ?? 0) / 1000)} s.`,
  ];
  const verdicts: CheckVerdict[] = [
    {
      check: "requests",
      scope: "no server exits, and every request gets the expected reply",
      findings: findings.requests,
    },
    {
      check: "programs",
      scope: "the export, the cache and the service follow every month",
      findings: findings.programs,
    },
    { check: "leftovers", scope: "no visitor's znode remains", findings: findings.leftovers },
    { check: "digests", scope: "no server has seen another digest", findings: findings.digests },
    limited(
      "disk",
      months.map(({ peakDiskBytes }) => peakDiskBytes),
      DISK_BYTES * 0.98,
    ),
    limited(
      "compaction",
      months.map(({ treeBytes }) => treeBytes),
      TREE_BYTES_MAX / 2,
    ),
    {
      check: "rollovers",
      scope: "the zxid rolls over in every month",
      findings: months.flatMap(({ rollovers }, at) => (rollovers > 0 ? [] : `not in month ${at + 1}`)),
    },
  ];
  if (months.length < EVALUATED_FROM_MONTHS) paragraphs.push("The run is too short to judge growth.");
  else {
    paragraphs.push(
      "Each cell has the medians of months 2 to 4, and of the last three.",
      growthTable(months),
    );
    verdicts.push(...FIGURES.map((figure) => level(figure, months)), boundedBackups(months));
  }
  return { paragraphs, verdicts };
}

const processesOf = (months: readonly Month[]): string[] => Object.keys(months[0]!.usages);

function change(values: readonly number[]): string {
  return earlyAndLate(values)
    .map((value) => Number(value.toFixed(1)))
    .join(" to ");
}

function growthTable(months: readonly Month[]): string {
  const rows = processesOf(months).map((name) => [
    name,
    ...FIGURES.map((figure) => change(months.map((month) => figure.of(month, name)))),
  ]);
  return table(["process", ...FIGURES.map(({ name }) => name)], rows);
}

function level({ name, share, noise, of }: Figure, months: readonly Month[]): CheckVerdict {
  const findings = processesOf(months).flatMap((process) => {
    const values = months.map((month) => of(month, process));
    const [early, late] = earlyAndLate(values);
    return isFlat(values, share) || late - early <= noise ? [] : `${process} grew from ${change(values)}`;
  });
  return { check: name, scope: `grows by at most ${share * 100} %, or by ${noise}`, findings };
}

/** A new series is stored before the oldest is deleted, so there can be one more for a moment. */
function boundedBackups(months: readonly Month[]): CheckVerdict {
  const seriesMax = BACKUPS_KEPT + 1;
  const taken = new Set(months.flatMap(({ backupSeries }) => backupSeries)).size;
  const findings = months.flatMap(({ backupSeries: { length } }, at) =>
    length > seriesMax ? `${length} series in month ${at + 1}` : [],
  );
  if (taken <= seriesMax) findings.push("too few were taken to tell");
  return { check: "backups", scope: `at most ${seriesMax} of ${taken} series are kept`, findings };
}

function limited(check: string, bytes: readonly number[], bytesMax: number): CheckVerdict {
  const peak = Math.max(0, ...bytes);
  const trend =
    bytes.length < EVALUATED_FROM_MONTHS ? "" : `${change(bytes.map((each) => each / MIB))} MiB, `;
  return {
    check,
    scope: `${trend}at most ${count(peak / MIB)} of ${count(bytesMax / MIB)} MiB`,
    findings: peak <= bytesMax ? [] : ["the limit was exceeded"],
  };
}
