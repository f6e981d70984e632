import { type Client, KeeperError, op } from "../client/index.ts";
import {
  LAST_CHANGE_ZXID,
  MARKER_CHECKS,
  MARKER_INTERVAL_MS,
  type OperationMarker,
  STOP_MARKER_CHECKS,
} from "../protocol/operation-marker.ts";
import { pathAndAncestors } from "../protocol/path.ts";
import { zxidText } from "../protocol/zxid.ts";
import { type ActionProgress, IncompleteError, type UndoTarget } from "./action-error.ts";

/** What every action accepts. */
export interface ActionOptions {
  readonly signal: AbortSignal;
  readonly onProgress?: ((done: number, total: number) => void) | undefined;
}

/** What an {@link IncompleteError} says about some writes. */
export interface TrackedWrites extends Pick<ActionOptions, "onProgress"> {
  readonly path: string;
  /** What happens to each znode, such as "deleted". */
  readonly verb: string;
  readonly finish?: string | undefined;
  /** Whether the action has made other writes before these. */
  readonly isBegun?: boolean;
  /** A subtree that contains all writes of the operation, if `path` does not. */
  readonly scope?: string;
  /** Whether the writes are a recursive delete, and so get a marker only if they stop. */
  readonly isRecursiveDelete?: boolean;
}

/**
 * Runs the writes of an action, and passes their progress on.
 * @throws {@link IncompleteError} if `write` fails after a change, or without knowing whether it made one
 */
export async function trackWrites(
  client: Client,
  { path, verb, finish, isBegun = false, scope = path, isRecursiveDelete, onProgress }: TrackedWrites,
  write: (report: (done: number, total: number) => void) => Promise<void>,
): Promise<ActionProgress & { readonly since: string; readonly undo: UndoTarget }> {
  const since = await currentZxid(client);
  const earlierZxid = client[LAST_CHANGE_ZXID];
  const session = String(client.session?.id);
  const undoTarget = (): UndoTarget => {
    if (isRecursiveDelete) return { path, deletion: { session, since } };
    const zxid = client[LAST_CHANGE_ZXID];
    return { path: scope, zxid: isBegun || zxid !== earlierZxid ? zxidText(zxid) : undefined };
  };
  let progress: ActionProgress = { done: 0, total: 0 };
  try {
    await write((done, total) => {
      progress = { done, total };
      onProgress?.(done, total);
    });
    return { ...progress, since, undo: undoTarget() };
  } catch (error) {
    if (!isBegun && progress.done === 0 && !mayHaveWritten(error)) throw error;
    if (isRecursiveDelete) await markLast(client, path, STOP_MARKER_CHECKS);
    throw new IncompleteError(error, { ...progress, path, since, verb, finish, undo: undoTarget() });
  }
}

/**
 * Like `Promise.all` for concurrent writes, but fails only after all have ended, so that a report counts them all. A
 * failure that may have changed something takes precedence, or the report would claim to be exact.
 */
export async function allEnded<T>(writes: readonly Promise<T>[]): Promise<T[]> {
  for (const result of await Promise.allSettled(writes))
    if (result.status === "rejected" && mayHaveWritten(result.reason)) throw result.reason;
  return Promise.all(writes);
}

/** Whether an error leaves open if its call has changed something. */
export function mayHaveWritten(error: unknown): boolean {
  return (error as { outcome?: string } | undefined)?.outcome === "unknown";
}

/** The zxid after which the history lists the writes that follow. */
export async function currentZxid(client: Client): Promise<string> {
  // Without it, the zxid could be older than other clients' earlier writes.
  await client.sync("/");
  return zxidText(client.lastZxid);
}

/**
 * Marks the txns that `write` makes at or below `path` as one operation, so that an undo reverts them together.
 * @param write gets the znode that must stay readable for the markers
 */
export async function asOneOperation<T>(
  client: Client,
  path: string,
  write: (anchor?: string) => Promise<T>,
): Promise<T> {
  const anchor = await readableAncestor(client, path);
  if (anchor === undefined) return write();
  await mark(client, anchor, "begin");
  // A lost marker must not fail the writes. An operation without its end is over 15 seconds after its last marker.
  const timer = setInterval(() => mark(client, anchor, "progress").catch(() => {}), MARKER_INTERVAL_MS);
  try {
    return await write(anchor);
  } finally {
    clearInterval(timer);
    await markLast(client, anchor, MARKER_CHECKS.end);
  }
}

/** Logs a marker. `anchor` is the result of {@link readableAncestor}. */
export function mark(client: Client, anchor: string, kind: OperationMarker): Promise<unknown> {
  return logChecks(client, anchor, MARKER_CHECKS[kind]);
}

/** Logs the marker after an operation's last write. Never rejects. */
async function markLast(client: Client, path: string, checks: number): Promise<void> {
  const logged = logChecks(client, path, checks).catch(() => {});
  // Without a connection the marker waits in the queue, ahead of the session's next write.
  if (client.state === "connected") await logged;
}

function logChecks(client: Client, path: string, length: number): Promise<unknown> {
  return client.multi(Array.from({ length }, () => op.check(path)));
}

/** A check needs READ. The highest ancestor is the least likely to be changed by the operation. */
export async function readableAncestor(client: Client, path: string): Promise<string | undefined> {
  for (const at of pathAndAncestors(path).reverse()) {
    try {
      await client.get(at);
      return at;
    } catch (error) {
      if (!(error instanceof KeeperError)) throw error;
      if (error.code === "NONODE") break;
    }
  }
  return undefined;
}
