import { hostname } from "node:os";
import type { Client } from "../../../client/client.ts";
import { AbortedError, DeadlineError } from "../../../client/errors.ts";
import type { Hold } from "../../../recipes/hold.ts";
import { Lock } from "../../../recipes/lock.ts";
import { printable } from "../../../tools/printable.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { printResult } from "../../print/output.ts";
import { withConnection } from "../../session/with-session.ts";
import {
  exitCodeOfSignal,
  forwardedSignals,
  hasControllingTerminal,
  SupervisedCommand,
} from "./supervised-command.ts";

/** The flags of `lock` and `elect`. Times are in seconds. */
export interface HoldFlags extends SessionFlags {
  readonly wait?: number;
  readonly id?: string;
  readonly sessionTimeout: number;
  readonly killAfter?: number;
  readonly list?: boolean;
}

type HoldKind = "lock" | "election";

/** From sysexits.h, because commands rarely use these themselves. */
const HoldExit = { notAcquired: 75, lost: 76 } as const;

/** `menagerie lock`. */
export function lock(invocation: Invocation<HoldFlags>): Promise<number> {
  if (invocation.trailing.length === 0)
    throw new CliError("Name the command after --, as in: menagerie lock /locks/deploy -- ./deploy.sh");
  return contend(invocation, "lock");
}

/** `menagerie elect`. It shares its election with `LeaderSelector` and `LeaderLatch`. */
export function elect(invocation: Invocation<HoldFlags>): Promise<number> {
  const { flags, trailing } = invocation;
  if (!flags.list) return contend(invocation, "election");
  if (trailing.length > 0) throw new CliError("--list takes no command.");
  return withLock(invocation, "election", async (election) => {
    const candidates = await election.contenders();
    printResult(invocation, { leader: candidates[0] ?? null, candidates }, candidates.map(printable));
    return candidates.length > 0 ? CliExit.ok : CliExit.failed;
  });
}

function withLock(
  invocation: Invocation<HoldFlags>,
  kind: HoldKind,
  work: (lock: Lock, client: Client) => Promise<number>,
): Promise<number> {
  const { args, flags } = invocation;
  const path = checkPath(args[0]!);
  const sessionTimeoutMs = Math.round(flags.sessionTimeout * 1000);
  // Closing the session releases the lock. Without a connection that does not wait, and the session expires instead.
  return withConnection(invocation, { sessionTimeoutMs }, async (connection) => {
    await connection.ready(sessionTimeoutMs);
    const { client } = connection;
    if (kind === "lock") return work(new Lock(client, path, { data: idOf(flags) }), client);
    const warn = ({ message }: Error): void => invocation.output.err(`Warning: ${message}.\n`);
    return work(Lock.forElection(client, path, idOf(flags), warn), client);
  });
}

function idOf({ id }: HoldFlags): string {
  return id ?? `${hostname()}:${process.pid}`;
}

function contend(invocation: Invocation<HoldFlags>, kind: HoldKind): Promise<number> {
  const what = kind === "lock" ? "the lock" : "the leadership of";
  const { flags, trailing, variables } = invocation;
  return withLock(invocation, kind, async (lock, client) => {
    const interrupt = new AbortController();
    let command: SupervisedCommand | undefined;
    const onSignal = (signal: NodeJS.Signals): void =>
      void (command ? command.signal(signal) : interrupt.abort(signal));
    const signals = forwardedSignals(variables);
    for (const signal of signals) process.on(signal, onSignal);
    const reload = (): void => void (command?.handlesHangup && command.signal("SIGHUP"));
    if (!signals.includes("SIGHUP") && !hasControllingTerminal()) process.on("SIGHUP", reload);
    // Ctrl-Z would suspend only this process, and the command would outlive the session.
    const ignore = (): void => {};
    process.on("SIGTSTP", ignore);
    try {
      const hold = await acquire(lock, flags, interrupt.signal);
      if (interrupt.signal.aborted) return exitCodeOfSignal(interrupt.signal.reason);
      if (hold === undefined)
        throw new CliError(
          `Another process holds ${what} ${lock.path}.`,
          HoldExit.notAcquired,
          "NOT_ACQUIRED",
        );
      const lost = abortOf(hold.signal);
      const fencingToken = String(hold.fencingToken);
      if (trailing.length === 0) {
        printResult(invocation, { leader: idOf(flags), fencingToken }, [idOf(flags)]);
        await Promise.race([lost, abortOf(interrupt.signal)]);
        if (hold.isHeld) return CliExit.ok;
      } else if (hold.isHeld) {
        command = new SupervisedCommand(
          trailing,
          { ...variables, MENAGERIE_FENCING_TOKEN: fencingToken },
          { onWarning: (text) => invocation.output.err(`${printable(text)}\n`) },
        );
        const exitCode = await Promise.race([command.exitCode, lost]);
        if (exitCode !== undefined && hold.isHeld) return exitCode;
        // The client notices a silent server after two thirds of the timeout, and the session outlives that by a third.
        const timeoutMs = client.session?.timeoutMs ?? flags.sessionTimeout * 1000;
        await command.stop(flags.killAfter === undefined ? timeoutMs / 6 : flags.killAfter * 1000);
      }
      const outcome = command === undefined ? "" : " The command was stopped.";
      throw new CliError(
        `Lost ${what} ${lock.path} (${hold.signal.reason?.reason}).${outcome}`,
        HoldExit.lost,
        "LOST",
      );
    } finally {
      for (const signal of signals) process.removeListener(signal, onSignal);
      process.removeListener("SIGHUP", reload);
      process.removeListener("SIGTSTP", ignore);
    }
  });
}

/** Resolves with undefined if the wait ends without the lock. */
async function acquire(lock: Lock, { wait }: HoldFlags, signal: AbortSignal): Promise<Hold | undefined> {
  try {
    if (wait === 0) return await lock.tryAcquire({ signal });
    return await lock.acquire(wait === undefined ? { signal } : { signal, deadlineMs: wait * 1000 });
  } catch (error) {
    if (signal.aborted || error instanceof AbortedError || error instanceof DeadlineError) return undefined;
    throw error;
  }
}

function abortOf(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener("abort", () => resolve(undefined), { once: true });
  });
}
