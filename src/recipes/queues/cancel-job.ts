import { type Client, type KeeperError, op, type Stat, type WriteOp } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { latestStat, retryWrite, sendWrite } from "../shared/writes.ts";
import { readStat } from "../shared/znode-calls.ts";
import { attemptStateOf } from "./interruptions.ts";
import { lockingPaths } from "./lock-item.ts";
import { DELAYED_NAME, QUEUE_ZNODES } from "./worker-layout.ts";

/**
 * What {@link WorkerQueue.cancel} has done, and the state in which it has found the job. A `waiting` job had never
 * started, and a `retrying` one waited for its next attempt. A `finished` job has succeeded, was cancelled or discarded
 * earlier, or has never existed.
 */
export type CancelResult =
  | { readonly isCancelled: true; readonly state: "waiting" | "retrying" }
  | { readonly isCancelled: false; readonly state: "running" | "dead" | "finished" };

/**
 * Removes a job unless an attempt is running. A worker increments the job's version before it calls the handler, so
 * either that write or this deletion fails.
 * @param isDead resolves with whether the job is a dead letter
 */
export function cancelJob(
  client: Client,
  queue: string,
  id: string,
  isDead: () => Promise<boolean>,
  deadline: Deadline,
): Promise<CancelResult> {
  const { items, locks } = lockingPaths(DELAYED_NAME.test(id) ? childOf(queue, QUEUE_ZNODES.delayed) : queue);
  const [path, lockPath] = [childOf(items, id), childOf(locks, id)];
  let first: Stat | null | undefined;
  let unanswered: unknown;
  const send = (operations: readonly WriteOp[]) =>
    sendWrite(client, deadline, (call) => client.multi(operations, call)).catch((error) => {
      if (outcomeOf(error) === "unknown") unanswered = error;
      throw error;
    });
  const remove = async ({ version }: Stat, isLocked: boolean): Promise<unknown> => {
    const deletion = op.delete(path, { version });
    // The lock of a backoff goes with its job.
    if (isLocked) return send([deletion, op.delete(lockPath)]);
    // kazoo's consumers count no attempts, so only their lock shows that they have started.
    return send([op.create(lockPath), op.delete(lockPath), deletion]).catch((error) => {
      const isUnlockable = isCode(error, "NONODE", "QUOTAEXCEEDED") && (error as KeeperError).index === 0;
      if (!isUnlockable) throw error;
      return send([deletion]);
    });
  };
  const attempt = async (): Promise<CancelResult | undefined> => {
    for (;;) {
      const job = await retryAcrossSessions(client, () => latestStat(client, path, deadline), deadline);
      first ??= job;
      // A queue that has been deleted gives the same ids to new jobs.
      if (job === null || job.czxid !== first!.czxid) {
        if (await isDead()) return { isCancelled: false, state: "dead" };
        return unanswered === undefined ? { isCancelled: false, state: "finished" } : undefined;
      }
      const lock = (await readStat(client, lockPath, deadline)) ?? undefined;
      const state = attemptStateOf(job, lock);
      if (state === "taken") return { isCancelled: false, state: "running" };
      try {
        await remove(job, lock !== undefined);
        return { isCancelled: true, state: state === undefined ? "waiting" : "retrying" };
      } catch (error) {
        if (!isCode(error, "NONODE", "NODEEXISTS", "BADVERSION")) throw error;
      }
    }
  };
  return retryWrite(client, deadline, attempt).then((result) => {
    // Either this call or a worker has removed the job.
    if (result === undefined) throw unanswered;
    return result;
  });
}
