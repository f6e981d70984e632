// The only retry loop of the recipes, and the classification of errors on which it rests.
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
import { Deadline, withRollback } from "./deadline.ts";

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

/** Whether a call was not sent because the client has too many pending calls. */
export function isClientFull(error: unknown): boolean {
  return error instanceof MisuseError && error.settingProblem?.code === "TOO_MANY_CALLS";
}

/** Whether a call was not executed because the client is full, or the server throttles it. */
export function isThrottled(error: unknown): boolean {
  return isClientFull(error) || isCode(error, "THROTTLEDOP");
}

/** Whether a rule, an ACL, a quota or the memory limit rejected the call. An operator can lift each of them. */
export function isDenied(error: unknown): boolean {
  return isCode(error, "NOAUTH", "QUOTAEXCEEDED", "APIERROR");
}

/** Returns the outcome of a failed call. It is "unknown" for errors that do not come from the client. */
export function outcomeOf(error: unknown): Outcome {
  return error instanceof ZooKeeperError ? error.outcome : "unknown";
}

/** Whether the error is a session expiry after which the client continues with a new session. */
export function isSessionRenewed(client: Client, error: unknown): boolean {
  return isSessionExpired(error) && client.state !== "expired";
}

/** Whether a call failed only because its connection or its session ended, and can succeed on the next one. */
export function isInterrupted(client: Client, error: unknown): boolean {
  return isCutOff(error) || isSessionRenewed(client, error);
}

/** Whether the reply to this read has exceeded `replyBytesMax`. Each repetition would break another connection. */
export function isOversized(error: unknown): boolean {
  return isConnectionLost(error) && !(error as ConnectionError).retryable;
}

/** How long background work waits after such a read. Each attempt also ends the holds of the client. */
export const OVERSIZED_PAUSE_MS = 60_000;

function isCutOff(error: unknown): boolean {
  return isConnectionLost(error) && !isOversized(error);
}

/** Whether `owner` is the client's session now. */
export function isSession(client: Client, owner: Int64): boolean {
  return client.session?.id.equals(owner) === true;
}

/** How long to wait before retrying on an overloaded server. */
export const BUSY_PAUSE_MS = 500;

/** Which failures a loop outlasts. Every loop outlasts overload, because such a call was not executed. */
export interface RetryPolicy {
  /** Outlasts lost connections. The attempt must be idempotent, or find out what an earlier one has done. */
  readonly reconnects?: boolean;
  /** Outlasts this client's sessions. */
  readonly acrossSessionsOf?: Client;
  /** Outlasts a server that is read-only or is being reconfigured. */
  readonly awaitsQuorum?: boolean;
  /** Resolves when a denied attempt may be repeated, or rejects to end the loop. */
  readonly onDenied?: (error: KeeperError) => Promise<void>;
  /** Once an attempt may have been applied, every error of the loop has `outcome: "unknown"`. */
  readonly isWrite?: boolean;
}

interface Obstacle {
  applies(error: unknown, policy: RetryPolicy): boolean | undefined;
  /** Without it, the next attempt starts at once. That is no busy loop, because the attempt waits for a connection. */
  wait?(error: unknown, policy: RetryPolicy, deadline: Deadline): Promise<void>;
}

const pause: Obstacle["wait"] = (_error, _policy, deadline) => deadline.pause(BUSY_PAUSE_MS);

/** The errors after which an attempt is repeated. The first row that applies decides. */
const OBSTACLES: readonly Obstacle[] = [
  { applies: (error, { reconnects }) => reconnects && isCutOff(error) },
  { applies: (error, { acrossSessionsOf: client }) => client && isSessionRenewed(client, error) },
  { applies: isThrottled, wait: pause },
  {
    applies: (error, { awaitsQuorum }) =>
      awaitsQuorum && error instanceof KeeperError && (error.retryable || error.code === "NOTREADONLY"),
    wait: pause,
  },
  {
    applies: (error, { onDenied }) => onDenied && isDenied(error),
    wait: (error, { onDenied }) => onDenied!(error as KeeperError),
  },
];

/**
 * Calls `attempt` until it succeeds, or fails with an error that the policy does not outlast. Its argument says whether
 * an earlier attempt of a write may have been applied.
 * @param deadline ends the pauses. The attempt applies it to its own requests.
 */
export async function repeat<T>(
  attempt: (mayBeApplied: boolean) => Promise<T>,
  policy: RetryPolicy,
  deadline: Deadline | undefined,
): Promise<T> {
  let mayBeApplied = false;
  try {
    for (;;) {
      try {
        return await attempt(mayBeApplied);
      } catch (error) {
        mayBeApplied ||= policy.isWrite === true && outcomeOf(error) === "unknown";
        const obstacle = OBSTACLES.find(({ applies }) => applies(error, policy));
        if (obstacle === undefined) throw error;
        if (obstacle.wait) await obstacle.wait(error, policy, deadline ?? new Deadline("the call"));
      }
    }
  } catch (failure) {
    const error = policy.acrossSessionsOf ? withRollback(policy.acrossSessionsOf, failure) : failure;
    throw mayBeApplied && error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
  }
}

/** Repeats an operation that handles the other failures itself, and leaves nothing behind if it rejects. */
export function retryOverload<T>(operation: () => Promise<T>, deadline: Deadline): Promise<T> {
  return repeat(operation, {}, deadline);
}

const IN_SESSION: RetryPolicy = { reconnects: true };

/** Repeats an idempotent call after a connection loss or throttling. */
export function retry<T>(call: () => Promise<T>, deadline?: Deadline): Promise<T> {
  return repeat(call, IN_SESSION, deadline);
}

/** Like {@link retry}, but also after a session expiry. Use it for calls that do not depend on the session. */
export function retryAcrossSessions<T>(
  client: Client,
  call: () => Promise<T>,
  deadline?: Deadline,
): Promise<T> {
  return repeat(call, { reconnects: true, acrossSessionsOf: client }, deadline);
}
