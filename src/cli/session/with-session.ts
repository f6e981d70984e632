import { connectLazily } from "../../client/connect.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { RENEWED_DEADLINES } from "../../client/renewed-deadlines.ts";
import { printableData } from "../../tools/printable.ts";
import { CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, requireUsableTls, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags, SessionFlags } from "../frame/flags.ts";
import { plainConsole } from "../print/output.ts";
import { painter } from "../print/painter.ts";
import { endBySignal } from "../process/end-on-signal.ts";
import { jsonLine, type ViewContext, viewOutput } from "../views/view-context.ts";
import { type ClockUse, clockWarning, wrongClock } from "./clock-warning.ts";
import { CommandConnection, type OpenClient } from "./connection.ts";
import { guardedClient } from "./guarded-client.ts";

/** The session timeout, and how long a command waits for a connection. */
const TIMEOUT_MS = 30_000;
/** How long after SIGTERM a command waits for the replies to its writes. */
const LAST_REPLIES_MS = 1000;
/** How long after SIGTERM the process ends, even if it has not reported. */
const TERMINATION_MS = 5000;

/** The session of one command of `menagerie`. */
export interface SessionContext extends ViewContext {
  readonly connection: CommandConnection;
  /** The `jute.maxbuffer` of the client, if it is configured. */
  readonly requestBytesMax: number | undefined;
  /** The credentials of the session. A file with them may be a pipe, which cannot be read again. */
  readonly auth: ConnectOptions["auth"];
  /**
   * From now on SIGTERM interrupts the command as Ctrl-C does, and ends the process only after the command has reported.
   * It is for work that can stop midway. Other commands keep the default, which also ends a blocked process.
   */
  deferTermination(): void;
  /** Waits for a connection. If this machine's clock is far from the server's, it refuses a change, or else warns. */
  checkClock(use: ClockUse): Promise<void>;
}

/** A command without an output prints no warnings. */
interface ConnectingCommand
  extends Pick<Invocation<ConnectionFlags & { readonly json?: boolean | undefined }>, "flags" | "variables"> {
  readonly output?: Invocation<ConnectionFlags>["output"];
}

/** Runs `work` on a connection of its own, which is closed afterwards. A call fails once every server has been tried. */
export async function withConnection<T>(
  { flags, variables, output }: ConnectingCommand,
  options: ConnectOptions,
  work: (connection: CommandConnection, options: ConnectOptions) => Promise<T>,
): Promise<T> {
  const all: ConnectOptions = {
    ...RENEWED_DEADLINES,
    sessionTimeoutMs: TIMEOUT_MS,
    afterExpiry: "end",
    backoff: { initialMs: 50, maxMs: 2000 },
    ...connectOptionsOf(flags, variables),
    ...options,
  };
  await requireUsableTls(all);
  const open: OpenClient = (servers, log) => connectLazily(servers, { ...all, log });
  const warn = (text: string): void => output?.err(warningLine(text, flags.json));
  const connection = new CommandConnection(serverOf(flags, variables), open, warn);
  try {
    return await work(connection, all);
  } finally {
    await connection.close();
  }
}

function warningLine(text: string, isJson: boolean | undefined): string {
  return `${isJson ? jsonLine({ type: "note", text }) : `Warning: ${printableData(text)}`}\n`;
}

/** Runs `work` in a session of its own, and prints its result with `--json`. */
export function withSession(
  invocation: Invocation<SessionFlags>,
  work: (context: SessionContext) => Promise<unknown>,
  options: ConnectOptions = {},
): Promise<number> {
  const { flags, variables, output } = invocation;
  return withConnection(invocation, options, async (connection, { requestBytesMax, auth, tls }) => {
    const interrupt = new AbortController();
    const { signal } = interrupt;
    // Ctrl-C closes the session properly. A second one exits the process.
    const abort = (): void => interrupt.abort();
    process.once("SIGINT", abort);
    let isTerminated = false;
    // This fails the pending calls at once. Closing the session would wait for the server.
    const disconnect = () => connection.client.close({ session: "keep" });
    const terminate = (): void => {
      // timeout(1) sends its signal twice.
      if (isTerminated) return;
      isTerminated = true;
      abort();
      setTimeout(disconnect, LAST_REPLIES_MS);
      setTimeout(() => process.exit(), TERMINATION_MS);
      process.once("exit", () => {
        process.removeListener("SIGTERM", terminate);
        endBySignal("SIGTERM");
      });
    };
    const context = {
      ...viewOutput(plainConsole(output), flags.json === true, output.out),
      connection,
      requestBytesMax,
      auth,
      client: guardedClient(connection, TIMEOUT_MS, signal),
      paint: painter(process.stdout.isTTY === true, variables),
      signal,
      deferTermination: () => void process.on("SIGTERM", terminate),
      async checkClock({ changesData }: ClockUse) {
        await connection.ready(TIMEOUT_MS, undefined, signal);
        const warning = await clockWarning(connection.client, { tls });
        if (warning === undefined) return;
        if (changesData) throw wrongClock(warning);
        output.err(warningLine(warning, flags.json));
      },
    };
    try {
      const result = await work(context);
      if (result !== undefined) context.emit(result);
      return CliExit.ok;
    } finally {
      process.removeListener("SIGINT", abort);
      if (isTerminated) await disconnect();
      else process.removeListener("SIGTERM", terminate);
    }
  });
}
