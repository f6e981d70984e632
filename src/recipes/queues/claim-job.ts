// A claim is one txn that checks the pause, locks a job and counts its attempt. A worker locks jobs in no other way.
import {
  type CallOptions,
  type Client,
  type KeeperError,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf } from "../../protocol/path.ts";
import type { HoldOptions } from "../holds/hold.ts";
import { tryCreateOwned } from "../holds/owned-znode.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isSessionRenewed, retryOverload } from "../shared/retry.ts";
import { sendWrite } from "../shared/writes.ts";
import { ensurePersistent } from "../shared/znode-calls.ts";
import { hexGuid } from "../shared/znode-path.ts";
import { recordStart } from "./interruptions.ts";
import type { JobReads, ReadJob } from "./job-reads.ts";
import type { PauseWatch } from "./queue-pause.ts";
import { TakenItem } from "./taken-item.ts";

/** What the worker has read does not allow this claim, so it has to search again. */
export class StaleRead extends Error {}

export interface ClaimContext {
  readonly client: Client;
  /** The parent of the locks. */
  readonly locks: string;
  readonly hold: HoldOptions;
  readonly reads: JobReads;
  readonly pause: PauseWatch;
}

/**
 * Claims a job that has been read, and sends its txn before it returns. Resolves with undefined if another consumer was
 * faster.
 * @param isAttempt false counts no attempt, and marks the lock as idle instead
 * @throws StaleRead
 */
export async function claimJob<T>(
  context: ClaimContext,
  job: ReadJob,
  value: T,
  isAttempt: boolean,
  deadline: Deadline,
): Promise<TakenItem<T> | undefined> {
  const { client, locks, reads, pause, hold } = context;
  const { path, stat } = job;
  const lockPath = childOf(locks, nameOf(path));
  const data = job.data ?? new Uint8Array(0);
  const send = async (id: string, call: CallOptions): Promise<Stat> => {
    const isUnpaused = pause.check;
    if (isUnpaused === undefined) throw new StaleRead();
    const { version } = stat;
    const operations = [
      isUnpaused,
      op.create(lockPath, { data: id, mode: "ephemeral" }),
      ...(isAttempt
        ? [op.set(path, data, { version })]
        : [op.check(path, { version }), op.set(lockPath, id)]),
    ];
    const [written] = await Promise.all([
      sendGuarded(context, job, operations, { ...call, retry: false }),
      // The writes are pipelined, so that another job's crash is unlikely to separate them.
      isAttempt && recordStart(client, job),
    ]);
    if (!isAttempt) return written;
    // Some servers return no Stat for a create in a multi. The lock has the zxid and the time of the job's write.
    const ephemeralOwner = client.session?.id ?? stat.ephemeralOwner;
    return { ...stat, czxid: written.mzxid, ctime: written.mtime, version: 0, ephemeralOwner };
  };
  try {
    const lock = await retryOverload(() => {
      const id = hexGuid();
      // A stop waits for the reply, because a counted attempt that never runs would look like a crash.
      const create = () => sendWrite(client, deadline, (call) => send(id, call));
      return tryCreateOwned(client, lockPath, id, deadline, create);
    }, deadline);
    return lock && new TakenItem(client, { path, data, value, stat, isCounted: isAttempt }, lock, hold);
  } catch (error) {
    if (isSessionRenewed(client, error)) return undefined;
    if (!isCode(error, "NONODE", "BADVERSION")) throw error;
    const failed = (error as KeeperError).path;
    if (failed === path && isCode(error, "NONODE")) return undefined;
    if (failed === job.marker) reads.forgetMarker(failed);
    // The locks of delayed jobs have a parent of their own, which the next search does not create again.
    else if (failed === lockPath) await ensurePersistent(client, locks, deadline);
    else if (failed !== path) pause.invalidate();
    throw new StaleRead();
  }
}

/**
 * Reserves the room for a pause, behind the claim of this job. The txn needs the job's lock, so it never takes the last
 * room for one.
 */
export function padBehind(context: ClaimContext, job: ReadJob): void {
  const isLocked = op.check(childOf(context.locks, nameOf(job.path)));
  context.pause.pad((write) => sendGuarded(context, job, [isLocked, write], { retry: false }));
}

/** Sends operations that end with a `set`, unless another job has this one's name. Resolves with that write's Stat. */
async function sendGuarded(
  { client, reads }: ClaimContext,
  { path, stat: { czxid }, marker }: ReadJob,
  operations: readonly WriteOp[],
  call: CallOptions,
): Promise<Stat> {
  const results =
    marker === undefined
      ? (await client[MULTI_IF_UNCHANGED](operations, [{ path, czxid, version: -1, aversion: -1 }], call))
          ?.results
      : await client.multi([op.check(marker), ...operations], call);
  const last = results?.at(-1);
  if (last?.type === "set") return last.stat;
  reads.needsMarker = true;
  reads.forgetJobs();
  throw new StaleRead();
}
