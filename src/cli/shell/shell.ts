import { oneLineJson } from "../../base/text.ts";
import { parseConnectTarget } from "../../client/connect-string.ts";
import { printableData } from "../../tools/printable.ts";
import { HISTORY_COMMANDS, type HistoryCommandName, isHistorical } from "../commands/history/usage.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { guardedClient } from "../session/guarded-client.ts";
import { jsonLine, viewOutput } from "../views/view-context.ts";
import type { CommandContext, ShellCommand, ShellControl, ShellOptions } from "./command.ts";
import { COMMANDS, type CommandRow, commandNamed, historicalRow, WRITE_COMMANDS } from "./command-table.ts";
import { adviceFor, isLibraryName, withQuotedData } from "./output/advice.ts";
import { commandError } from "./output/error-text.ts";
import { eventLines, type ShellEvent } from "./output/event-text.ts";
import { synopsis, usageLines } from "./output/usage.ts";
import { type ParsedArgs, parseOptions } from "./parsing/option-parser.ts";
import { takeJson } from "./parsing/program-arguments.ts";
import { tokenize } from "./parsing/tokenize.ts";
import { ShellConnection } from "./session/shell-connection.ts";
import { LineHistory } from "./terminal/line-history.ts";

/** The shell without its terminal. It runs commands and holds the session, the line history and the exit code. */
export class Shell implements ShellControl {
  readonly options: ShellOptions;
  readonly #history = new LineHistory();
  #connection: ShellConnection | undefined;
  #server: string;
  /** True if commands come from the prompt or a script rather than from the program's arguments. */
  #isSession = false;
  /** No command has used the connection yet. */
  #isUntried = true;
  #signal: AbortSignal = new AbortController().signal;
  /** The exit code of the last command. */
  exitCode: number = CliExit.ok;
  /** True once `quit` has run. */
  hasQuit = false;
  printsEvents = true;

  constructor(options: ShellOptions) {
    this.options = options;
    this.#server = options.server;
  }

  /** The current connection. The prompt shows its state, together with `server` and `number`. */
  get connection(): ShellConnection | undefined {
    return this.#connection;
  }

  get server(): string {
    return this.#server;
  }

  get number(): number {
    return this.#history.number;
  }

  /**
   * Opens the first session without waiting for the connection.
   * @throws MisuseError if the connect string is invalid
   */
  start(): void {
    this.#open(this.#server);
  }

  /** Implements `-waitforconnection`. @throws CallFailure if the client does not connect in time */
  async awaitConnection(): Promise<void> {
    const connection = this.#connection!;
    if (await connection.settles(this.options.timeoutMs)) return;
    await this.close();
    throw connection.lossError();
  }

  #open(server: string): void {
    const { open, console, isJson } = this.options;
    const warn = isJson ? undefined : (text: string): void => console.err(printableData(text));
    this.#connection = new ShellConnection(server, open, (event) => this.#printEvent(event), warn);
    this.#server = server;
    this.#isUntried = true;
  }

  /** Runs a line and records it in the history. An empty line is ignored. */
  async line(line: string, signal: AbortSignal = this.#signal): Promise<void> {
    if (line === "") return;
    this.#isSession = true;
    this.#history.begin(line);
    await this.runArgs(tokenize(line), signal);
    this.#history.end();
  }

  /** Runs a command, prints its output or error, and updates the exit code. */
  async runArgs(args: readonly string[], signal: AbortSignal = this.#signal): Promise<void> {
    this.#signal = signal;
    const { args: plain, isJson: wantsJson } = takeJson(args);
    const isJson = wantsJson || this.options.isJson;
    const before = this.exitCode;
    try {
      const exitCode = await this.#run(plain, isJson);
      this.exitCode = this.hasQuit ? before : exitCode;
    } catch (error) {
      const known = commandError(error);
      if (known === undefined) throw error;
      this.exitCode = known.exitCode;
      this.#printError(known, isJson);
      // Advice applies only to the current tree.
      if (!isJson && !isHistorical(plain[0] ?? "", plain.slice(1))) await this.#advise(known, plain);
    }
  }

  /** Runs a command, and returns its exit code unless it throws. */
  async #run([name = "", ...args]: readonly string[], isJson: boolean): Promise<number> {
    const row = isHistorical(name, args) ? historicalRow(name) : commandNamed(name);
    if (row === undefined) throw this.#unknown(name, isJson);
    const command = await row.load();
    if (row.kind === "control") await this.#execute(row, command, args, isJson);
    if (this.hasQuit || row.name === "help") return CliExit.ok;
    // A repeated command has already set the exit code.
    const exitCode = row.name === "redo" && args.length > 0 ? this.exitCode : CliExit.ok;
    if (this.#connection?.isAlive !== true && !this.#isNewRejection()) {
      this.#notConnected(isJson);
      return row.kind === "control" ? exitCode : CliExit.failed;
    }
    this.#isUntried = false;
    if (row.kind !== "control") await this.#execute(row, command, args, isJson);
    return exitCode;
  }

  async #execute(
    row: CommandRow,
    command: ShellCommand,
    args: readonly string[],
    isJson: boolean,
  ): Promise<void> {
    const parsed = parseOptions(args, command.options);
    if (parsed.args.length < command.argsMin) throw new CliError(synopsis(row, command));
    const surplus = surplusOf(command, parsed);
    if (surplus.length > 0 && WRITE_COMMANDS.has(row.name)) {
      // Apache's shell drops them, so `deleteall /app /old` deletes all of /app, and unquoted data loses words.
      const data = parsed.args.slice(1);
      const isText =
        row.name === "set"
          ? surplus.length === data.length - 1
          : row.name === "create" && !data[1]!.includes(":");
      const advice = isText ? `\nTry: ${withQuotedData([row.name, ...args], data)}` : "\nRemove them.";
      throw new CliError(`Nothing was changed, because of surplus arguments: ${surplus.join(" ")}${advice}`);
    }
    const { console, paint, timeoutMs } = this.options;
    const connection = this.#connection!;
    const signal = this.#signal;
    const context: CommandContext = {
      ...viewOutput(console, isJson),
      client: guardedClient(connection, timeoutMs, signal),
      connection,
      shell: this,
      synopsis: `${row.name} ${row.usage}`,
      paint,
      signal,
    };
    const value = await command.run(parsed, context);
    if (!isJson && surplus.length > 0)
      console.err(
        `Ignored: ${row.isSecret ? "the text after the space; use quotes to include spaces" : surplus.join(" ")}`,
      );
    if (value !== undefined) context.emit(value);
  }

  /**
   * Whether authentication failed before the first command. That command still runs, so that it reports the reason
   * regardless of timing, instead of printing `Not connected`.
   */
  #isNewRejection(): boolean {
    return this.#isUntried && this.#connection?.state === "authFailed";
  }

  #unknown(name: string, isJson: boolean): CliError {
    // The usage would bury the hint that follows for a name from a client library.
    if (!isJson && !isLibraryName(name)) for (const line of usageLines()) this.options.console.err(line);
    return new CliError(`Command not found: Command not found ${name}`, CliExit.unknownCommand);
  }

  #notConnected(isJson: boolean): void {
    this.options.console.out(
      isJson ? JSON.stringify({ error: { message: "Not connected" } }) : "Not connected",
    );
    if (!isJson) this.options.console.err("Try: connect");
  }

  #printError({ message, code, exitCode }: CliError, isJson: boolean): void {
    const { console, paint } = this.options;
    if (isJson) console.err(jsonLine({ error: { message, code, exitCode } }));
    else
      for (const line of message.split("\n"))
        console.err(line && paint.red(paint.isTerminal ? printableData(line) : line));
  }

  /** Prints a suggested correction after Apache's error message. */
  async #advise(error: CliError, line: readonly string[]): Promise<void> {
    const { console } = this.options;
    const client = this.#connection?.client;
    const exists = async (path: string): Promise<boolean> => (await client?.exists(path)) !== null;
    try {
      const { chroot } = parseConnectTarget(this.#server);
      if (error.code === "NONODE" && chroot !== "" && !(await exists("/"))) {
        // If the chroot is missing, every path fails with NONODE.
        console.err(`The chroot ${chroot} does not exist: connect without it, and create it first`);
        return;
      }
      const advice = await adviceFor(error, line, { exists, isSession: this.#isSession });
      if (advice !== undefined) console.err(`Try: ${advice}`);
    } catch (failure) {
      // Advice is optional. If the connection is lost or a lookup is denied, the original error is enough.
      if (commandError(failure) === undefined) throw failure;
    }
  }

  #printEvent(event: ShellEvent): void {
    const { console, paint, isJson } = this.options;
    // JSON consumers expect command results and see connection problems as errors, so skip connection events.
    if (!this.printsEvents || (isJson && event.type === "None")) return;
    if (isJson) console.out(oneLineJson({ event }));
    else for (const line of eventLines(event)) console.out(line === "" ? line : paint.cyan(line));
  }

  // The methods below implement ShellControl.

  async redo(numberText: string): Promise<void> {
    await this.runArgs(tokenize(this.#history.redo(numberText)));
  }

  recentLines(): readonly { readonly number: number; readonly text: string | undefined }[] {
    return this.#history.recent();
  }

  async connect(connectString: string | undefined): Promise<void> {
    // Validate first, so that an invalid connect string does not close the current session.
    if (connectString !== undefined) parseConnectTarget(connectString);
    if (this.#connection?.isAlive === true) await this.close();
    this.#open(connectString ?? this.#server);
  }

  async close(): Promise<void> {
    await this.#connection?.close();
    this.#printEvent({ state: "Closed", type: "None", path: null });
  }

  async quit(): Promise<void> {
    this.hasQuit = true;
    if (this.#connection?.isAlive === true) await this.close();
  }

  /** Closes the session without printing an event. */
  async end(): Promise<void> {
    await this.#connection?.close();
  }

  async help(name: string | undefined): Promise<readonly string[]> {
    if (name === undefined) return usageLines();
    const row = commandNamed(name);
    if (row === undefined) throw new CliError(`There is no command "${name}"`, CliExit.unknownCommand);
    const lines = synopsis({ ...row, listsOptions: true }, await row.load())
      .trimEnd()
      .split("\n");
    const hasHistoricalForm = Object.hasOwn(HISTORY_COMMANDS, name) && name !== "undo";
    return hasHistoricalForm
      ? [...lines, `${name} ${HISTORY_COMMANDS[name as HistoryCommandName].join(" # ")}`]
      : lines;
  }
}

/** The arguments that a command has no use for. */
function surplusOf({ argsMin, argsMax = argsMin, isLegacyArg }: ShellCommand, parsed: ParsedArgs): string[] {
  const next = parsed.args[argsMax];
  // The option -v replaces the version argument of ZooKeeper 3.4.
  const isLegacy = next !== undefined && !parsed.has("v") && isLegacyArg?.(next);
  return parsed.args.slice(isLegacy ? argsMax + 1 : argsMax);
}

/** Names that tab completion offers. */
export const COMMAND_NAMES: readonly string[] = COMMANDS.map((row) => row.name).sort();
