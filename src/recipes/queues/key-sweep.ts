// Removes the records of keys whose jobs have finished. A job does not name its key, and kazoo and early releases know
// no keys, so finishing a job cannot do that. One sweep marks a record whose job is gone, and a later one deletes it.
// Both times are the servers'.
import { type Client, op, type WriteOp } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isEnded, isInterrupted, retryAcrossSessions } from "../shared/retry.ts";
import { waitFor } from "../shared/wakeup.ts";
import { readStat } from "../shared/znode-calls.ts";
import { jobIdOf, keyRecordText, parseKeyRecord, QUEUE_ZNODES, retriedIdOf } from "./worker-layout.ts";

export const SWEEP_INTERVAL_MS = 60_000;
/** The records that are read and written together. */
const BATCH = 500;

/**
 * Sweeps a queue's keys at intervals until the deadline is aborted, but skips each turn that another client has taken.
 * @param onError is told of a sweep that has failed
 */
export async function keepSweeping(
  client: Client,
  queue: string,
  deadline: Deadline,
  onError: (error: unknown) => void,
): Promise<never> {
  const path = childOf(queue, QUEUE_ZNODES.keys);
  let seen: number | undefined;
  for (;;) {
    try {
      const { version, numChildren } = await waitFor(
        client,
        deadline,
        async (wakeup) => (await readStat(client, path, deadline, wakeup)) ?? undefined,
      );
      const isDue = version === seen && numChildren > 0;
      seen = isDue ? await sweepKeys(client, queue, version, deadline) : version;
    } catch (error) {
      deadline.check();
      if (isEnded(error)) throw error;
      onError(error);
    }
    await deadline.pause(SWEEP_INTERVAL_MS);
  }
}

/** Sweeps at once, if the queue has keys. */
export async function sweepNow(client: Client, queue: string, deadline: Deadline): Promise<void> {
  const keys = await readStat(client, childOf(queue, QUEUE_ZNODES.keys), deadline);
  if (keys?.numChildren) await sweepKeys(client, queue, keys.version, deadline);
}

/**
 * Sweeps once, unless another client has begun to since `keys` had this version. Every txn of a sweep increments that
 * version, so a sweep that has stalled cannot act on what it has read before another one.
 * @returns the version after its last txn
 */
export async function sweepKeys(
  client: Client,
  queue: string,
  version: number,
  deadline: Deadline,
): Promise<number> {
  const path = childOf(queue, QUEUE_ZNODES.keys);
  try {
    const { mtime: nowMs } = await client.set(path, "", { version, ...deadline.options });
    version++;
    const names = await namesOf(client, path, deadline);
    const unfinished = await unfinishedJobs(client, queue, deadline);
    for (let start = 0; start < names.length; start += BATCH) {
      const paths = names.slice(start, start + BATCH).map((name) => childOf(path, name));
      const records = await retryAcrossSessions(
        client,
        () => client.getMany(paths, deadline.options),
        deadline,
      );
      const changes = records.flatMap((stored, at): WriteOp | [] => {
        const record = stored.isOk ? parseKeyRecord(stored.data) : undefined;
        if (!stored.isOk || record === undefined) return [];
        const finished = unfinished.has(record.id) ? 0 : 1;
        // A job that was gone returns with an undo. The mark takes the time of its own txn, which follows the listings.
        if (finished !== record.finished) return op.set(paths[at]!, keyRecordText({ ...record, finished }));
        return finished && nowMs - stored.stat.mtime >= record.keepMs ? op.delete(paths[at]!) : [];
      });
      for (const batch of client.batches(changes, { operationsMax: BATCH })) {
        await client.multi([op.set(path, "", { version }), ...batch], deadline.options);
        version++;
      }
    }
  } catch (error) {
    // The next sweep does the rest.
    if (!isCode(error, "BADVERSION", "NONODE") && !isInterrupted(client, error)) throw error;
  }
  return version;
}

/** A job can become a dead letter, and then be retried. Listing the places in that order finds it in at least one. */
async function unfinishedJobs(client: Client, queue: string, deadline: Deadline): Promise<Set<string>> {
  const list = (name: string, parent = queue) => namesOf(client, childOf(parent, name), deadline);
  return new Set([
    ...(await list(QUEUE_ZNODES.items)),
    ...(await list(QUEUE_ZNODES.items, childOf(queue, QUEUE_ZNODES.delayed))),
    ...(await list(QUEUE_ZNODES.dead)).map(jobIdOf),
    ...(await list(QUEUE_ZNODES.keys)).flatMap((name) => retriedIdOf(name) ?? []),
  ]);
}

async function namesOf(client: Client, path: string, deadline: Deadline): Promise<string[]> {
  const list = async (): Promise<string[]> => {
    const pages: (readonly string[])[] = [];
    for await (const { children } of client.childrenPages(path, deadline.options)) pages.push(children);
    return pages.flat();
  };
  return (await retryAcrossSessions(client, list, deadline).catch(ignoreCode("NONODE"))) ?? [];
}
