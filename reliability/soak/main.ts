// Runs routine maintenance and an accelerated year. docs/internals/reliability/checks.md is the manual.
import { execFileSync } from "node:child_process";
import { Option } from "commander";
import { isIsolated, runIsolated } from "../faults/namespaces.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { EVENTS } from "./maintenance/events.ts";
import { previousRelease, runMaintenance } from "./maintenance/maintenance-run.ts";
import { reportSoak } from "./report.ts";
import { runSoak } from "./soak-run.ts";

const YEAR = { months: 12, days: 30, idleWatches: 140_000, busyRounds: 6000 };
const QUICK = { months: 2, days: 3, idleWatches: 1000, busyRounds: 400, dayMs: 0 };
const QUICK_EVENTS = ["upgrade", "rolling-restart"];

const { quick, minutes, only, out, reportOnly } = proofCommand("soak")
  .option("--minutes <n>", "the least time that the days take together", wholeNumber(1), 2)
  .addOption(new Option("--only <part>", "run one of the two parts").choices(["maintenance", "year"]))
  .option("--report-only", "report on the run that is stored in the folder of --out")
  .parse()
  .opts();

const [hasMaintenance, hasYear] = [only !== "year", only !== "maintenance"];
if (!reportOnly) {
  // The namespaces have no network, so the release is built outside them.
  if (hasMaintenance) previousRelease();
  if (!isIsolated()) process.exit(runIsolated());
  execFileSync("ip", ["link", "set", "lo", "up"]);
  if (hasMaintenance) await runMaintenance(quick ? QUICK_EVENTS : Object.keys(EVENTS), out);
  if (hasYear)
    await runSoak(quick ? QUICK : { ...YEAR, dayMs: (minutes * 60_000) / (YEAR.months * YEAR.days) }, out);
}
process.exit(reportSoak(out, { hasMaintenance, hasYear }));
