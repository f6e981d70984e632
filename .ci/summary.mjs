// Prints the end of a CI run: the last lines of each failed step, the times, and the totals.
//
//   node .ci/summary.mjs FOLDER STEP...      the folder has the files that .ci/step.sh has written

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { resultOf } from "./results.mjs";

const TAIL_LINES = 150;
const SLOWEST_FILES = 30;
const STEP_MINUTES_MAX = 20;

const [folder, ...names] = process.argv.slice(2);
const linesOf = (file) => (existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : []);
const fileOf = (name, extension) => join(folder, `${name}.${extension}`);
const column = (seconds) => String(Math.round(seconds)).padStart(6);

const steps = names.map((name) => resultOf(folder, name));
const sum = (field) => steps.reduce((total, step) => total + step[field], 0);

function verdictOf({ hasRun, failed, failures, seconds }) {
  if (!hasRun) return "MISSING";
  const notes = [failed === 0 ? "ok" : "FAILED"];
  if (failed === 0 && failures.length > 0) notes.push(`but failed before; explain ${failures.join(", ")}`);
  if (seconds > 60 * STEP_MINUTES_MAX) notes.push(`took over ${STEP_MINUTES_MAX} minutes; split it`);
  return notes.join(", ");
}

for (const { name } of steps.filter(({ hasRun, failed }) => hasRun && failed > 0)) {
  console.log(`\n== ${name} failed; the end of ${fileOf(name, "log")}`);
  console.log(linesOf(fileOf(name, "log")).slice(-TAIL_LINES).join("\n"));
}

// Each line has the CPU seconds and the path of a test file; see test/support/suites/cpu-meter.ts.
const files = steps.flatMap(({ name }) => linesOf(fileOf(name, "cpu"))).map((line) => line.split(" "));
if (files.length > 0) console.log(`\n== the slowest files; ${fileOf("*", "cpu")} list all`);
for (const [cpu, path] of files.sort((a, b) => b[0] - a[0]).slice(0, SLOWEST_FILES))
  console.log(`${column(cpu)} CPU s  ${path}`);

console.log(`\n== summary of the tier ${process.env.TEST_TIER}: ${sum("seconds")} s, ${sum("cpu")} CPU s`);
for (const step of steps)
  console.log(
    `${step.name.padEnd(20)}${column(step.seconds)} s${column(step.cpu)} CPU s  ${verdictOf(step)}`,
  );
console.log(`The results and logs are in ${folder}`);
const missing = steps.filter(({ hasRun }) => !hasRun).map(({ name }) => name);
if (missing.length > 0) console.log(`missing: ${missing.join(" ")}`);
for (const reason of steps.flatMap(({ reasons }) => reasons)) console.log(`failed: ${reason}`);
if (sum("skipped") > 0) console.log(`skipped: ${sum("skipped")}`);
console.log(`${sum("passed")} passed, ${sum("failed")} failed`);
process.exitCode = sum("failed") === 0 ? 0 : 1;
