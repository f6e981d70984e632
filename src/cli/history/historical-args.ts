import { CliError } from "../frame/cli-error.ts";
import type { ReadViewOptions } from "../views/reads.ts";
import { HISTORY_COMMANDS, type HistoryCommandName } from "./usage.ts";

/** The options of a command that can query history. */
export type HistoricalOptions = ReadViewOptions & {
  readonly at?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly last?: number | undefined;
  readonly yes?: boolean | undefined;
  readonly txn?: boolean | undefined;
  readonly partial?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
};

/** A parsed historical command, from the shell or from `menagerie`. */
export interface HistoricalArgs {
  readonly args: readonly string[];
  readonly options: HistoricalOptions;
}

/** Rejects a value that is missing, empty, or really the next option. */
export function requireValue(name: string, value: string | undefined): void {
  if (!value || value.startsWith("--")) throw new CliError(`--${name} needs a value`);
}

/** The error for wrong arguments, with the command's synopsis. */
export function misuse(name: HistoryCommandName, problem: string): CliError {
  return new CliError(`${problem}\nUsage: ${name} ${HISTORY_COMMANDS[name][0]}`);
}
