import type { WatchCallback } from "../../client/types.ts";
import type { ViewContext } from "../views/view-context.ts";
import type { OptionTable, ParsedArgs } from "./parsing/option-parser.ts";
import type { ShellControl } from "./shell-control.ts";

/** What a command is given when it runs. */
export interface CommandContext extends ViewContext {
  readonly shell: ShellControl;
  /** The command's synopsis, for usage errors that the command detects itself. */
  readonly synopsis: string;
  /** Returns a one-shot watch callback that prints the event. */
  watcher(kind: "data" | "children", path: string): WatchCallback;
}

/** A shell command. Each is in a file of `commands/`, and has a row in `command-table.ts`. */
export interface ShellCommand {
  readonly options: OptionTable;
  /** The minimum number of arguments. With fewer, the shell prints the usage. */
  readonly argsMin: number;
  /** The maximum number of arguments. Extra ones are ignored, as in Apache's shell, but with a warning. */
  readonly argsMax: number;
  /** Whether one extra argument is valid in the syntax of ZooKeeper 3.4, and so needs no such warning. */
  readonly isLegacyArg?: (arg: string) => boolean;
  /**
   * Runs the command. With `--json` its result is printed, unless that is undefined.
   * @throws `CliError` or a client error. A client error is printed in Apache's wording with the path of the failed
   *   call. To show a different path, the command must catch it.
   */
  run(args: ParsedArgs, context: CommandContext): Promise<unknown>;
}

/** For commands without options. */
export const NO_OPTIONS: OptionTable = { rows: [] };

/** For commands of the shell itself, whose arguments are never options. */
export const LITERAL_ARGS: OptionTable = { rows: [], isLiteral: true };
