// Records which tests cover which mutants. This costs more than most trials, so it can be cached.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hashOf } from "./mutants.ts";
import type { PassedTest, TrialRunner } from "./trial.ts";

/** The tests of one file that pass with all switches off. */
export interface TestFileCoverage {
  readonly file: string;
  /** Changes with the text of the file, so that a changed file is recorded and tried again. */
  readonly version: string;
  readonly passed: readonly PassedTest[];
}

/** The context of a coverage recording. */
export interface Recorder {
  readonly runner: TrialRunner;
  readonly tree: string;
  /**
   * Where the coverage is cached. Outdated coverage can hide a test from a mutant, but never makes a mutant count as
   * killed.
   */
  readonly directory: string;
}

/** Returns the cached coverage of the test file, or runs the file to record it. */
export async function coverageOf(
  { runner, tree, directory }: Recorder,
  file: string,
): Promise<TestFileCoverage> {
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
