import type { ConnectOptions } from "../../client/options.ts";
import type { HistoricalContext } from "../commands/history/historical-context.ts";
import type { Console } from "../print/output.ts";
import type { Painter } from "../print/painter.ts";
import type { OpenClient } from "../session/connection.ts";
import type { ViewContext } from "../views/view-context.ts";
import type { OptionTable, ParsedArgs } from "./parsing/option-parser.ts";
import type { ShellConnection } from "./session/shell-connection.ts";

export interface ShellOptions {
  readonly server: string;
  /** How long a command waits for a connection. */
  readonly timeoutMs: number;
  readonly isJson: boolean;
  readonly console: Console;
  readonly paint: Painter;
  readonly open: OpenClient;
  /** The options of `open`. With them, `history` queries the other members for users and addresses. */
  readonly optionsFor?: (connectString: string) => ConnectOptions;
  /** Set if the session ends after one command. */
  readonly isSingleCommand?: boolean;
  readonly prompt?: HistoricalContext["prompt"];
}

/** The operations that a command can perform on the shell itself. */
export interface ShellControl {
  readonly options: ShellOptions;
  /** Runs a line from the history again. `numberText` is the argument of `redo`, as typed. */
  redo(numberText: string): Promise<void>;
  /** The last eleven lines with their numbers, this one included. */
  recentLines(): readonly { readonly number: number; readonly text: string | undefined }[];
  /** Whether events are printed. */
  printsEvents: boolean;
  /** Closes the session and opens a new one, on the same servers unless a connect string is given. */
  connect(connectString: string | undefined): Promise<void>;
  /** Closes the session. */
  close(): Promise<void>;
  /** Exits the shell with the previous command's exit code. */
  quit(): Promise<void>;
  /** The usage of all commands, or of one. */
  help(name: string | undefined): Promise<readonly string[]>;
}

/** What a command is given when it runs. */
export interface CommandContext extends ViewContext {
  readonly shell: ShellControl;
  /** The command's synopsis, for usage errors that the command detects itself. */
  readonly synopsis: string;
  readonly connection: ShellConnection;
}

/** A shell command. Each is in a file of `commands/`, and has a row in `command-table.ts`. */
export interface ShellCommand {
  readonly options?: OptionTable;
  /** The minimum number of arguments. With fewer, the shell prints the usage. */
  readonly argsMin: number;
  /** The maximum, by default `argsMin`. Extra arguments are ignored, as in Apache's shell, but with a warning. */
  readonly argsMax?: number;
  /** Whether one extra argument is valid in the syntax of ZooKeeper 3.4, and so needs no such warning. */
  readonly isLegacyArg?: (arg: string) => boolean;
  /**
   * Runs the command. With `--json` its result is printed, unless that is undefined.
   * @throws `CliError` or a client error. A client error is printed in Apache's wording with the path of the failed
   *   call. To show a different path, the command must catch it.
   */
  run(args: ParsedArgs, context: CommandContext): Promise<unknown>;
}

/** For commands of the shell itself, whose arguments are never options. */
export const LITERAL_ARGS: OptionTable = { rows: [], isLiteral: true };
