import { expect } from "vitest";
import { type EnsembleRun, type EnsembleRunOptions, runEnsemble } from "../../../sim/run/ensemble-run.ts";

/** Asserts that no checker failed. Otherwise the message names the violation and how to reproduce it. */
export async function expectNoViolation(options: EnsembleRunOptions): Promise<EnsembleRun> {
  const run = await runEnsemble(options);
  const { violation } = run;
  const shape = options.shape === undefined ? "" : ` --shape ${options.shape}`;
  const mode = options.mode === undefined ? "" : ` --mode ${options.mode}`;
  const foreign = options.isForeign ? " --foreign" : "";
  const command = `npm run sim -- --seed ${options.seed} --servers ${options.servers ?? 3}${shape}${mode}${foreign}`;
  expect(violation && `${command}: ${violation.checker} failed: ${violation.message}`).toBeUndefined();
  return run;
}
