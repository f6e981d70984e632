// Looks for leaks in three server processes under a steady load. docs/internals/reliability/checks.md is the manual.
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { reportSoak } from "./report.ts";
import { runSoak } from "./soak-run.ts";

const { quick, minutes, intervalMs, out, reportOnly } = proofCommand("soak")
  .option("--minutes <n>", "how long the load lasts", wholeNumber(1), 60)
  .option("--beat-ms, --interval-ms <n>", "time between two visiting clients", wholeNumber(1), 500)
  .option("--report-only", "report on the run that is stored in the folder of --out")
  .parse()
  .opts();

if (!reportOnly) await runSoak(quick ? 8_000 : minutes * 60_000, intervalMs, out);
process.exit(reportSoak(out));
