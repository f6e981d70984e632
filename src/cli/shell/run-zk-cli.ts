import { connectLazily } from "../../client/connect.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { CliExit } from "../frame/cli-error.ts";
import { terminalPrompt } from "../frame/terminal-prompt.ts";
import { type Output, processOutput } from "../output.ts";
import { plainConsole } from "../print/console.ts";
import { painter } from "../print/painter.ts";
import type { OpenClient } from "../session/connection.ts";
import { commandError } from "./output/error-text.ts";
import { eventLines, stateEvent } from "./output/event-text.ts";
import { type ProgramArguments, readArguments } from "./parsing/program-arguments.ts";
import { awaitConnection } from "./session/await-connection.ts";
import { clientSettings } from "./session/client-settings.ts";
import { Shell, type ShellOptions } from "./shell.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/** What `menagerie cli` adds to the client properties. */
type ShellAccess = Pick<ConnectOptions, "tls" | "auth">;

/** The shell's input and output. */
export interface ShellStreams {
  /** The source of commands in a session. It is not read when a single command is run. */
  readonly input: NodeJS.ReadableStream;
  readonly output: Output;
  /** Whether both input and output are a terminal. */
  readonly isTerminal: boolean;
}

/**
 * Returns the process's streams. stdin is accessed lazily, because that takes 3 ms and a single command never reads.
 */
function processStreams(): ShellStreams {
  return {
    get input() {
      return process.stdin;
    },
    output: processOutput,
    get isTerminal() {
      return process.stdout.isTTY === true && process.stdin.isTTY === true;
    },
  };
}

/** Runs the shell with the given arguments, as a single command or as a session. Resolves with the exit code. */
export async function runZkCli(
  args: readonly string[],
  variables: Variables,
  streams: ShellStreams = processStreams(),
  access: ShellAccess = {},
): Promise<number> {
  const parsed = readArguments(args);
  try {
    if (parsed.isHelp) return await showHelp(streams.output);
    return await runShell(parsed, variables, streams, access);
  } catch (error) {
    const known = commandError(error);
    if (known === undefined) throw error;
    streams.output.err(`${known.message}\n`);
    return known.exitCode;
  }
}

async function showHelp(output: Output): Promise<number> {
  const { helpText } = await import("./output/help-text.ts");
  output.out(helpText());
  return CliExit.ok;
}

async function runShell(
  parsed: ProgramArguments,
  variables: Variables,
  streams: ShellStreams,
  { tls, auth }: ShellAccess,
): Promise<number> {
  const { output } = streams;
  if (!parsed.isJson) output.out(`Connecting to ${parsed.server}\n`);
  if (parsed.ignored.length > 0) output.err(`Ignored: ${parsed.ignored.join(" ")}\n`);
  // Machines with Kerberos give every user a JAAS file, so Apache's shell continues without a login.
  const continueWithoutSasl = (reason: string): void => {
    output.err(`Continuing without SASL: ${reason}\n`);
    if (!parsed.isJson) output.out(`${eventLines(stateEvent("authFailed")!).join("\n")}\n`);
  };
  const ignore = (key: string): void => output.err(`Ignored: ${key}\n`);
  const { options, timeoutMs } = await clientSettings(parsed, variables, ignore, continueWithoutSasl);
  const optionsFor = (connectString: string) => ({
    ...options,
    ...(tls && { tls: { ...options.tls, ...tls } }),
    // The credentials are meant for these servers, and not for those of a later `connect`.
    ...(connectString === parsed.server && { auth }),
  });
  const open: OpenClient = (connectString, log) =>
    connectLazily(connectString, { ...optionsFor(connectString), log });
  const base = {
    server: parsed.server,
    timeoutMs,
    isJson: parsed.isJson,
    paint: painter(process.stdout.isTTY === true, variables),
    open,
    optionsFor,
  };
  if (parsed.command.length > 0) return runOnce(parsed, base, output);
  if (parsed.problem !== undefined) output.err(`${parsed.problem}\n`);
  if (streams.isTerminal) {
    const { runInteractive } = await import("./terminal/interactive.ts");
    return runInteractive(base, parsed.waitsForConnection, variables);
  }
  const { runPiped } = await import("./terminal/piped.ts");
  return runPiped(base, parsed.waitsForConnection, streams.input, output);
}

/** Runs one command whose arguments the system shell has already split. Ctrl-C aborts it and closes the session. */
async function runOnce(
  parsed: ProgramArguments,
  options: Omit<ShellOptions, "console">,
  output: Output,
): Promise<number> {
  const shell = new Shell({ ...options, console: plainConsole(output), prompt: terminalPrompt() });
  const interrupt = new AbortController();
  const abort = (): void => interrupt.abort();
  process.once("SIGINT", abort);
  shell.start();
  try {
    if (parsed.waitsForConnection) await awaitConnection(shell, options.timeoutMs);
    await shell.runArgs(parsed.command, interrupt.signal);
  } finally {
    process.removeListener("SIGINT", abort);
    await shell.end();
  }
  return shell.exitCode;
}
