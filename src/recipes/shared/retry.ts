import {
  AuthFailedError,
  type Client,
  ClosedError,
  ConnectionError,
  type Int64,
  KeeperError,
  MisuseError,
  type Outcome,
  SessionExpiredError,
  ZooKeeperError,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";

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

/** Whether a call was not executed because the server throttles the client, or the client has too many pending calls. */
export function isThrottled(error: unknown): boolean {
  return error instanceof MisuseError
    ? error.message.includes("pendingCallsMax")
    : isCode(error, "THROTTLEDOP");
}

/** Whether the error is transient: the client or the server was overloaded or had no quorum, so nothing was done. */
export function isTransient(error: unknown): boolean {
  if (isThrottled(error)) return true;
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
      if (isThrottled(error)) await new Promise((resolve) => setTimeout(resolve, BUSY_PAUSE_MS));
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

/** Whether `owner` is the client's session now. */
export function isSession(client: Client, owner: Int64): boolean {
  return client.session?.id.equals(owner) === true;
}
