// What `export --watch` and `watch -- COMMAND` share: a session that outlasts outages, and the user's command.

import type { ChangeWatch } from "../../../actions/follow/change-watch.ts";
import { followChanges } from "../../../actions/follow/follow-changes.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { menagerieError } from "../../frame/wording.ts";
import { stopSignals } from "../../process/end-on-signal.ts";
import { CallFailure } from "../../session/failure.ts";
import { guardedClient } from "../../session/guarded-client.ts";
import { withConnection } from "../../session/with-session.ts";
import { jsonLine, type ViewContext } from "../../views/view-context.ts";
import { SupervisedCommand } from "../coordination/supervised-command.ts";

/** How often a running command is checked for changes that wait for it. */
const SLOW_COMMAND_MS = 5000;
/** How long a call waits for a connection before the outage is reported. */
const CONNECT_MS = 10_000;
/** The time between SIGTERM and SIGKILL for a command that is running when the process is stopped. */
const GRACE_MS = 5000;

export interface FollowSession extends Pick<ViewContext, "client" | "signal"> {
  /** Runs `refresh`, and then the command if that reports a change, until the process is stopped. */
  follow(watch: ChangeWatch, refresh: () => Promise<boolean>): Promise<void>;
}

/** Runs `work` with a client that opens a new session after an expiry. A stop signal aborts its signal. */
export function withFollowSession(
  invocation: Invocation<SessionFlags>,
  work: (session: FollowSession) => Promise<void>,
): Promise<number> {
  return withConnection(invocation, { afterExpiry: "newSession" }, async (connection) => {
    const stopped = new AbortController();
    const { signal } = stopped;
    const stop = (): void => {
      stopped.abort();
      // This fails the calls that wait for a server.
      void connection.client.close();
    };
    const onFailure = (error: unknown, retryMs: number): void => {
      if (connection.state === "authFailed") throw new CallFailure("AUTHFAILED");
      const known = knownError(error);
      if (known === undefined || known.code === "UNIMPLEMENTED") throw error;
      warn(invocation, `${known.message}\nTrying again in ${retryMs / 1000} s.`);
    };
    const signals = stopSignals(invocation.variables);
    for (const name of signals) process.on(name, stop);
    try {
      await work({
        client: guardedClient(connection, CONNECT_MS, signal),
        signal,
        follow: (watch, refresh) =>
          followChanges(
            watch,
            { refresh, react: () => runCommand(invocation, watch, signal), onFailure },
            signal,
          ),
      });
      return CliExit.ok;
    } finally {
      for (const name of signals) process.off(name, stop);
    }
  });
}

/** Prints on standard error, also with `--json`, because a command that keeps running has no result to add it to. */
export function warn({ flags, output }: Invocation<SessionFlags>, text: string): void {
  output.err(
    `${flags.json ? jsonLine({ type: "note", text }) : text.split("\n").map(printableData).join("\n")}\n`,
  );
}

/** Words an error of the client, of an action or of the file system. Returns undefined for a bug. */
export function knownError(error: unknown): CliError | undefined {
  const { syscall, message, code } = error as NodeJS.ErrnoException;
  return syscall === undefined ? menagerieError(error) : new CliError(message, CliExit.failed, code);
}

async function runCommand(
  invocation: Invocation<SessionFlags>,
  watch: ChangeWatch,
  signal: AbortSignal,
): Promise<void> {
  const { trailing, variables } = invocation;
  if (trailing.length === 0) return;
  const command = new SupervisedCommand(trailing, variables, {
    allowsBackground: true,
    onWarning: (text) => warn(invocation, text),
  });
  let stopping: Promise<void> | undefined;
  const stop = (): void => {
    stopping = command.stop(GRACE_MS).catch(() => {});
  };
  signal.addEventListener("abort", stop);
  const timer = setInterval(() => {
    if (watch.hasChanges)
      warn(invocation, `Further changes are waiting, because ${trailing[0]} is still running.`);
  }, SLOW_COMMAND_MS);
  try {
    const exitCode = await command.exitCode;
    if (exitCode !== 0) throw new CliError(`${trailing[0]} failed with exit code ${exitCode}.`);
  } finally {
    clearInterval(timer);
    signal.removeEventListener("abort", stop);
    await stopping;
  }
}
