import { connectLazily } from "../../client/connect.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { InvalidQueryError } from "../../history/history-errors.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { painter } from "../print/painter.ts";
import { ShellConnection } from "../session/connection.ts";
import { guardedClient } from "../session/guarded-client.ts";
import type { CommandContext, ShellCommand } from "../shell/command.ts";
import { commandError } from "../shell/output/error-text.ts";
import { type ShellOptionValues, toParsedArgs } from "../shell/parsing/option-parser.ts";
import { plainWording } from "./plain-wording.ts";

/** The session timeout, and how long a command waits for a connection. */
const TIMEOUT_MS = 30_000;

/** The flags of every command that opens a session. */
export interface SessionFlags extends ConnectionFlags {
  readonly json?: boolean;
}

/** What the shell's commands need, for one command of `menagerie`. */
export interface SessionContext extends CommandContext {
  readonly connection: ShellConnection;
}

/** Starts to connect. A call fails once every server has been tried. */
export function openConnection(server: string, options: ConnectOptions): ShellConnection {
  const all: ConnectOptions = {
    sessionTimeoutMs: TIMEOUT_MS,
    afterExpiry: "end",
    backoff: { initialMs: 50, maxMs: 2000 },
    ...options,
  };
  return new ShellConnection(
    server,
    (servers, log) => connectLazily(servers, { ...all, log }),
    () => {},
  );
}

/** Runs `work` in a session of its own, and prints its result with `--json`. @throws CliError */
export function withSession(
  { flags, variables, output }: Invocation<SessionFlags>,
  work: (context: SessionContext) => Promise<unknown>,
): Promise<number> {
  return withPlainErrors(async () => {
    const connection = openConnection(serverOf(flags, variables), connectOptionsOf(flags, variables));
    const isJson = flags.json === true;
    const interrupt = new AbortController();
    const { signal } = interrupt;
    // Ctrl-C closes the session properly. A second one exits the process.
    const abort = (): void => interrupt.abort();
    process.once("SIGINT", abort);
    const emit = (value: unknown): void => (isJson ? output.out(`${JSON.stringify(value)}\n`) : undefined);
    try {
      const context: Omit<SessionContext, "shell"> = {
        connection,
        client: guardedClient(connection, TIMEOUT_MS, signal),
        out: (line) => (isJson ? undefined : output.out(`${line}\n`)),
        err: (line) => (isJson ? undefined : output.err(`${plainWording(line)}\n`)),
        emit,
        isJson,
        synopsis: "",
        paint: painter(process.stdout.isTTY === true, variables),
        watcher: (kind, path) => connection.watcher(kind, path),
        signal,
      };
      // Only the commands that control the shell itself use `shell`.
      const result = await work(context as SessionContext);
      if (result !== undefined) emit(result);
      return CliExit.ok;
    } finally {
      process.removeListener("SIGINT", abort);
      await connection.close();
    }
  });
}

/** Converts the errors of the client and of the shell's commands into a CliError. */
export async function withPlainErrors(work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof InvalidQueryError) throw new CliError(error.message);
    const known = commandError(error);
    throw known === undefined ? error : new CliError(plainWording(known.message), known.exitCode, known.code);
  }
}

/** Runs a command of the shell with arguments that are already parsed. */
export function runShellCommand(
  command: ShellCommand,
  args: readonly string[],
  options: ShellOptionValues,
  context: CommandContext,
): Promise<unknown> {
  return command.run(toParsedArgs(args, options), context);
}
