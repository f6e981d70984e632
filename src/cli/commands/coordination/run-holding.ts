import { hostname } from "node:os";
import type { Client } from "../../../client/client.ts";
import { STOP_TIME } from "../../../recipes/holds/grace.ts";
import type { Hold } from "../../../recipes/holds/hold.ts";
import type { LostError } from "../../../recipes/holds/lost-error.ts";
import { printable } from "../../../tools/printable.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { menagerieError } from "../../frame/wording.ts";
import { printResult } from "../../print/output.ts";
import type { CommandConnection } from "../../session/connection.ts";
import { rejectOtherUser } from "./other-users.ts";
import {
  exitCodeOfSignal,
  forwardedSignals,
  hasControllingTerminal,
  SupervisedCommand,
} from "./supervised-command.ts";

/** The flags of `lock`, `elect` and `once`. Times are in seconds. */
export interface HoldFlags extends SessionFlags {
  readonly wait?: number;
  readonly id?: string;
  readonly sessionTimeout: number;
  readonly killAfter?: number;
  readonly onSuspended?: "stop" | "grace";
  readonly waitFor: "command" | "output" | "all";
  readonly list?: boolean;
}

/** From sysexits.h, because commands rarely use these themselves. */
export const HoldExit = { notAcquired: 75, lost: 76 } as const;

export function idOf({ id }: HoldFlags): string {
  return id ?? `${hostname()}:${process.pid}`;
}

/** Says why no server can be reached, or returns undefined while one is connected. */
export function connectionTrouble(connection: CommandConnection): string | undefined {
  return connection.state === "connected" ? undefined : menagerieError(connection.lossError())?.message;
}

/**
 * Runs the user's command for as long as a hold lasts, forwards signals to it, and resolves with its exit code.
 * @param subject names the hold in messages, such as "the lock /locks/deploy"
 * @param acquire resolves with the exit code if there is nothing to do
 * @param onStarted is called if the command's program could be started
 */
export async function runHolding(
  invocation: Invocation<HoldFlags>,
  client: Client,
  subject: string,
  acquire: (signal: AbortSignal) => Promise<Hold | number>,
  onStarted?: () => void,
): Promise<number> {
  const { flags, trailing, variables } = invocation;
  if (trailing.length > 0) rejectOtherUser(trailing[0]!, variables);
  const interrupt = new AbortController();
  let command: SupervisedCommand | undefined;
  const onSignal = (signal: NodeJS.Signals): void =>
    void (command ? command.signal(signal) : interrupt.abort(signal));
  const signals = forwardedSignals(variables);
  for (const signal of signals) process.on(signal, onSignal);
  const reload = (): void => void (command?.handlesHangup && command.signal("SIGHUP"));
  if (!signals.includes("SIGHUP") && !hasControllingTerminal()) process.on("SIGHUP", reload);
  // SIGUSR1 asks a daemon to reopen its logs. That must not end a standby whose command has not started.
  const reopenLogs = (): void => command?.signal("SIGUSR1");
  process.on("SIGUSR1", reopenLogs);
  // Ctrl-Z would suspend only this process, and the command would outlive the session.
  const ignore = (): void => {};
  process.on("SIGTSTP", ignore);
  try {
    const hold = await acquire(interrupt.signal).catch((error) => {
      if (interrupt.signal.aborted) return CliExit.failed;
      throw error;
    });
    if (interrupt.signal.aborted) return exitCodeOfSignal(interrupt.signal.reason);
    if (typeof hold === "number") return hold;
    const killAfterMs = trailing.length === 0 ? 0 : limitStop(invocation, client);
    const lost = abortOf(hold.signal);
    const fencingToken = String(hold.fencingToken);
    let outcome = "";
    if (trailing.length === 0) {
      printResult(invocation, { leader: idOf(flags), fencingToken }, [idOf(flags)]);
      await Promise.race([lost, abortOf(interrupt.signal)]);
      if (hold.isHeld) return CliExit.ok;
    } else if (hold.isHeld) {
      command = new SupervisedCommand(
        trailing,
        { ...variables, MENAGERIE_FENCING_TOKEN: fencingToken },
        {
          onWarning: (text) => invocation.output.err(`${printable(text)}\n`),
          allowsBackground: flags.waitFor === "command",
          awaitsServices: flags.waitFor === "all",
        },
      );
      if (command.hasStarted) onStarted?.();
      const exitCode = await Promise.race([command.exitCode, lost]);
      if (exitCode !== undefined && hold.isHeld) return exitCode;
      const { unkillable } = command;
      if (unkillable !== undefined)
        invocation.output.err(
          `Warning: cannot kill another user's ${unkillable}. Put sudo before menagerie, and not inside the command.\n`,
        );
      await command.stop(killAfterMs);
      outcome =
        unkillable === undefined ? " The command was stopped." : " The command may have run on without it.";
    }
    const loss: LostError | undefined = hold.signal.reason;
    // The other reasons explain themselves.
    const cause = loss?.reason === "suspended" ? `suspended: ${loss.detail}` : loss?.reason;
    throw new CliError(`Lost ${subject} (${cause}).${outcome}`, HoldExit.lost, "LOST");
  } finally {
    for (const signal of signals) process.removeListener(signal, onSignal);
    process.removeListener("SIGHUP", reload);
    process.removeListener("SIGUSR1", reopenLogs);
    process.removeListener("SIGTSTP", ignore);
  }
}

/**
 * Returns the delay between SIGTERM and SIGKILL. A lost hold leaves only a part of the session's timeout for that. The
 * servers may have granted another timeout than the flag names.
 */
function limitStop({ flags, output }: Invocation<HoldFlags>, client: Client): number {
  const stopMs = client.shortestTimeoutMs * STOP_TIME;
  if (flags.killAfter === undefined) return stopMs;
  const killAfterMs = flags.killAfter * 1000;
  if (killAfterMs > Math.ceil(stopMs))
    output.err(
      `Warning: the session timeout leaves ${Math.round(stopMs)} ms to stop, but --kill-after is longer. A command that stops slowly may overlap the next one. Lower --kill-after, or raise --session-timeout.\n`,
    );
  return killAfterMs;
}

function abortOf(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener("abort", () => resolve(undefined), { once: true });
  });
}
