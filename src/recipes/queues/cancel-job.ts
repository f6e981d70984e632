import { type Client, type KeeperError, op, type Stat, type WriteOp } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { latestStat, retryWrite, sendWrite } from "../shared/writes.ts";
import { readStat } from "../shared/znode-calls.ts";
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
 * Removes a job that has no lock, or one that its worker has marked as idle. The job's own Stat cannot show that nobody
 * works on it, because kazoo's consumers count no attempts, and a change of its ACL looks like a failure.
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
  const remove = async ({ version }: Stat, idleLock: Stat | null): Promise<unknown> => {
    const deletion = op.delete(path, { version });
    // The lock of a backoff goes with its job.
    if (idleLock !== null) return send([deletion, op.delete(lockPath, { version: idleLock.version })]);
    // The creation fails if a consumer has locked the job meanwhile.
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
      const lock = await readStat(client, lockPath, deadline);
      if (lock?.version === 0) return { isCancelled: false, state: "running" };
      try {
        await remove(job, lock);
        return { isCancelled: true, state: job.version === 0 ? "waiting" : "retrying" };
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
