// Writes whose effect a recipe cannot undo, such as adding an item or changing a counter.
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import {
  AbortedError,
  type CallOptions,
  type Client,
  type Int64,
  type Stat,
  ZooKeeperError,
} from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import { type Deadline, withRollback } from "./deadline.ts";
import { isConnectionLost, isSession, outcomeOf, repeat, retry, retryAcrossSessions } from "./retry.ts";

/** How long a call still waits for the reply to such a write after its deadline or abort, while it has a connection. */
export const REPLY_GRACE_MS = 1000;

/** One znode among all that have had its path. */
export interface KnownZnode {
  readonly path: string;
  readonly stat: Pick<Stat, "czxid"> & Partial<Stat>;
}

/**
 * Waits for `work`, but for at most `graceMs`, and only while the client stays connected. Resolves with whether `work`
 * has settled, and never rejects.
 */
export function waitWhileConnected(
  client: Client,
  work: Promise<unknown>,
  graceMs = REPLY_GRACE_MS,
): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasSettled: boolean): void => {
      clearTimeout(timer);
      removeListener();
      resolve(hasSettled);
    };
    // A real timer, because a test that advances fake timers to the deadline expects the call to end.
    const timer = setTimeout(end, graceMs, false);
    const removeListener = client.on("state", () => end(false));
    void Promise.allSettled([work]).then(() => end(true));
    if (client.state !== "connected") end(false);
  });
}

/**
 * Sends one write. The server applies a sent write even if the deadline passes meanwhile, so rejecting at once would
 * hide its effect. The call therefore waits a little for the reply, and only then rejects with `outcome: "unknown"`.
 */
export async function sendWrite<T>(
  client: Client,
  deadline: Deadline,
  send: (options: CallOptions) => Promise<T>,
): Promise<T> {
  deadline.check();
  const cancel = deadline.isLimited ? new AbortController() : undefined;
  const reply = send({ signal: cancel?.signal, deadlineMs: Number.POSITIVE_INFINITY });
  try {
    await deadline.until(Promise.allSettled([reply]));
  } catch (limit) {
    if (!(await waitWhileConnected(client, reply))) cancel?.abort();
    return reply.catch((error) => {
      const isUnanswered = error instanceof AbortedError || isConnectionLost(error);
      throw isUnanswered
        ? withRollback(client, limit as ZooKeeperError).withOutcome(outcomeOf(error))
        : error;
    });
  }
  return reply;
}

/**
 * Calls `attempt` again after a lost connection, in a new session and after throttling. Its argument says whether an
 * earlier attempt may have been applied. If so, any error of the whole call has `outcome: "unknown"`.
 */
export function retryWrite<T>(
  client: Client,
  deadline: Deadline,
  attempt: (mayBeApplied: boolean) => Promise<T>,
): Promise<T> {
  return repeat(attempt, { reconnects: true, acrossSessionsOf: client, isWrite: true }, deadline);
}

/** `gone` means that the znode was deleted or replaced before the write, and `uncertain` that a write may have come first. */
export type WriteResult = "written" | "gone" | "uncertain";

/** What a caller knows about the znode that it writes to. */
export interface WriteGuard {
  /** Whether the path still leads to the znode, because the caller has just read it or because its name is unique. */
  readonly isCurrent: boolean;
  /** The session that owns the znode, if the write must not outlive that session. */
  readonly session?: Int64 | undefined;
}

/**
 * Writes to one znode, with retries. During an outage, another client can create a new znode with the same path, and
 * versions cannot tell the two apart. So every attempt after an interruption first compares the czxid.
 */
export function writeTo(
  client: Client,
  znode: KnownZnode,
  { isCurrent, session }: WriteGuard,
  deadline: Deadline,
  send: (options: CallOptions) => Promise<unknown>,
): Promise<WriteResult> {
  let attempts = 0;
  const hasSession = (): boolean => session === undefined || isSession(client, session);
  return retryWrite(client, deadline, async (mayBeApplied) => {
    const missing = mayBeApplied ? "uncertain" : "gone";
    const needsCheck = attempts++ > 0 || !isCurrent || client.state !== "connected";
    if (needsCheck && !(hasSession() && (await stillExists(client, znode, deadline)))) return missing;
    if (!hasSession()) return missing;
    try {
      await sendWrite(client, deadline, send);
      return "written";
    } catch (error) {
      if (isCode(error, "NONODE")) return missing;
      throw error;
    }
  });
}

async function stillExists(client: Client, { path, stat }: KnownZnode, deadline: Deadline): Promise<boolean> {
  const found = await latestStat(client, path, deadline).catch(ignoreCode("NOAUTH"));
  // A rule that denies this read permits a client to delete only its own znodes, so the server makes the check.
  return found === undefined || found?.czxid === stat.czxid;
}

/** Reads a Stat after a sync, because a new server may not yet have applied a write that the previous one accepted. */
export function latestStat(client: Client, path: string, deadline: Deadline): Promise<Stat | null> {
  return retry(() => client.exists(path, { ...deadline.options, linearizable: true }), deadline);
}

/** Resolves with the znode that has this path now, or with undefined if there is none. */
export async function identify(
  client: Client,
  path: string,
  deadline: Deadline,
): Promise<KnownZnode | undefined> {
  const read = () => latestStat(client, path, deadline);
  // An ACL may permit the write without permitting reads. Such a znode cannot be told from its successor.
  const stat = await retryAcrossSessions(client, read, deadline).catch(ignoreCode("NOAUTH"));
  return stat === null ? undefined : { path, stat: stat ?? { czxid: ZXID_ZERO } };
}

/** Returns the error handler of a read that follows a failed write. The call's outcome is still that of the write. */
export function keepOutcomeOf(writeError: unknown): (error: unknown) => never {
  return (error) => {
    throw error instanceof ZooKeeperError ? error.withOutcome(outcomeOf(writeError)) : error;
  };
}
