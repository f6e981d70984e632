import { connectLazily } from "../../client/connect.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags, SessionFlags } from "../frame/flags.ts";
import { plainConsole } from "../output.ts";
import { painter } from "../print/painter.ts";
import { CommandConnection, type OpenClient } from "../session/connection.ts";
import { guardedClient } from "../session/guarded-client.ts";
import { type ViewContext, viewOutput } from "../views/view-context.ts";

/** The session timeout, and how long a command waits for a connection. */
const TIMEOUT_MS = 30_000;

/** The session of one command of `menagerie`. */
export interface SessionContext extends ViewContext {
  readonly connection: CommandConnection;
}

/** Runs `work` on a connection of its own, which is closed afterwards. A call fails once every server has been tried. */
export async function withConnection<T>(
  { flags, variables }: Pick<Invocation<ConnectionFlags>, "flags" | "variables">,
  options: ConnectOptions,
  work: (connection: CommandConnection) => Promise<T>,
): Promise<T> {
  const all: ConnectOptions = {
    sessionTimeoutMs: TIMEOUT_MS,
    afterExpiry: "end",
    backoff: { initialMs: 50, maxMs: 2000 },
    ...connectOptionsOf(flags, variables),
    ...options,
  };
  const open: OpenClient = (servers, log) => connectLazily(servers, { ...all, log });
  const connection = new CommandConnection(serverOf(flags, variables), open);
  try {
    return await work(connection);
  } finally {
    await connection.close();
  }
}

/** Runs `work` in a session of its own, and prints its result with `--json`. */
export function withSession(
  invocation: Invocation<SessionFlags>,
  work: (context: SessionContext) => Promise<unknown>,
): Promise<number> {
  const { flags, variables, output } = invocation;
  return withConnection(invocation, {}, async (connection) => {
    const interrupt = new AbortController();
    const { signal } = interrupt;
    // Ctrl-C closes the session properly. A second one exits the process.
    const abort = (): void => interrupt.abort();
    process.once("SIGINT", abort);
    const context = {
      ...viewOutput(plainConsole(output), flags.json === true, output.out),
      connection,
      client: guardedClient(connection, TIMEOUT_MS, signal),
      paint: painter(process.stdout.isTTY === true, variables),
      signal,
    };
    try {
      const result = await work(context);
      if (result !== undefined) context.emit(result);
      return CliExit.ok;
    } finally {
      process.removeListener("SIGINT", abort);
    }
  });
}
