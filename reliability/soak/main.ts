// Runs routine maintenance, a migration and an accelerated year. docs/internals/reliability/checks.md is the manual.
import { execFileSync } from "node:child_process";
import { Option } from "commander";
import { BASELINE } from "../drills/products.ts";
import { isIsolated, runIsolated } from "../faults/namespaces.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { EVENTS, MIGRATION_EVENTS, previousRelease, QUICK_EVENTS } from "./maintenance/events.ts";
import { runMaintenance } from "./maintenance/maintenance-run.ts";
import { reportSoak } from "./report.ts";
import { runSoak } from "./soak-run.ts";

const YEAR = { months: 12, days: 30, idleWatches: 140_000, busyRounds: 6000 };
const QUICK = { months: 2, days: 3, idleWatches: 1000, busyRounds: 400, dayMs: 0 };
const PARTS = ["maintenance", "migration", "year"];

const { quick, minutes, only, out, reportOnly } = proofCommand("soak")
  .option("--minutes <n>", "the least time that the days take together", wholeNumber(1), 2)
  .addOption(new Option("--only <part>", "run one part").choices(PARTS))
  .option("--report-only", "report on the run that is stored in the folder of --out")
  .parse()
  .opts();

const parts: readonly string[] = only === undefined ? PARTS : [only];
if (!reportOnly) {
  // The namespaces have no network, so the release is built outside them.
  const release = parts.includes("maintenance") && previousRelease();
  if (!isIsolated()) process.exit(runIsolated());
  execFileSync("ip", ["link", "set", "lo", "up"]);
  if (release)
    await runMaintenance(
      { part: "maintenance", origin: release, events: quick ? QUICK_EVENTS : EVENTS },
      out,
    );
  if (parts.includes("migration"))
    await runMaintenance({ part: "migration", origin: { kind: BASELINE }, events: MIGRATION_EVENTS }, out);
  if (parts.includes("year"))
    await runSoak(quick ? QUICK : { ...YEAR, dayMs: (minutes * 60_000) / (YEAR.months * YEAR.days) }, out);
}
process.exit(reportSoak(out, parts));
