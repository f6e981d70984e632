// Removes the records of keys whose jobs have finished. A job does not name its key, and kazoo and early releases know
// no keys, so finishing a job cannot do that. One sweep marks a record whose job is gone, and a later one deletes it.
// Both times are the servers'.
import { performance as realTime } from "../../base/real-time.ts";
import {
  type Client,
  type GetResult,
  type KeeperError,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isEnded, isInterrupted } from "../shared/retry.ts";
import { waitFor } from "../shared/wakeup.ts";
import { readStat } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";
import { KeyRecords, namesOf, RECORDS_BATCH } from "./key-records.ts";
import {
  CANCELLED,
  jobIdOf,
  type KeyRecord,
  keyRecordText,
  outcomeIdOf,
  parseKeyRecord,
  QUEUE_ZNODES,
  retriedIdOf,
} from "./worker-layout.ts";

export const SWEEP_INTERVAL_MS = 60_000;
/** A listing returns this many names in each round trip. */
const PAGE_LENGTH = 1000;
/** On a fast link, a page or a batch takes longer to process than to send. */
const STEP_MS_MIN = 50;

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

/**
 * Sweeps at once, if the queue has keys and the sweep can end before the deadline. An attempt that cannot would only
 * end the sweeps of other clients, and make them skip their next.
 */
export async function sweepNow(client: Client, queue: string, deadline: Deadline): Promise<void> {
  const startMs = realTime.now();
  const [keys, ...jobs] = await Promise.all(
    [childOf(queue, QUEUE_ZNODES.keys), ...jobParents(queue)].map((path) => readStat(client, path, deadline)),
  );
  if (!keys?.numChildren) return;
  const pages = [keys, keys, ...jobs].map((stat) => Math.ceil(((stat?.numChildren ?? 0) + 1) / PAGE_LENGTH));
  const steps = pages.reduce(
    (sum, count) => sum + count,
    1 + 2 * Math.ceil(keys.numChildren / RECORDS_BATCH),
  );
  if (steps * Math.max(STEP_MS_MIN, realTime.now() - startMs) <= deadline.check())
    await sweepKeys(client, queue, keys.version, deadline);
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
  const records = new KeyRecords(client, queue);
  const write = async (changes: readonly WriteOp[]): Promise<boolean> => {
    for (const batch of client.batches(changes, { operationsMax: RECORDS_BATCH })) {
      try {
        await client.multi([op.set(path, "", { version }), ...batch], deadline.options);
        version++;
      } catch (error) {
        // A put has replaced a record since it was read. The next sweep repeats this batch.
        if (isCode(error, "BADVERSION") && (error as KeeperError).index !== 0) return false;
        throw error;
      }
    }
    return true;
  };
  try {
    const start = await client.set(path, "", { version, ...deadline.options });
    version++;
    const names = await namesOf(client, path, deadline);
    const unfinished = await unfinishedJobs(client, queue, deadline);
    /** The jobs to which a record leads. */
    const known = new Set<string>();
    const outcomes = new Map<string, GetResult & { readonly path: string }>();
    for (let from = 0; from < names.length; from += RECORDS_BATCH) {
      const batch = names.slice(from, from + RECORDS_BATCH);
      const paths = batch.map((name) => childOf(path, name));
      const [changes, deleted]: [WriteOp[], string[]] = [[], []];
      for (const [at, stored] of (await records.readMany(paths, deadline)).entries()) {
        if (!stored.isOk) continue;
        const outcomeId = outcomeIdOf(batch[at]!);
        if (outcomeId !== undefined) outcomes.set(outcomeId, { ...stored, path: paths[at]! });
        const record = parseKeyRecord(stored.data);
        if (record === undefined) continue;
        const change = changeOf(paths[at]!, record, stored.stat, !unfinished.has(record.id), start);
        if (change !== undefined) changes.push(change);
        if (change?.type === "delete") deleted.push(record.id);
        else known.add(record.id);
      }
      if (!(await write(changes))) for (const id of deleted) known.add(id);
    }
    for (const id of known) if (outcomes.has(id)) known.add(textOf(outcomes.get(id)!.data));
    const isObsolete = (id: string, { data, stat }: GetResult): boolean =>
      stat.mzxid < start.mzxid && (!known.has(id) || (unfinished.has(id) && textOf(data) === CANCELLED));
    await write(
      [...outcomes].flatMap(([id, outcome]) =>
        isObsolete(id, outcome) ? op.delete(outcome.path, { version: outcome.stat.version }) : [],
      ),
    );
  } catch (error) {
    // The next sweep does the rest.
    if (!isCode(error, "BADVERSION", "NONODE") && !isInterrupted(client, error)) throw error;
  }
  return version;
}

/** @param start the Stat of `keys` at the start of the sweep */
function changeOf(
  path: string,
  record: KeyRecord,
  stat: Stat,
  isGone: boolean,
  start: Stat,
): WriteOp | undefined {
  // The listings may lack the job of a record that has been replaced since.
  if (stat.mzxid > start.mzxid) return undefined;
  const { version } = stat;
  const finished = isGone ? 1 : 0;
  // A job that was gone returns with an undo. The mark takes the time of its own txn, which follows the listings.
  const isCancelled = record.isCancelled === true && isGone;
  if (finished !== record.finished || isCancelled !== record.isCancelled)
    return op.set(path, keyRecordText({ ...record, finished, isCancelled }), { version });
  return isGone && start.mtime - stat.mtime >= record.keepMs ? op.delete(path, { version }) : undefined;
}

function jobParents(queue: string): [waiting: string, delayed: string, dead: string] {
  const { items, delayed, dead } = QUEUE_ZNODES;
  return [childOf(queue, items), childOf(childOf(queue, delayed), items), childOf(queue, dead)];
}

/** A job can become a dead letter, and then be retried. Listing the places in that order finds it in at least one. */
async function unfinishedJobs(client: Client, queue: string, deadline: Deadline): Promise<Set<string>> {
  const list = (path: string) => namesOf(client, path, deadline);
  const [waiting, delayed, dead] = jobParents(queue);
  return new Set([
    ...(await list(waiting)),
    ...(await list(delayed)),
    ...(await list(dead)).map(jobIdOf),
    ...(await list(childOf(queue, QUEUE_ZNODES.keys))).flatMap((name) => retriedIdOf(name) ?? []),
  ]);
}
