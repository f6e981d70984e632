import { isMainThread } from "node:worker_threads";
import { reportPlantedBugs, runAllOrders } from "./all-orders/all-orders-command.ts";
import { runAvailabilitySeeds } from "./availability/comparison.ts";
import { KNOWN_BUGS, type KnownBug } from "./bugs/planted-bugs.ts";
import { updateSeeds } from "./bugs/update-seeds.ts";
import { runMatrix } from "./damage/matrix-command.ts";
import { runEveryStep } from "./every-step/every-step-command.ts";
import { runJoiningSeeds } from "./joining/join-command.ts";
import { runOperatorSeeds } from "./operator/operator-run.ts";
import { runRecoveryMatrix } from "./recovery/recovery-command.ts";
import type { EnsembleRun } from "./run/ensemble-run.ts";
import {
  matrixCase,
  matrixOptions,
  number,
  recoverySelection,
  run,
  selectedBugs,
  values,
} from "./run/run-options.ts";
import { RunStats } from "./run/run-stats.ts";
import { SeedRange } from "./run/seed-range.ts";
import { runInThreads, serveSeeds } from "./run/seed-threads.ts";

/** scripts/sim.mjs bundles and runs this file. See docs/internals/simulation.md. */

/** The command that runs these seeds with the current options. */
function commandOf(seeds: string): string {
  const extra = [
    values.servers === "3" ? "" : ` --servers ${values.servers}`,
    values.shape === undefined ? "" : ` --shape ${values.shape}`,
    values.faults === "20" ? "" : ` --faults ${values.faults.replaceAll(" ", "")}`,
    values.mode === undefined ? "" : ` --mode ${values.mode}`,
    values.foreign ? " --foreign" : "",
    values.logDir ? " --log-dir" : "",
    values.memory ? " --memory" : "",
    values.moves ? " --moves" : "",
    values.snapshotInterval ? " --snapshot-interval" : "",
    values.outcomes ? " --outcomes" : "",
    values.bug === undefined ? "" : ` --bug ${values.bug}`,
  ];
  return `npm run sim -- ${seeds}${extra.join("")}`;
}

function report({ seed, violation, hash }: EnsembleRun): void {
  if (violation === undefined) return;
  console.log(
    `seed ${seed}: ${violation.checker} failed after ${(violation.atMs / 1000).toFixed(3)} s: ${violation.message}`,
  );
  console.log(`  trace ${hash}; again: ${commandOf(`--seed ${seed}`)}`);
}

/** Runs the bug with its known seed and then with up to `--seeds` others, until one of its expected checkers fails. */
async function detectBug({ name, source, detectedBy, seed: known }: KnownBug): Promise<boolean> {
  const count = number("seeds");
  for (const seed of new Set([known, ...Array.from({ length: count }, (_, i) => number("from") + i)])) {
    const { violation } = await run(seed, false, name);
    if (violation === undefined || !(values.outcomes || detectedBy.includes(violation.checker))) continue;
    console.log(`${name} (${source}): ${violation.checker}, seed ${seed}: ${violation.message}`);
    return true;
  }
  console.log(`${name} (${source}): NOT CAUGHT in ${count} seeds`);
  return false;
}

async function detectAll(): Promise<number> {
  let missed = 0;
  for (const bug of KNOWN_BUGS) if (!(await detectBug(bug))) missed++;
  console.log(`${KNOWN_BUGS.length - missed} of ${KNOWN_BUGS.length} bugs caught`);
  return missed === 0 ? 0 : 1;
}

/** The exit code of a run that a signal interrupted before any violation was found. */
const INTERRUPTED = 130;
/** How long running seeds may take after a signal. One that hangs must not keep the process alive. */
const FINISH_MAX_MS = 60_000;

/** Runs the seeds and reports each failure as it occurs. After SIGINT or SIGTERM it starts no more seeds. */
async function runMany(seeds: SeedRange, jobs: number): Promise<number> {
  const stats = new RunStats();
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.on(signal, () => {
      seeds.interrupt();
      setTimeout(() => process.exit(summarize(stats, seeds)), FINISH_MAX_MS).unref();
    });
  }
  const take = (done: EnsembleRun): void => {
    report(done);
    stats.add(done);
    if (stats.seeds % 500 === 0) console.log(stats.progress());
  };
  await runInThreads(seeds, jobs, take, (seed, error) => {
    stats.addCrash();
    console.log(`seed ${seed}: the run threw ${error}\n  again: ${commandOf(`--seed ${seed}`)}`);
  });
  return summarize(stats, seeds);
}

/** Prints the summary, and returns the exit code. */
function summarize(stats: RunStats, { remaining: { first, count } }: SeedRange): number {
  for (const line of stats.lines()) console.log(line);
  if (count > 0) console.log(`interrupted; to resume: ${commandOf(`--from ${first} --seeds ${count}`)}`);
  if (stats.violations > 0) return 1;
  return count > 0 ? INTERRUPTED : 0;
}

async function runOne(seed: number): Promise<number> {
  const stats = new RunStats();
  const done = await run(seed, !values.quiet);
  report(done);
  stats.add(done);
  console.log(`trace ${done.hash}, ${done.events} events`);
  for (const line of stats.lines()) console.log(line);
  return done.violation === undefined ? 0 : 1;
}

async function main(): Promise<number> {
  if (values.updateSeeds)
    return (await updateSeeds(selectedBugs(), process.cwd(), console.log)) === 0 ? 0 : 1;
  if (values.recovery) return await runRecoveryMatrix(matrixOptions(), recoverySelection());
  if (values.everyStep) return await runEveryStep(matrixOptions(), recoverySelection());
  if (values.allOrders && values.bug === "all") return reportPlantedBugs(values.bounds);
  if (values.allOrders)
    return runAllOrders(values.bounds, values.case, values.bug === undefined ? undefined : selectedBugs()[0]);
  const runSeeds =
    (values.selfJoin && runJoiningSeeds) ??
    (values.operator && runOperatorSeeds) ??
    (values.availability && runAvailabilitySeeds);
  if (runSeeds !== undefined) {
    if (values.seed === undefined) return await runSeeds(number("from"), number("seeds"));
    return await runSeeds(number("seed"), 1, values.quiet ? undefined : console.log);
  }
  if (values.matrix) return await runMatrix(matrixOptions(), matrixCase());
  if (values.bug === "all") return await detectAll();
  if (values.seed !== undefined) return await runOne(number("seed"));
  return await runMany(
    new SeedRange(number("from"), number("seeds")),
    Math.min(number("jobs"), number("seeds")),
  );
}

// There is no top-level await here, because chunks that are loaded later import this one and would wait for it.
if (isMainThread)
  void main().then((code) => {
    process.exitCode = code;
  });
else serveSeeds();
