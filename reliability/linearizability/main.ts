// Checks that histories are linearizable. docs/internals/reliability/checks.md is the manual.
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { writeReport } from "../reports/report.ts";
import { checkExamples } from "./examples.ts";
import { checkProcesses, checkStaleReads } from "./processes.ts";
import { checkSimulated, checkUnconfirmedSync } from "./simulated.ts";

const options = proofCommand("linearizability")
  .option("--seed <n>", "the first seed", wholeNumber(0), 1)
  .option("--seeds <n>", "simulated runs (default: 200, or 5 with --quick)", wholeNumber(0))
  .option("--faults <n>", "faults of real processes (default: 18, or 1 with --quick)", wholeNumber(0))
  .option(
    "--io-threads <n>",
    "the clients of the real processes use TLS, on this many I/O threads",
    wholeNumber(0),
  )
  .parse()
  .opts();
const { quick, out, seed, seeds = quick ? 5 : 200, faults = quick ? 1 : 18 } = options;

const verdicts = [checkExamples()];
if (!quick) verdicts.push(await checkStaleReads(seed), await checkUnconfirmedSync(seed));
if (seeds > 0) verdicts.push(...(await checkSimulated(seed, seeds, out)));
if (faults > 0) verdicts.push(...(await checkProcesses(faults, seed, out, options.ioThreads)));
process.exit(writeReport(out, "Linearizability", [], verdicts));
