import { Command, InvalidArgumentError } from "commander";
import { parseDuration } from "../../src/base/duration.ts";

/** Creates the command line of a proof that writes a report. Invalid args exit with code 2. */
export function proofCommand(name: string): Command {
  return new Command(`npm run prove -- ${name}`)
    .option("--quick", "a short run")
    .option("--out <folder>", "where the report and the raw data go", `.cache/reliability/${name}`)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
}

/** Creates the parser for an integer option. */
export function wholeNumber(least: number): (text: string) => number {
  return (text) => {
    if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text);
    throw new InvalidArgumentError(`Give a whole number of at least ${least}, with at most 15 digits.`);
  };
}

/** Parses a duration above 0 into seconds. A bare number counts as seconds. */
export function seconds(text: string): number {
  const ms = parseDuration(text, 1000) ?? 0;
  if (ms > 0) return ms / 1000;
  throw new InvalidArgumentError("Give a duration above 0, such as 6, 6s or 2m.");
}
