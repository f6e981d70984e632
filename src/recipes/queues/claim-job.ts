// A claim is one txn that checks the pause, locks a job and counts its attempt.
import {
  type CallOptions,
  type Client,
  KeeperError,
  MisuseError,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { tryCreateOwned } from "../holds/owned-znode.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isSessionRenewed, retryOverload } from "../shared/retry.ts";
import { sendWrite } from "../shared/writes.ts";
import { hexGuid } from "../shared/znode-path.ts";
import type { JobReads, ReadJob } from "./job-reads.ts";
import type { ItemLocking } from "./lock-item.ts";
import type { Claim } from "./queue-consumer.ts";
import type { PauseWatch } from "./queue-pause.ts";
import { TakenItem } from "./taken-item.ts";

/** The pause or a job has changed since it was read, so the worker has to search again. */
export class StaleRead extends Error {}

/** The server compares no czxids, and the job was read without a marker. */
class UnguardedRead extends Error {}

export interface ClaimContext extends Pick<ItemLocking<unknown>, "items" | "locks" | "hold"> {
  readonly client: Client;
  readonly reads: JobReads;
  readonly pause: PauseWatch;
}

/**
 * Claims a job that has been read, and sends its txn before it returns. Resolves with "refused" if the attempt cannot
 * be counted in that txn.
 * @throws StaleRead
 */
export async function claimJob<T>(
  context: ClaimContext,
  name: string,
  job: ReadJob,
  value: T,
  deadline: Deadline,
): Promise<Claim<TakenItem<T>> | "refused"> {
  const { client, items, locks, reads, pause, hold } = context;
  const [path, lockPath] = [childOf(items, name), childOf(locks, name)];
  const data = job.data ?? new Uint8Array(0);
  const send = async (id: string, call: CallOptions): Promise<Stat> => {
    const isUnpaused = pause.check;
    if (isUnpaused === undefined) throw new StaleRead();
    const operations = [
      isUnpaused,
      op.create(lockPath, { data: id, mode: "ephemeral" }),
      op.set(path, data, { version: job.stat.version }),
    ];
    const { mzxid, mtime } = await sendGuarded(context, path, job, operations, { ...call, retry: false });
    // Some servers return no Stat for a create in a multi. The lock has the zxid and the time of the job's write.
    const ephemeralOwner = client.session?.id ?? job.stat.ephemeralOwner;
    return { ...job.stat, czxid: mzxid, ctime: mtime, version: 0, ephemeralOwner };
  };
  try {
    const lock = await retryOverload(() => {
      const id = hexGuid();
      // A stop waits for the reply, because a counted attempt that never runs would look like a crash.
      const create = () => sendWrite(client, deadline, (call) => send(id, call));
      return tryCreateOwned(client, lockPath, id, deadline, create);
    }, deadline);
    if (lock === undefined) return "missed";
    return {
      item: new TakenItem(client, { path, data, value, stat: job.stat, isCounted: true }, lock, hold),
    };
  } catch (error) {
    if (isSessionRenewed(client, error)) return "missed";
    if (isCode(error, "NONODE", "BADVERSION")) {
      const failed = (error as KeeperError).path;
      if (failed === path && isCode(error, "NONODE")) return "missed";
      if (failed === job.marker) reads.reset();
      else if (failed !== path) pause.invalidate();
      throw new StaleRead();
    }
    const isRejected = error instanceof KeeperError || error instanceof MisuseError;
    if (isRejected || error instanceof UnguardedRead) return "refused";
    throw error;
  }
}

/** Sends operations that end with the write of the job, unless another job has its name. Resolves with its Stat. */
async function sendGuarded(
  { client, reads }: ClaimContext,
  path: string,
  { stat: { czxid }, marker }: ReadJob,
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
  throw new UnguardedRead();
}
