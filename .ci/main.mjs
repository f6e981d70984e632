// Runs the steps of .ci/steps.mjs. Steps overlap, so each step's output is printed in one piece when it finishes. The
// last lines of every failed step are repeated above the totals.

import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { outgrownFiles } from "../scripts/quick-files.mjs";
import { cpuSecondsIn, testFilesIn, timed } from "./cpu-time.mjs";
import { confined } from "./privileges.mjs";
import { schedule } from "./schedule.mjs";
import { STEPS } from "./steps.mjs";
import { totalsOfStep } from "./totals.mjs";

const OUTPUT = resolve(".cache/ci");
const TAIL_LINES = 150;
const PROGRESS_MS = 60_000;
const SLOWEST_FILES = 30;
/** The steps that `--shard` divides. Vitest rejects more shards than files, so the others run whole in the first. */
const SHARDED = ["quick", "unit", "integration", "releases", "newest", "interop", "simulation"];
const PREPARATIONS = Object.values(STEPS).flatMap(({ needs = [] }) => needs);

function readArguments() {
  try {
    const options = { full: { type: "boolean" }, shard: { type: "string" } };
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const unknown = positionals.filter((name) => !Object.hasOwn(STEPS, name));
    if (unknown.length > 0) throw new Error(`unknown step: ${unknown.join(", ")}`);
    const [, part, parts] = /^([1-9]\d*)\/(\d+)$/.exec(values.shard ?? "1/1") ?? [];
    if (!(Number(part) <= Number(parts))) throw new Error("--shard takes a part and a count, such as 1/3");
    const ofTier = Object.keys(STEPS).filter((name) => values.full || !STEPS[name].isFull);
    const isInPart = (name) => part === "1" || SHARDED.includes(name) || PREPARATIONS.includes(name);
    return { ...values, selected: positionals.length > 0 ? positionals : ofTier.filter(isInPart) };
  } catch (error) {
    console.error(
      `${error.message}\nusage: .ci/run [--full] [--shard I/N] [${Object.keys(STEPS).join("] [")}]`,
    );
    process.exit(2);
  }
}

const { full, shard, selected } = readArguments();
const tier = full ? "full" : "ci";
const running = new Map();
const results = [];
const startMs = performance.now();
const secondsSince = (ms) => Math.round((performance.now() - ms) / 1000);

/** Resolves with the exit code or signal. Output goes to a file, because a leftover process could keep a pipe open. */
function execute(name, [program, ...args], logFile, env) {
  const log = openSync(logFile, "w");
  // Use a separate process group, so that an interrupt can kill everything that the step started.
  const child = spawn(program, args, { stdio: ["ignore", log, log], detached: true, env });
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
  const files = ["log", "json", "times", "cpu"].map((extension) => resolve(OUTPUT, `${name}.${extension}`));
  for (const file of files) rmSync(file, { force: true });
  const [logFile, reportFile, timesFile, cpuFile] = files;
  const args = report?.(reportFile) ?? [];
  if (shard && SHARDED.includes(name)) args.push(`--shard=${shard}`);
  const env = { ...process.env, TEST_TIER: tier, TEST_CPU_LOG: cpuFile };
  console.log(`== ${name} starts at ${secondsSince(startMs)} s: ${command.join(" ")}`);
  const beginMs = performance.now();
  const exit = await execute(name, timed([...confined(STEPS[name]), ...args], timesFile), logFile, env);
  const seconds = secondsSince(beginMs);
  const cpu = Math.round(cpuSecondsIn(timesFile));
  const output = readFileSync(logFile, "utf8").trimEnd();
  console.log(
    `== output of ${name}\n${output}\n== ${name} ended with exit code ${exit} after ${seconds} s, ${cpu} CPU s`,
  );
  const totals = totalsOfStep(name, exit, report === undefined ? undefined : reportFile);
  results.push({ name, seconds, cpu, testFiles: testFilesIn(cpuFile), output, ...totals });
  return totals.failed === 0;
}

function summarize() {
  for (const { name, output, failed } of results) {
    if (failed === 0 || output === "") continue;
    console.log(`\n== ${name} failed; the end of ${resolve(OUTPUT, `${name}.log`)}`);
    console.log(output.split("\n").slice(-TAIL_LINES).join("\n"));
  }
  const column = (seconds) => String(Math.round(seconds)).padStart(6);
  const testFiles = results.flatMap((result) => result.testFiles ?? []).sort((a, b) => b.cpu - a.cpu);
  if (testFiles.length > 0) console.log(`\n== the slowest files; ${OUTPUT}/*.cpu list all`);
  for (const { cpu, path } of testFiles.slice(0, SLOWEST_FILES)) console.log(`${column(cpu)} CPU s  ${path}`);
  const outgrown = outgrownFiles(results.find(({ name }) => name === "quick")?.testFiles ?? []);
  if (outgrown.length > 0)
    console.log("\n== files that have outgrown npm test; run npm run test:choose-quick");
  for (const { cpu, path } of outgrown) console.log(`${column(cpu)} CPU s  ${path}`);
  const sum = (field) => results.reduce((total, result) => total + (result[field] ?? 0), 0);
  console.log(`\n== summary of the tier ${tier}: ${secondsSince(startMs)} s, ${sum("cpu")} CPU s`);
  for (const { name, seconds, cpu = 0, failed } of results)
    console.log(
      `${name.padEnd(12)}${column(seconds)} s${column(cpu)} CPU s  ${failed === 0 ? "ok" : "FAILED"}`,
    );
  for (const reason of results.flatMap(({ reasons }) => reasons)) console.log(`failed: ${reason}`);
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
