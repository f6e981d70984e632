// Records which test runs through the place of which mutant. This costs more than most trials, so it can be kept.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hashOf } from "./mutants.ts";
import type { PassedTest, TrialRunner } from "./trial.ts";

/** The tests of one file that pass with all switches off. */
export interface Coverage {
  readonly file: string;
  /** Changes with the text of the file, so that a changed file is recorded and tried again. */
  readonly version: string;
  readonly passed: readonly PassedTest[];
}

/** What a recording works with. */
export interface Recorder {
  readonly runner: TrialRunner;
  readonly tree: string;
  /** Where the surveys are kept. An outdated one can hide a test from a mutant, but it never makes a mutant count. */
  readonly directory: string;
}

/** Returns the kept survey of the test file, or runs the file to make one. */
export async function coverageOf({ runner, tree, directory }: Recorder, file: string): Promise<Coverage> {
  const version = hashOf(file + readFileSync(`${tree}/${file}`, "utf8"));
  const path = `${directory}/${version}.json`;
  if (existsSync(path)) return JSON.parse(readFileSync(path, "utf8"));
  const { passed, failure } = await runner.run({ file, cpuMsMax: 300_000, idleMsMax: 30_000 });
  if (failure !== undefined)
    console.log(`Not used, since it fails without a mutant: ${file}: ${failure.text}`);
  const coverage = { file, version, passed: passed.filter(({ reached }) => reached.length > 0) };
  mkdirSync(directory, { recursive: true });
  writeFileSync(path, JSON.stringify(coverage));
  return coverage;
}
