import { loadJson, saveText } from "../reports/files.ts";
import { type CheckVerdict, count, MIB, writeReport } from "../reports/report.ts";
import { timeChart } from "../reports/time-chart.ts";
import { TREE_BYTES_MAX } from "./bulk-churn.ts";
import { earlyAndLate, isFlat } from "./growth.ts";
import type { Soak } from "./soak-run.ts";

const SERVERS = ["server 1", "server 2", "server 3"];
/** In a shorter run the heap and the compiled code have not reached their steady size. */
const EVALUATED_FROM_MINUTES = 30;

/** Writes the report and the chart of a stored soak. Returns the exit code. */
export function reportSoak(folder: string): number {
  const { samples, findings, visits } = loadJson<Soak>(folder, "run");
  const { atMs = 1, requests = 0 } = samples.at(-1) ?? {};
  const minutes = Math.round(atMs / 60_000);
  const subtitle = `${count(requests)} requests of ${count(visits)} sessions in ${count(atMs / 1000)} s`;
  const memory = (i: number) =>
    samples.map(({ atMs, servers }) => [atMs, servers[i]!.rssBytes / MIB] as const);
  const curves = Object.fromEntries(SERVERS.map((name, i) => [name, memory(i)]));
  saveText(
    folder,
    "soak.svg",
    timeChart({ title: "Resident memory in MiB", subtitle, durationMs: atMs, curves }),
  );
  const paragraphs = [`${subtitle}.`, "![Resident memory over time](soak.svg)"];
  const verdicts: CheckVerdict[] = [
    { check: "requests", scope: "every request gets the expected answer", findings: findings.requests },
    { check: "leftovers", scope: "no znode, watch or session remains", findings: findings.leftovers },
    {
      check: "equalTrees",
      scope: "all servers have the same tree and digests",
      findings: findings.equalTrees,
    },
  ];
  // Runs of earlier releases have no figure for the tree.
  const treeBytes = samples.flatMap(({ servers }) => servers.flatMap(({ treeBytes }) => treeBytes ?? []));
  if (treeBytes.length > 0) verdicts.push(compacted(Math.max(...treeBytes)));
  if (minutes < EVALUATED_FROM_MINUTES)
    paragraphs.push(`Growth is not judged in less than ${EVALUATED_FROM_MINUTES} minutes.`);
  else
    verdicts.push(
      ...SERVERS.map((name, i) =>
        flat(
          `${name}: MiB of memory`,
          memory(i).map(([, mib]) => mib),
          0.05,
        ),
      ),
      ...SERVERS.map((name, i) =>
        flat(
          `${name}: open files`,
          samples.map(({ servers }) => servers[i]!.files),
          0.1,
        ),
      ),
    );
  return writeReport(folder, "Soak", paragraphs, verdicts);
}

function compacted(peakBytes: number): CheckVerdict {
  const findings = peakBytes <= TREE_BYTES_MAX / 2 ? [] : ["the memory of deleted znodes was not given back"];
  return {
    check: "compaction",
    scope: `the tree took at most ${(peakBytes / MIB).toFixed(1)} MiB`,
    findings,
  };
}

function flat(check: string, values: readonly number[], share: number): CheckVerdict {
  const [early, late] = earlyAndLate(values).map((value) => Number(value.toFixed(1)));
  const findings = isFlat(values, share) ? [] : [`grew by more than ${share * 100} %`];
  return { check, scope: `${early} in the second quarter, ${late} in the last`, findings };
}
