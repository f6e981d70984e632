// Cuts the power of three server processes under load. docs/internals/reliability/checks.md is the manual.
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { Option } from "commander";
import { createPrng } from "../../src/base/prng.ts";
import { findingsByCheck } from "../../test/support/consistency/consistency-checker.ts";
import { gatherEvidence, verdict } from "../../test/support/ensemble/ensemble-verdict.ts";
import { isIsolated, runIsolated } from "../faults/namespaces.ts";
import { proofCommand, wholeNumber } from "../reports/command.ts";
import { type CheckVerdict, count, writeReport } from "../reports/report.ts";
import { PowerRun } from "./power-run.ts";
import { inWrite, SCENARIOS } from "./scenarios.ts";

const { quick, rounds, seed, only, out } = proofCommand("power")
  .option("--rounds <n>", "how often each scenario runs (default: 20, or 1 with --quick)", wholeNumber(1))
  .option("--seed <n>", "chooses the machines, the steps, and the surviving edits", wholeNumber(0), 1)
  .addOption(new Option("--only <scenario>", "run one scenario").choices(Object.keys(SCENARIOS)))
  .parse()
  .opts();

// The mounts vanish with their namespace, however the run ends.
if (!isIsolated()) process.exit(runIsolated());
execFileSync("ip", ["link", "set", "lo", "up"]);
mkdirSync(out, { recursive: true });
const rng = createPrng(seed);

async function playScenarios(run: PowerRun): Promise<string[]> {
  for (let round = 1; round <= (rounds ?? (quick ? 1 : 20)); round++) {
    for (const name of only === undefined ? Object.keys(SCENARIOS) : [only]) {
      console.log(`round ${round}: ${name}`);
      await SCENARIOS[name]!(run);
      await run.recover();
    }
  }
  const findings = await verdict(run.ensemble, run.workload);
  await run.workload.close();
  return findings;
}

async function checkDurability(): Promise<CheckVerdict> {
  await using run = await PowerRun.create({ rng, out, forceSync: "yes", survivals: [0, 0.3, 0, 0.9, 0] });
  await run.start();
  const findings = await playScenarios(run).catch((error) => [String(error)]);
  const aimed = run.cuts.filter(({ step }) => step !== null).length;
  const writes = count(run.workload.history.totals.acknowledged);
  const scope = `${writes} acknowledged writes; ${run.cuts.length} cuts, ${aimed} of them at the chosen step`;
  return { check: "no write is lost, and every server returns", scope, findings };
}

/** Shows that the disks discard unflushed data, and that the checker notices. */
async function checkControl(): Promise<CheckVerdict> {
  console.log("control: forceSync=no");
  await using run = await PowerRun.create({ rng, out, forceSync: "no", survivals: [0] });
  await run.start();
  await run.cut(run.machines, inWrite(await run.leader()));
  await run.serve(run.machines);
  const { evidence } = await gatherEvidence(run.ensemble, run.workload);
  await run.workload.close();
  const missing = findingsByCheck(evidence).createdZnodes!.filter((text) => text.includes(" is lost")).length;
  return {
    check: "control: writes are lost with forceSync=no",
    scope: `${missing} acknowledged creates are missing after one cut`,
    findings: missing > 0 ? [] : ["no loss was detected"],
  };
}

process.exit(
  writeReport(out, "Power cuts", [`Seed ${seed}.`], [await checkControl(), await checkDurability()]),
);
