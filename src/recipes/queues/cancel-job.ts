import type { Client, KeeperError, WriteOp } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Deadline } from "../shared/deadline.ts";
import { outcomeOf } from "../shared/retry.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { isRunning, type QueuedZnodes, readQueued, removeJob } from "./job-removal.ts";
import { KeyRecords } from "./key-records.ts";
import { CANCELLED } from "./worker-layout.ts";

/**
 * What {@link WorkerQueue.cancel} has done, and the state in which it has found the job. A `waiting` job had never
 * started, and a `retrying` one waited for its next attempt. A `finished` job has succeeded, was cancelled or discarded
 * earlier, or has never existed.
 */
export type CancelResult =
  | { readonly isCancelled: true; readonly state: "waiting" | "retrying" }
  | { readonly isCancelled: false; readonly state: "running" | "dead" | "finished" };

/**
 * Removes a job that is not running. In a queue with keys, the same txn records the cancellation.
 * @param isDead resolves with whether the job is a dead letter
 */
export function cancelJob(
  client: Client,
  queue: string,
  id: string,
  isDead: () => Promise<boolean>,
  deadline: Deadline,
): Promise<CancelResult> {
  const keys = new KeyRecords(client, queue);
  let first: QueuedZnodes | undefined;
  let unanswered: unknown;
  const send = (operations: readonly WriteOp[]) =>
    sendWrite(client, deadline, (call) => client.multi(operations, call)).catch((error) => {
      if (outcomeOf(error) === "unknown") unanswered = error;
      throw error;
    });
  const remove = async (job: QueuedZnodes): Promise<unknown> => {
    const removeWith = (record: readonly WriteOp[]) =>
      removeJob(job, (removal) => send([...removal, ...record]));
    return removeWith(await keys.noteOutcome(id, CANCELLED, deadline)).catch(async (error) => {
      const isFull =
        isCode(error, "QUOTAEXCEEDED") && (error as KeeperError).path?.startsWith(`${keys.path}/`);
      if (!isFull) throw error;
      return removeWith(await keys.markCancelled(id, deadline));
    });
  };
  const attempt = async (): Promise<CancelResult | undefined> => {
    for (;;) {
      const job = await readQueued(client, queue, id, deadline);
      first ??= job;
      // A queue that has been deleted gives the same ids to new jobs.
      if (job === undefined || job.stat.czxid !== first!.stat.czxid) {
        if (await isDead()) return { isCancelled: false, state: "dead" };
        return unanswered === undefined ? { isCancelled: false, state: "finished" } : undefined;
      }
      if (isRunning(job.lock)) return { isCancelled: false, state: "running" };
      try {
        await remove(job);
        return { isCancelled: true, state: job.stat.version === 0 ? "waiting" : "retrying" };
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
