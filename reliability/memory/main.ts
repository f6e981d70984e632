// Shows that no feature takes a server over its memory. See docs/internals/reliability/checks.md.
import { Option } from "commander";
import { proofCommand, seconds, wholeNumber } from "../reports/command.ts";
import { type CheckVerdict, MIB, writeReport } from "../reports/report.ts";
import { allFeatures } from "./all-features.ts";
import { backupCost } from "./backup-cost.ts";

const { only, quick, out, ...provided } = proofCommand("memory")
  .addOption(new Option("--only <check>", "run only this check").choices(["features", "backup"]))
  .option("--duration <time>", "how long all features run at once (default: 10m)", seconds)
  .option("--memory <MiB>", "the limit of each server's cgroup (default: 1024)", wholeNumber(256))
  .option("--tree <MiB>", "the size of the tree whose backups are measured (default: 500)", wholeNumber(1))
  .option("--value <bytes>", "the size of that tree's values", wholeNumber(0), 1000)
  .parse()
  .opts();
const { duration = quick ? 30 : 600, memory = quick ? 384 : 1024, tree = quick ? 20 : 500, value } = provided;

// The checks remove their cgroups and files when they end, so a signal must not end the process at once.
const stopped = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stopped.abort());

const verdicts: CheckVerdict[] = [];
const { signal } = stopped;
if (only !== "features") verdicts.push(...(await backupCost(tree * MIB, value, signal)));
if (only !== "backup") verdicts.push(...(await allFeatures(memory * MIB, duration * 1000, out, signal)));
process.exit(writeReport(out, "Memory", [], verdicts));
