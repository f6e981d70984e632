import {
  AuthFailedError,
  type CallOptions,
  type Client,
  ClosedError,
  ConnectionError,
  type Int64,
  KeeperError,
  type Outcome,
  SessionExpiredError,
  ZooKeeperError,
} from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";

/** Whether the connection broke while the call was in flight, so that it may or may not have been executed. */
export function isConnectionLost(error: unknown): boolean {
  return error instanceof ConnectionError && error.kind === "lost";
}

export function isSessionExpired(error: unknown): boolean {
  return error instanceof SessionExpiredError;
}

/** Whether the error means that the client has ended, because it was closed or failed to authenticate. */
export function isEnded(error: unknown): boolean {
  return error instanceof ClosedError || error instanceof AuthFailedError;
}

/** Whether the error is transient: the server was overloaded or had no quorum, did nothing, and a retry may succeed. */
export function isTransient(error: unknown): boolean {
  return error instanceof KeeperError && (error.retryable || error.code === "NOTREADONLY");
}

/** Returns the outcome of a failed call. It is "unknown" for errors that do not come from the client. */
export function outcomeOf(error: unknown): Outcome {
  return error instanceof ZooKeeperError ? error.outcome : "unknown";
}

/** How long to wait before retrying on an overloaded server. */
export const BUSY_PAUSE_MS = 500;

/**
 * Retries an idempotent call after a connection loss or throttling. This is not a busy loop, because each attempt waits
 * for a connection.
 */
export async function retry<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (isCode(error, "THROTTLEDOP")) await new Promise((resolve) => setTimeout(resolve, BUSY_PAUSE_MS));
      else if (!isConnectionLost(error)) throw error;
    }
  }
}

/** Whether the error is a session expiry after which the client continues with a new session. */
export function isSessionRenewed(client: Client, error: unknown): boolean {
  return isSessionExpired(error) && client.state !== "expired";
}

/** Whether a call failed only because its connection or its session ended, and the client continues. */
export function isInterrupted(client: Client, error: unknown): boolean {
  return isConnectionLost(error) || isSessionRenewed(client, error);
}

/**
 * Like {@link retry}, but also retries after a session expiry. Use it for calls that do not depend on the session.
 */
export async function retryAcrossSessions<T>(client: Client, call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await retry(call);
    } catch (error) {
      if (!isSessionRenewed(client, error)) throw error;
    }
  }
}

/**
 * Deletes a znode, with retries, and succeeds if it is already gone. This is safe for names that are not reused. `call`
 * returns the options for each attempt.
 */
export async function deleteOnce(client: Client, path: string, call: () => CallOptions): Promise<void> {
  await retry(() => client.delete(path, call())).catch(ignoreCode("NONODE"));
}

/**
 * Waits for `work`, the deletion of an ephemeral znode, for at most one session timeout. After that the session has
 * normally expired. `work` continues in the background, because sessions survive an outage of the whole ensemble.
 */
export function withinSession(client: Client, work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, client.session?.timeoutMs ?? 0);
    const cancel = (): void => {
      // Node.js drops its list of timers of this duration with the last referenced one, and builds it again for the
      // next. Avoiding that and `Promise.race` saves about 7 % of the CPU time of a lock. A fake timer may be a number.
      timer.unref?.();
      clearTimeout(timer);
    };
    work.then(cancel, cancel);
    work.then(resolve, reject);
  });
}

/**
 * Deletes an ephemeral znode of session `owner`, waiting for at most one session timeout. Once that session has ended,
 * the name may belong to another client, so nothing is deleted. A call is never carried over to a new session, so it is
 * enough to check before each attempt.
 */
export function deleteEphemeral(client: Client, path: string, owner: Int64): Promise<void> {
  return withinSession(client, deletedWithSession(client, path, owner));
}

async function deletedWithSession(client: Client, path: string, owner: Int64): Promise<void> {
  try {
    await retry(async () => {
      if (!isSession(client, owner)) return;
      await client.delete(path, { deadlineMs: Number.POSITIVE_INFINITY });
    });
  } catch (error) {
    if (!isCode(error, "NONODE") && !isSessionExpired(error) && !isEnded(error)) throw error;
  }
}

/** Whether `owner` is the client's session now. */
export function isSession(client: Client, owner: Int64): boolean {
  return client.session?.id.equals(owner) === true;
}
