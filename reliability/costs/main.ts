// Compares what an application costs to run on two versions. See docs/internals/reliability/checks.md#running-costs.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { formatTable } from "../../src/tools/table.ts";
import { LAST_RELEASE } from "../../test/support/release/releases.ts";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { saveJson } from "../reports/files.ts";
import { count as formatCount, writeReport } from "../reports/report.ts";
import { ACCEPTED } from "./accepted.ts";
import { changesSince, faultyEntries, hasGrown, unacceptedGrowth } from "./compare.ts";
import { COUNTS, type Costs, PHASES } from "./costs.ts";
import { measure, openBuild } from "./measure.ts";

function costTable(before: Costs, after: Costs): string {
  const rows = PHASES.flatMap((phase) =>
    COUNTS.map((count, at) => {
      const [from, to] = [before[phase][count], after[phase][count]];
      const change = from === to ? "" : from === 0 ? "new" : PERCENT.format(to / from - 1);
      const mark = hasGrown(count, from, to) ? "GROWN" : "";
      return [at === 0 ? phase : "", count, formatCount(from), formatCount(to), change, mark];
    }),
  );
  const head = ["phase", "count", "before", "after", "change"];
  return ["```text", ...formatTable([head, ...rows], { rightAligned: [2, 3, 4] }), "```"].join("\n");
}

const PERCENT = new Intl.NumberFormat("en-GB", { style: "percent", signDisplay: "exceptZero" });

const options = proofCommand("costs")
  .option("--before <version>", "a commit, or the directory of a built checkout", LAST_RELEASE)
  .option("--after <version>", "the version that is judged", ".")
  .option("--seed <number>", "the seed of all random choices", wholeNumber(0), 1)
  .parse()
  .opts();
const [earlier, later] = [openBuild(options.before), openBuild(options.after)];
const changes = changesSince(earlier.version, readFileSync(join(REPOSITORY, "CHANGELOG.md"), "utf8"));
const shared = later.features.filter((feature) => earlier.features.includes(feature));
const added = later.features.filter((feature) => !shared.includes(feature));
const [before, after] = await Promise.all([
  measure(earlier, shared, options.seed),
  measure(later, shared, options.seed),
  // A new feature has to work now, because the next release is compared with it.
  added.length > 0 && measure(later, added, options.seed),
]);
saveJson(options.out, "costs", { before, after });

process.exitCode = writeReport(
  options.out,
  "Running costs",
  [
    `Before: ${options.before}. After: ${options.after}. Seed: ${options.seed}.`,
    ...(added.length > 0
      ? [`Not compared, because the earlier version lacks them: ${added.join(", ")}.`]
      : []),
    costTable(before, after),
  ],
  [
    {
      check: "growth",
      scope: "no count grows by over a quarter, unless reliability/costs/accepted.ts lists it",
      findings: unacceptedGrowth(before, after, ACCEPTED),
    },
    {
      check: "accepted growth",
      scope: "each entry is needed, has a reason, and is stated in the changelog",
      findings: faultyEntries(before, after, ACCEPTED, changes),
    },
  ],
);
