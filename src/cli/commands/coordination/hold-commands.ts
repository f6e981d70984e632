import { AbortedError, DeadlineError } from "../../../client/errors.ts";
import type { Hold } from "../../../recipes/holds/hold.ts";
import { Lock } from "../../../recipes/locks/lock.ts";
import { printable } from "../../../tools/printable.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import { checkPath } from "../../frame/path-check.ts";
import { printResult } from "../../print/output.ts";
import type { CommandConnection } from "../../session/connection.ts";
import { withConnection } from "../../session/with-session.ts";
import { connectionTrouble, HoldExit, type HoldFlags, idOf, runHolding } from "./run-holding.ts";

type HoldKind = "lock" | "election";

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
  work: (lock: Lock, connection: CommandConnection) => Promise<number>,
): Promise<number> {
  const { args, flags } = invocation;
  const path = checkPath(args[0]!);
  const sessionTimeoutMs = Math.round(flags.sessionTimeout * 1000);
  // Closing the session releases the lock. Without a connection that does not wait, and the session expires instead.
  return withConnection(invocation, { sessionTimeoutMs }, async (connection) => {
    await connection.ready(sessionTimeoutMs);
    const { client } = connection;
    const { onSuspended } = flags;
    if (kind === "lock") return work(new Lock(client, path, { data: idOf(flags), onSuspended }), connection);
    const warn = ({ message }: Error): void => invocation.output.err(`Warning: ${message}.\n`);
    return work(Lock.forElection(client, path, idOf(flags), warn, { onSuspended }), connection);
  });
}

function contend(invocation: Invocation<HoldFlags>, kind: HoldKind): Promise<number> {
  return withLock(invocation, kind, (lock, connection) => {
    const subject = `${kind === "lock" ? "the lock" : "the leadership of"} ${lock.path}`;
    return runHolding(invocation, connection.client, subject, async (signal) => {
      const hold = await acquire(lock, invocation.flags, signal);
      if (hold !== undefined) return hold;
      const trouble = connectionTrouble(connection);
      const message = trouble
        ? `Gave up waiting for ${subject}.\n${trouble}`
        : `Another process holds ${subject}.`;
      throw new CliError(message, HoldExit.notAcquired, "NOT_ACQUIRED");
    });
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
