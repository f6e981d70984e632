import { connectLazily } from "../../client/connect.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { painter } from "../print/painter.ts";
import { CommandConnection } from "../session/connection.ts";
import { cliErrorOf } from "../session/failure.ts";
import { guardedClient } from "../session/guarded-client.ts";
import type { ViewContext } from "../views/view-context.ts";
import { jsonLine } from "../views/view-context.ts";
import { MENAGERIE_WORDING } from "./wording.ts";

/** The session timeout, and how long a command waits for a connection. */
const TIMEOUT_MS = 30_000;

/** The flags of every command that opens a session. */
export interface SessionFlags extends ConnectionFlags {
  readonly json?: boolean;
}

/** The session of one command of `menagerie`. */
export interface SessionContext extends ViewContext {
  readonly connection: CommandConnection;
}

/** Starts to connect. A call fails once every server has been tried. */
export function openConnection(server: string, options: ConnectOptions): CommandConnection {
  const all: ConnectOptions = {
    sessionTimeoutMs: TIMEOUT_MS,
    afterExpiry: "end",
    backoff: { initialMs: 50, maxMs: 2000 },
    ...options,
  };
  return new CommandConnection(server, (servers, log) => connectLazily(servers, { ...all, log }));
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
    const emit = (value: unknown): void => (isJson ? output.out(`${jsonLine(value)}\n`) : undefined);
    try {
      const result = await work({
        connection,
        client: guardedClient(connection, TIMEOUT_MS, signal),
        out: (line) => (isJson ? undefined : output.out(`${line}\n`)),
        err: (line) => (isJson ? undefined : output.err(`${line}\n`)),
        outBytes: (bytes) => (isJson ? undefined : output.out(bytes)),
        emit,
        isJson,
        paint: painter(process.stdout.isTTY === true, variables),
        signal,
      });
      if (result !== undefined) emit(result);
      return CliExit.ok;
    } finally {
      process.removeListener("SIGINT", abort);
      await connection.close();
    }
  });
}

/** Converts the errors of the client and of the actions into a CliError. */
export async function withPlainErrors(work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    throw cliErrorOf(error, MENAGERIE_WORDING) ?? error;
  }
}
