// Prints the end of a CI run: the last lines of each failed step, the times, and the totals.
//
//   node .ci/summary.mjs RESULTS      the file that .ci/step.sh has written, next to the logs

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { totalsOfStep } from "./totals.mjs";

const TAIL_LINES = 150;
const SLOWEST_FILES = 30;

const linesOf = (file) => (existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : []);
const fileOf = (name, extension) => join(dirname(process.argv[2]), `${name}.${extension}`);
const column = (seconds) => String(Math.round(seconds)).padStart(6);

const steps = linesOf(process.argv[2]).map((line) => {
  const [name, exit, seconds, user, system, report] = line.split(" ");
  const totals = totalsOfStep(name, exit === "0" ? 0 : exit, report ? fileOf(name, "json") : undefined);
  return { name, seconds: Number(seconds), cpu: Number(user) + Number(system), ...totals };
});
const sum = (field) => steps.reduce((total, step) => total + step[field], 0);

for (const { name } of steps.filter(({ failed }) => failed > 0)) {
  console.log(`\n== ${name} failed; the end of ${fileOf(name, "log")}`);
  console.log(linesOf(fileOf(name, "log")).slice(-TAIL_LINES).join("\n"));
}

// Each line has the CPU seconds and the path of a test file; see test/support/suites/cpu-meter.ts.
const files = steps.flatMap(({ name }) => linesOf(fileOf(name, "cpu"))).map((line) => line.split(" "));
if (files.length > 0) console.log(`\n== the slowest files; ${fileOf("*", "cpu")} list all`);
for (const [cpu, path] of files.sort((a, b) => b[0] - a[0]).slice(0, SLOWEST_FILES))
  console.log(`${column(cpu)} CPU s  ${path}`);

console.log(`\n== summary of the tier ${process.env.TEST_TIER}: ${sum("seconds")} s, ${sum("cpu")} CPU s`);
for (const { name, seconds, cpu, failed } of steps)
  console.log(
    `${name.padEnd(12)}${column(seconds)} s${column(cpu)} CPU s  ${failed === 0 ? "ok" : "FAILED"}`,
  );
for (const reason of steps.flatMap(({ reasons }) => reasons)) console.log(`failed: ${reason}`);
if (sum("skipped") > 0) console.log(`skipped: ${sum("skipped")}`);
console.log(`${sum("passed")} passed, ${sum("failed")} failed`);
process.exitCode = sum("failed") === 0 ? 0 : 1;
