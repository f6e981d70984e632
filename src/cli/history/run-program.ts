import type { Output } from "../output.ts";
import { CommandError, ShellExit } from "../shell/command-error.ts";
import { plainConsole } from "../shell/output/console.ts";
import { commandError } from "../shell/output/error-text.ts";
import { painter } from "../shell/output/painter.ts";
import { readArguments, takeJson } from "../shell/parsing/program-arguments.ts";
import { terminalPrompt } from "../shell/terminal/terminal-prompt.ts";
import type { HistoricalContext } from "./historical-context.ts";
import { type LongOptions, takeLongOptions } from "./long-options.ts";
import { askFiles } from "./query-files.ts";
import { runHistorical } from "./run-historical.ts";
import { type HistoryCommandName, isHistorical } from "./usage.ts";

type Variables = Readonly<Record<string, string | undefined>>;
type Terminal = Pick<HistoricalContext, "console" | "paint" | "isJson" | "prompt">;

const FILE_OPTIONS = ["data-dir", "data-log-dir", "index-dir", "audit-log"];
const SERVER_OPTIONS = ["server", "auth", "client-configuration"];

/** `menagerie history`, `get`, `ls`, `tree`, `export`, `diff` and `undo`. Resolves with the exit code. */
export async function runProgram(
  name: HistoryCommandName,
  given: readonly string[],
  variables: Variables,
  output: Output,
  prompt: HistoricalContext["prompt"] = terminalPrompt(),
): Promise<number> {
  const { args, isJson } = takeJson(given.map((arg) => (arg === "-server" ? "--server" : arg)));
  const terminal = {
    console: plainConsole(output),
    paint: painter(process.stdout.isTTY === true, variables),
    isJson,
    prompt,
  };
  try {
    const options = readOptions(name, args);
    if (!options.has("data-dir") || options.has("server"))
      return await runOnServer(name, options, terminal, variables);
    const { signal } = new AbortController();
    await runHistorical(name, options.rest, {
      ...terminal,
      ask: askFiles(options),
      client: undefined,
      signal,
    });
    return ShellExit.ok;
  } catch (error) {
    const known = commandError(error);
    if (known === undefined) throw error;
    const { message, code, exitCode } = known;
    terminal.console.err(isJson ? JSON.stringify({ error: { message, code, exitCode } }) : message);
    return exitCode;
  }
}

function readOptions(name: HistoryCommandName, args: readonly string[]): LongOptions {
  const options = takeLongOptions(args, [...FILE_OPTIONS, ...SERVER_OPTIONS]);
  const aboutFiles = FILE_OPTIONS.find(options.has);
  if (aboutFiles !== undefined && !options.has("data-dir"))
    throw new CommandError(`--${aboutFiles} needs --data-dir`);
  if (aboutFiles !== undefined && options.has("server") && name !== "undo")
    throw new CommandError("Give either --data-dir or --server");
  return options;
}

async function runOnServer(
  name: HistoryCommandName,
  options: LongOptions,
  terminal: Terminal,
  variables: Variables,
): Promise<number> {
  const [{ connectLazily }, { clientSettings }, { Shell }] = await Promise.all([
    import("../../client/connect.ts"),
    import("../shell/session/client-settings.ts"),
    import("../shell/shell.ts"),
  ]);
  const args = { ...readArguments([]), clientConfiguration: options.value("client-configuration") };
  const settings = await clientSettings(args, variables);
  const auth = (
    options.has("auth") || !variables.MENAGERIE_AUTH ? options.values("auth") : [variables.MENAGERIE_AUTH]
  ).map(credentialOf);
  const shell = new Shell({
    ...terminal,
    server: options.value("server") ?? args.server,
    timeoutMs: settings.timeoutMs,
    open: (servers, log) => connectLazily(servers, { ...settings.options, auth, log }),
    queryHistory: options.has("data-dir") ? askFiles(options) : undefined,
  });
  if (options.has("data-dir") && /\/./.test(shell.server))
    throw new CommandError("The files have full paths, so --server must have no chroot");
  shell.printsEvents = false;
  shell.start();
  try {
    const isPast: boolean = ["history", "diff", "undo"].includes(name) || isHistorical(name, options.rest);
    await (isPast ? shell.past(name, options.rest, terminal.isJson) : shell.runArgs([name, ...options.rest]));
    return shell.exitCode;
  } finally {
    await shell.end();
  }
}

function credentialOf(auth: string): { scheme: string; auth: string } {
  if (!auth.includes(":")) throw new CommandError("Write --auth and MENAGERIE_AUTH like USER:PASSWORD");
  return { scheme: "digest", auth };
}
