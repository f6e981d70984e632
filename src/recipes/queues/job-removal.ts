// Removes a job that nobody works on. The job's own Stat cannot show that, because kazoo's consumers count no attempts,
// and a change of its ACL looks like a failure. So the job must have no lock, or one that its worker has marked as idle.
import { type Client, type KeeperError, op, type Stat, type WriteOp } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { latestStat } from "../shared/writes.ts";
import { readStat } from "../shared/znode-calls.ts";
import { lockingPaths } from "./lock-item.ts";
import { DELAYED_NAME, QUEUE_ZNODES } from "./worker-layout.ts";

/** A job that is in its queue. */
export interface QueuedZnodes {
  readonly path: string;
  readonly lockPath: string;
  readonly stat: Stat;
  readonly lock: Stat | null;
}

export function jobPaths(queue: string, id: string): Pick<QueuedZnodes, "path" | "lockPath"> {
  const { items, locks } = lockingPaths(DELAYED_NAME.test(id) ? childOf(queue, QUEUE_ZNODES.delayed) : queue);
  return { path: childOf(items, id), lockPath: childOf(locks, id) };
}

export function isRunning(lock: Stat | null): boolean {
  return lock?.version === 0;
}

/** Reads a job's latest Stat and its lock. Resolves with undefined if it is not in the queue. */
export async function readQueued(
  client: Client,
  queue: string,
  id: string,
  deadline: Deadline,
): Promise<QueuedZnodes | undefined> {
  const paths = jobPaths(queue, id);
  const stat = await retryAcrossSessions(client, () => latestStat(client, paths.path, deadline), deadline);
  return stat === null
    ? undefined
    : { ...paths, stat, lock: await readStat(client, paths.lockPath, deadline) };
}

/** Sends a txn that removes a job that is not running. It fails if a consumer has taken the job meanwhile. */
export function removeJob(
  { path, lockPath, stat, lock }: QueuedZnodes,
  send: (removal: readonly WriteOp[]) => Promise<unknown>,
): Promise<unknown> {
  const deletion = op.delete(path, { version: stat.version });
  // The lock of a backoff goes with its job.
  if (lock !== null) return send([deletion, op.delete(lockPath, { version: lock.version })]);
  return send([op.create(lockPath), op.delete(lockPath), deletion]).catch((error) => {
    const isUnlockable = isCode(error, "NONODE", "QUOTAEXCEEDED") && (error as KeeperError).index === 0;
    if (!isUnlockable) throw error;
    return send([deletion]);
  });
}
