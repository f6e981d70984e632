import type { HistoryCommandName } from "../../history/usage.ts";
import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `undo`, and the forms of `history`, `get`, `ls`, `tree`, `export` and `diff` that query history. */
export function historicalCommand(name: HistoryCommandName): ShellCommand {
  return {
    options: LITERAL_ARGS,
    argsMin: 0,
    argsMax: Number.POSITIVE_INFINITY,
    run: ({ args }, { shell, isJson }) => shell.runHistoryQuery(name, args, isJson),
  };
}
