// The entry point of `npm run bench`. scripts/bench.mjs bundles it and runs it in the repository's root.

import { BenchContext } from "./bench-context.ts";
import { describeMachine } from "./machine.ts";
import { Noise } from "./noise.ts";
import type { BenchOptions } from "./options.ts";
import { parseOptions } from "./parse-options.ts";
import { REPOSITORY } from "./paths.ts";
import { metricReports, notesOf, renderTable, type WorkloadReport } from "./report.ts";
import { writeResults } from "./results.ts";
import { describeSides } from "./servers/sides.ts";
import { confirmedLosses, resultsToCheck } from "./stored/check.ts";
import { writePage } from "./stored/page.ts";
import { isCompared, readStored, store } from "./stored/stored-results.ts";
import { SUITES } from "./suites/index.ts";

function fail(message: string): void {
  console.error(`bench: ${message}`);
  process.exitCode = 1;
}

async function measure(
  context: BenchContext,
  name: string,
  needsNewServers = false,
): Promise<WorkloadReport> {
  const workload = SUITES[context.options.suite].find((each) => each.name === name)!;
  const startedAt = performance.now();
  console.error(`${name}: ${workload.title}`);
  // A profile covers a whole process, so each workload needs new servers for it.
  if (needsNewServers || context.options.cpuProfile !== undefined) await context.enter(undefined);
  await context.enter(workload.fixture);
  const { suite, flushDelay } = context.options;
  if (flushDelay > 0 || SUITES[suite].some(({ flushDelayMs }) => flushDelayMs))
    context.delayFlushes(flushDelay || (workload.flushDelayMs ?? 0));
  using noise = new Noise();
  const { metrics, figures, pooled, ...rest } = await workload.run(context);
  const report = { name, title: workload.title, ...rest, ...noise.caveats() };
  console.error(
    `  took ${Math.round((performance.now() - startedAt) / 1000)} s  ${notesOf(report)}`.trimEnd(),
  );
  return { ...report, metrics: metricReports(metrics, figures, pooled) };
}

async function compare(options: BenchOptions): Promise<void> {
  const machine = { ...describeMachine(), ...describeSides(options) };
  const workloads: WorkloadReport[] = [];
  await using context = new BenchContext(options);
  for (const name of options.workloads) {
    try {
      const report = await measure(context, name);
      workloads.push(report);
      if (!options.store) continue;
      store(REPOSITORY, { suite: options.suite, sizes: options.givenSizes, machine, ...report });
      writePage(REPOSITORY);
    } catch (error) {
      // A run is long, so one failure does not abort the remaining workloads. They get new servers.
      fail(`${name} failed: ${(error as Error).message}\n${await context.describeServers()}`);
      await context.enter(undefined);
    }
  }
  const report = { at: new Date().toISOString(), machine, options: { ...options }, workloads };
  const table = renderTable(report);
  console.log(`\n${table}\nwritten to ${writeResults(REPOSITORY, report, table)}`);
}

async function check(options: BenchOptions): Promise<void> {
  const results = resultsToCheck(readStored(REPOSITORY), options);
  const { givenSizes, directory } = options;
  const losses: string[] = [];
  await using context = new BenchContext(options);
  for (const stored of results) {
    context.options = {
      ...parseOptions([stored.suite, "--subject", isCompared(stored) ? "both" : "menagerie"]),
      ...stored.sizes,
      ...givenSizes,
      directory,
    };
    try {
      losses.push(...(await confirmedLosses(stored, (isRepeat) => measure(context, stored.name, isRepeat))));
    } catch (error) {
      losses.push(`${stored.suite} ${stored.name} failed: ${(error as Error).message}`);
      await context.enter(undefined);
    }
  }
  for (const loss of losses) fail(loss);
  if (losses.length === 0)
    console.log(`No ratio has lost more than 15 %. Workloads checked: ${results.length}.`);
}

for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
try {
  const options = parseOptions(process.argv.slice(2));
  if (options.render) writePage(REPOSITORY);
  else await (options.check ? check(options) : compare(options));
} catch (error) {
  fail((error as Error).message);
}
// Exiting also kills any server that a failed workload has left behind.
process.exit();
