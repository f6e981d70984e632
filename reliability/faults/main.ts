// Real server processes under real faults. docs/internals/reliability/checks.md is the manual.
import { isMainThread } from "node:worker_threads";
import { Option } from "commander";
import { buildChecker } from "../linearizability/checker.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { FaultRun } from "./fault-run.ts";
import { FAULTS, KINDS } from "./faults.ts";
import { serveHerd } from "./herd-thread.ts";
import { canIsolate, isIsolated, runIsolated } from "./namespaces.ts";
import { reportFaults } from "./report.ts";
import { createTestbed } from "./testbed.ts";

async function main(): Promise<never> {
  const options = proofCommand("faults")
    .option("--minutes <n>", "how long to repeat the faults; each happens at least once", wholeNumber(0), 120)
    .option("--clients <n>", "clients that hold a session and write once a minute", wholeNumber(0), 100)
    .option(
      "--beat-ms, --interval-ms <n>",
      "pause between two requests of each busy client",
      wholeNumber(1),
      250,
    )
    .option(
      "--hold-ms <n>",
      "how long each fault lasts, and the fault-free time after it",
      wholeNumber(1),
      10_000,
    )
    .option("--seed <n>", "decides the order of the faults", wholeNumber(0), 1)
    .addOption(new Option("--only <kinds...>", "use only these kinds of faults").choices(KINDS))
    .option("--proxies", "partition with proxies even where namespaces are allowed")
    .option("--report-only", "report on the run that is stored in the folder of --out")
    .parse()
    .opts();

  if (!options.reportOnly) {
    // The namespaces have no external network, so Go must fetch Porcupine first.
    buildChecker();
    if (!isIsolated() && !options.proxies && canIsolate()) process.exit(runIsolated());
    const kinds: readonly string[] =
      options.only ?? KINDS.filter((kind) => !options.quick || kind !== "upgrade");
    const faults = kinds
      .filter((kind) => kind !== "full-disk" || isIsolated())
      .flatMap((kind) =>
        FAULTS.filter((fault) => fault.kind === kind).slice(0, options.quick ? 1 : undefined),
      );
    if (faults.length === 0) {
      console.error("A full disk needs a mount namespace. Run as root and without --proxies.");
      process.exit(2);
    }
    const { clients, seed } = options;
    const { minutes, intervalMs, holdMs } = options.quick
      ? { minutes: 0, intervalMs: 50, holdMs: 1_000 }
      : options;
    await new FaultRun(
      await createTestbed(),
      { minutes, clients, seed, beatMs: intervalMs, holdMs },
      options.out,
    ).run(faults);
  }
  // After an aborted run, its clients would try to reconnect forever.
  process.exit(reportFaults(options.out));
}

if (isMainThread) await main();
else serveHerd();
