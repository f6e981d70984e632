// Runs an accelerated year, and looks for what grows with age. docs/internals/reliability/checks.md is the manual.
import { execFileSync } from "node:child_process";
import { isIsolated, runIsolated } from "../faults/namespaces.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { reportSoak } from "./report.ts";
import { runSoak } from "./soak-run.ts";

const YEAR = { months: 12, days: 30, idleWatches: 140_000, busyRounds: 6000 };
const QUICK = { months: 2, days: 3, idleWatches: 1000, busyRounds: 400, dayMs: 0 };

const { quick, minutes, out, reportOnly } = proofCommand("soak")
  .option("--minutes <n>", "the least time that the days take together", wholeNumber(1), 2)
  .option("--report-only", "report on the run that is stored in the folder of --out")
  .parse()
  .opts();

if (!reportOnly) {
  if (!isIsolated()) process.exit(runIsolated());
  execFileSync("ip", ["link", "set", "lo", "up"]);
  await runSoak(quick ? QUICK : { ...YEAR, dayMs: (minutes * 60_000) / (YEAR.months * YEAR.days) }, out);
}
process.exit(reportSoak(out));
