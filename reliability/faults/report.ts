import { median } from "../../test/support/figures/statistics.ts";
import { linearizability } from "../linearizability/checker.ts";
import { loadJson, saveText } from "../reports/files.ts";
import { count, table, writeReport } from "../reports/report.ts";
import { type TimeInterval, timeChart } from "../reports/time-chart.ts";
import { FAULTS, KINDS } from "./faults.ts";
import type { Recording } from "./recording.ts";
import { overlap, throughput, windowsWithoutService } from "./service.ts";

const CHECKS = {
  recovery: "a majority takes writes during each fault, and all servers serve after it",
  effects: "isolated servers stop serving, a full disk is reported, delays and clock jumps arrive",
  crashes: "no server ends unless it is killed or its disk is full",
  herd: "each client of the herd keeps its session, its ephemeral znode and its writes",
  equalTrees: "all servers have the same znodes, data and Stat fields",
  digests: "the servers' digests agree",
  ephemerals: "the ephemeral znodes are exactly those of the living sessions",
  createdZnodes: "no acknowledged create or delete is lost",
  refusedWrites: "a refused write leaves no trace",
  invented: "every znode comes from a request",
  multis: "a multi happens entirely or not at all",
  sequenceNumbers: "sequence numbers are unique",
  chains: "no version has two writers, and no update is lost",
  sessionOrder: "zxids follow the order of each session",
  oneOrder: "zxids follow real time",
  reads: "a session reads what was written, and never goes back",
};

const lengthOf = ({ fromMs, toMs }: TimeInterval): number => toMs - fromMs;
const seconds = (ms: number): string => (ms === 0 ? "–" : `${(ms / 1000).toFixed(1)} s`);
const total = (spans: readonly TimeInterval[]): number =>
  spans.reduce((sum, span) => sum + lengthOf(span), 0);

/** Checks the stored history of the objects and writes the report and the chart. Returns the exit code. */
export function reportFaults(folder: string): number {
  const run = loadJson<Recording>(folder, "run");
  const gapMs = run.options.beatMs + 500;
  const windows = windowsWithoutService(run.acknowledgedAtMs, run.durationMs, gapMs);
  saveText(folder, "faults.svg", chart(run, windows));
  saveText(folder, "windows.md", `${windowTable(run, windows)}\n`);
  const faultFree = windows.filter((window) => !run.faults.some((fault) => overlap(fault, window)));
  const paragraphs = [
    `${summary(run)}. Writes of the mixed workload: ${Object.entries(run.writes)
      .map(([outcome, n]) => `${count(n)} ${outcome}`)
      .join(", ")}.`,
    "![Acknowledged writes over time](faults.svg)",
    `A window without service is more than ${gapMs} ms in which no server acknowledged a write of the probes. ` +
      `There were [${windows.length} windows](windows.md), ${count(total(windows) / 1000)} s in all. ` +
      `Windows outside of any fault: ${faultFree.length}. Stalls of the probes' own thread: ${run.stalls.length}.`,
    faultTable(run, windows),
  ];
  return writeReport(folder, "Real processes under real faults", paragraphs, [
    ...Object.entries(CHECKS).map(([check, scope]) => ({
      check,
      scope,
      findings: run.findings[check] ?? ["the check did not run"],
    })),
    ...linearizability("linearizable", loadJson(folder, "objects"), folder),
  ]);
}

function summary({ durationMs, faults, options, network }: Recording): string {
  const length = `${faults.length} faults in ${(durationMs / 60_000).toFixed(1)} minutes`;
  return `3 servers, ${length}, a herd of ${count(options.clients)} clients, partitions by ${network}`;
}

function chart(run: Recording, windows: readonly TimeInterval[]): string {
  const lanes = KINDS.map((kind) => [kind, run.faults.filter((fault) => fault.kind === kind)]);
  return timeChart({
    title: "Throughput of a paced load under faults",
    subtitle: summary(run),
    durationMs: run.durationMs,
    curves: {
      "acknowledged writes a second (probes and herd)": throughput(
        [...run.acknowledgedAtMs, ...run.herdAcknowledgedAtMs],
        run.durationMs,
        run.options.beatMs,
      ),
    },
    lanes: { "no service": windows, ...Object.fromEntries(lanes) },
  });
}

function faultTable({ faults }: Recording, windows: readonly TimeInterval[]): string {
  const rows = FAULTS.map(({ name }) => {
    const outages = faults
      .filter((fault) => fault.name === name)
      .map((fault) => total(windows.filter((window) => overlap(fault, window))));
    if (outages.length === 0) return [name, "not run", "", ""];
    return [name, outages.length, seconds(median(outages)), seconds(Math.max(...outages))];
  });
  return table(["fault", "times", "without service, median", "worst"], rows);
}

function windowTable({ faults, stalls }: Recording, windows: readonly TimeInterval[]): string {
  const rows = windows.map((window) => [
    `${count(window.fromMs / 1000)} s`,
    seconds(lengthOf(window)),
    faults.find((fault) => overlap(fault, window))?.name ?? "no fault",
    seconds(total(stalls.filter((stall) => overlap(stall, window)))),
  ]);
  return table(["start", "without service", "during", "the probes' thread stalled"], rows);
}
