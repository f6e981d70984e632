// Overloads a server process in several ways, one at a time. See docs/internals/reliability/checks.md.
import { Option } from "commander";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { proofCommand } from "../reports/command.ts";
import { table, writeReport } from "../reports/report.ts";
import { CONNECTION_TRIALS } from "./connection-trials.ts";
import { AS_HELPER, runHelper } from "./helpers.ts";
import { MILLION_WATCHERS, manyWatchers } from "./million-watchers.ts";
import { TREE_TRIALS } from "./tree-trials.ts";
import { COLUMNS, runTrial } from "./trial.ts";
import { WATCH_TRIALS } from "./watch-trials.ts";

const TRIALS = [...CONNECTION_TRIALS, ...WATCH_TRIALS, ...TREE_TRIALS];
const NAMES = [...TRIALS.map(({ name }) => name), MILLION_WATCHERS];

async function prove(): Promise<number> {
  const {
    only = NAMES,
    quick,
    out,
  } = proofCommand("limits")
    .addOption(new Option("--only <trials...>", "run only these trials").choices(NAMES))
    .parse()
    .opts();
  const trials = TRIALS.filter(({ name }) => only.includes(name));
  const scale = quick ? 0.01 : 1;
  const results: Awaited<ReturnType<typeof runTrial>>[] = [];
  // Small trials mostly wait for timeouts, so they can share the machine.
  await forEachIndex(trials.length, quick ? 4 : 1, async (i) => {
    const result = await runTrial(trials[i]!, scale, out);
    results[i] = result;
    console.log(`${result.check}: ${result.findings[0] ?? "passed"}`);
  });
  const rows = results.map(({ row }) => row);
  const withoutSockets = only.includes(MILLION_WATCHERS) ? [manyWatchers(1_000_000 * scale)] : [];
  return writeReport(out, "Limits", [table(COLUMNS, rows)], [...results, ...withoutSockets]);
}

if (process.argv[2] === AS_HELPER) await runHelper(process.argv.slice(3));
else process.exit(await prove());
