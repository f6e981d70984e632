import { Command, InvalidArgumentError } from "commander";

/** Creates the command line of a proof that writes a report. Invalid args exit with code 2. */
export function proofCommand(name: string): Command {
  return new Command(`npm run prove -- ${name}`)
    .option("--quick", "a small run of less than a minute")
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
