// Runs the steps of .ci/steps.mjs. Steps overlap, so each step's output is printed in one piece when it finishes. The
// last lines of every failed step are repeated above the totals.

import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { schedule } from "./schedule.mjs";
import { STEPS } from "./steps.mjs";
import { totalsOfStep } from "./totals.mjs";

const OUTPUT = resolve(".cache/ci");
const TAIL_LINES = 150;
const PROGRESS_MS = 60_000;

const named = process.argv.slice(2).filter((arg) => arg !== "--full");
const selected = named.length > 0 ? named : Object.keys(STEPS);
const matrix = process.argv.includes("--full") ? "full" : "reduced";
process.env.TEST_MATRIX = matrix;
const unknown = selected.filter((name) => !Object.hasOwn(STEPS, name));
if (unknown.length > 0) {
  console.error(
    `unknown step: ${unknown.join(", ")}\nusage: .ci/run [--full] [${Object.keys(STEPS).join("] [")}]`,
  );
  process.exit(2);
}

const running = new Map();
const results = [];
const startMs = performance.now();
const secondsSince = (ms) => Math.round((performance.now() - ms) / 1000);

/** Resolves with the exit code or signal. Output goes to a file, because a leftover process could keep a pipe open. */
function execute(name, [program, ...args], logFile) {
  const log = openSync(logFile, "w");
  // Use a separate process group, so that an interrupt can kill everything that the step started.
  const child = spawn(program, args, { stdio: ["ignore", log, log], detached: true });
  closeSync(log);
  running.set(name, child);
  return new Promise((done) => {
    child.once("error", (error) => done(error.message));
    child.once("exit", (code, signal) => done(code ?? signal));
  }).finally(() => running.delete(name));
}

async function runStep(name, failedNeeds) {
  if (failedNeeds.length > 0) {
    const reasons = [`${name} did not run, because ${failedNeeds.join(" and ")} failed`];
    results.push({ name, seconds: 0, output: "", passed: 0, failed: 1, skipped: 0, reasons });
    return false;
  }
  const { command, report } = STEPS[name];
  const logFile = resolve(OUTPUT, `${name}.log`);
  const reportFile = resolve(OUTPUT, `${name}.json`);
  rmSync(reportFile, { force: true });
  console.log(`== ${name} starts at ${secondsSince(startMs)} s: ${command.join(" ")}`);
  const beginMs = performance.now();
  const exit = await execute(name, [...command, ...(report?.(reportFile) ?? [])], logFile);
  const seconds = secondsSince(beginMs);
  const output = readFileSync(logFile, "utf8").trimEnd();
  console.log(`== output of ${name}\n${output}\n== ${name} ended with exit code ${exit} after ${seconds} s`);
  const totals = totalsOfStep(name, exit, report === undefined ? undefined : reportFile);
  results.push({ name, seconds, output, ...totals });
  return totals.failed === 0;
}

function summarize() {
  for (const { name, output, failed } of results) {
    if (failed === 0 || output === "") continue;
    console.log(`\n== ${name} failed; the end of ${resolve(OUTPUT, `${name}.log`)}`);
    console.log(output.split("\n").slice(-TAIL_LINES).join("\n"));
  }
  console.log(`\n== summary after ${secondsSince(startMs)} s, with the ${matrix} matrix (test/README.md)`);
  for (const { name, seconds, failed } of results)
    console.log(`${name.padEnd(12)}${String(seconds).padStart(5)} s  ${failed === 0 ? "ok" : "FAILED"}`);
  for (const reason of results.flatMap(({ reasons }) => reasons)) console.log(`failed: ${reason}`);
  const sum = (field) => results.reduce((total, result) => total + result[field], 0);
  if (sum("skipped") > 0) console.log(`skipped: ${sum("skipped")}`);
  console.log(`${sum("passed")} passed, ${sum("failed")} failed`);
  return sum("failed") === 0 ? 0 : 1;
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.once(signal, () => {
    for (const [name, { pid }] of running) {
      process.kill(-pid, "SIGTERM");
      const output = readFileSync(resolve(OUTPUT, `${name}.log`), "utf8").trimEnd();
      results.push({ name, seconds: 0, output, ...totalsOfStep(name, signal) });
    }
    const code = summarize();
    process.stdout.write("", () => process.exit(code));
  });
}

mkdirSync(OUTPUT, { recursive: true });
const progress = setInterval(
  () => console.log(`== ${secondsSince(startMs)} s, running: ${[...running.keys()].join(", ")}`),
  PROGRESS_MS,
);
await schedule(STEPS, selected, runStep);
clearInterval(progress);
process.exitCode = summarize();
