import { type HistoricalArgs, misuse, requireValue } from "../../history/historical-args.ts";
import type { HistoryCommandName } from "../../history/usage.ts";
import { get, ls } from "../commands/reads.ts";
import { tree } from "../commands/subtrees.ts";
import { type LongOptionTable, takeLongOptions } from "./long-options.ts";
import { OptionError, type OptionRow, type ParsedArgs, parseOptions } from "./option-parser.ts";

/** Parses the arguments of a historical command in the shell. @throws CliError */
export function parseHistoricalArgs(name: HistoryCommandName, line: readonly string[]): HistoricalArgs {
  const { rows, ...table } = syntaxOf(name);
  const { rest, has, value } = takeLongOptions(line, { ...table, checkValue: requireValue });
  const parsed = parseShellOptions(name, rest, rows);
  const last = value("last");
  if (last !== undefined && !/^\d+$/.test(last)) throw misuse(name, `--last needs a number, not "${last}"`);
  const options = {
    stat: parsed.has("s"),
    base64: parsed.has("b"),
    hex: parsed.has("x"),
    levels: parsed.value("L"),
    recursive: parsed.has("R") || has("recursive"),
    at: value("at"),
    from: value("from"),
    to: value("to"),
    last: last === undefined ? undefined : Number(last),
    yes: has("yes"),
    txn: has("txn"),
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
      return { valued: ["from", "to"], flags: ["yes", "txn", "partial", "dry-run"], rows: [] };
    case "export":
      return { valued: ["at"], rows: [] };
    default:
      // Historical states cannot be watched.
      return { valued: ["at"], rows: { get, ls, tree }[name].options.rows.filter((row) => row.name !== "w") };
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
    throw error instanceof OptionError ? misuse(name, error.problem) : error;
  }
}
