import { CliError } from "../frame/cli-error.ts";
import { exportTree } from "../shell/commands/export.ts";
import { get } from "../shell/commands/get.ts";
import { ls } from "../shell/commands/ls.ts";
import { tree } from "../shell/commands/tree.ts";
import { type LongOptionTable, takeLongOptions } from "../shell/parsing/long-options.ts";
import {
  type OptionRow,
  type ParsedArgs,
  parseOptions,
  type ShellOptionValues,
} from "../shell/parsing/option-parser.ts";
import { HISTORY_COMMANDS, type HistoryCommandName } from "./usage.ts";

/** The commands that also read the current tree. */
export const READS = { get, ls, tree, export: exportTree };

/** The options of a historical command. Those of Apache's syntax go by their letters. */
export type HistoricalOptions = ShellOptionValues & {
  readonly at?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly last?: number | undefined;
  readonly yes?: boolean | undefined;
  readonly partial?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
};

/** A parsed historical command, from the shell or from `menagerie`. */
export interface HistoricalArgs {
  readonly args: readonly string[];
  readonly options: HistoricalOptions;
}

/** Parses the arguments of a historical command in the shell. @throws CliError */
export function parseHistoricalArgs(name: HistoryCommandName, line: readonly string[]): HistoricalArgs {
  const { rows, ...table } = syntaxOf(name);
  const { rest, has, value } = takeLongOptions(line, { ...table, checkValue: requireValue });
  const parsed = parseShellOptions(name, rest, rows);
  const last = value("last");
  if (last !== undefined && !/^\d+$/.test(last)) throw misuse(name, `--last needs a number, not "${last}"`);
  const options = {
    ...Object.fromEntries(rows.map((row) => [row.name, parsed.value(row.name) ?? parsed.has(row.name)])),
    R: parsed.has("R") || has("recursive"),
    at: value("at"),
    from: value("from"),
    to: value("to"),
    last: last === undefined ? undefined : Number(last),
    yes: has("yes"),
    partial: has("partial"),
    dryRun: has("dry-run"),
  };
  return { args: parsed.args, options };
}

function syntaxOf(name: HistoryCommandName): LongOptionTable & { readonly rows: readonly OptionRow[] } {
  switch (name) {
    case "history":
      return {
        valued: ["from", "to", "last"],
        flags: ["recursive"],
        rows: [{ name: "R", description: "include the subtree" }],
      };
    case "diff":
      return { valued: ["from", "to"], rows: [] };
    case "undo":
      return { valued: ["from", "to"], flags: ["yes", "partial", "dry-run"], rows: [] };
    default:
      // Historical states cannot be watched.
      return { valued: ["at"], rows: READS[name].options.rows.filter((row) => row.name !== "w") };
  }
}

function parseShellOptions(
  name: HistoryCommandName,
  args: readonly string[],
  rows: readonly OptionRow[],
): ParsedArgs {
  try {
    return parseOptions(args, { rows });
  } catch (error) {
    throw misuse(name, (error as Error).message.replace(/^org\.apache\S+ /, ""));
  }
}

/** Rejects a value that is missing, empty, or really the next option. */
export function requireValue(name: string, value: string | undefined): void {
  if (!value || value.startsWith("--")) throw new CliError(`--${name} needs a value`);
}

/** The error for wrong arguments, with the command's synopsis. */
export function misuse(name: HistoryCommandName, problem: string): CliError {
  return new CliError(`${problem}\nUsage: ${name} ${HISTORY_COMMANDS[name][0]}`);
}
