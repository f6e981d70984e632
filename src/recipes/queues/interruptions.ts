// Records in a job's Stat whether its attempts were interrupted, because other consumers accept neither a child nor
// other data. The version counts the attempts, and the ACL version is the number of the last one whose handler failed.
// An ACL or a rule may deny these writes, which only changes when the job is isolated.
import { type Client, op, type Stat, ZooKeeperError } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";

interface StoredJob {
  readonly path: string;
  /** The Stat before the current attempt. */
  readonly stat: Stat;
}

/** Whether the handler of the latest attempt has failed. */
export function hasFailed({ version, aversion }: Pick<Stat, "version" | "aversion">): boolean {
  return version > 0 && aversion >= version;
}

/**
 * The state of a job's latest attempt, or undefined if it has had none. A job stays locked during its backoff, and a
 * worker counts an attempt in the job's version, in the txn that creates the lock or later.
 */
export function attemptStateOf(
  job: Pick<Stat, "version" | "aversion"> & { readonly mzxid: number },
  lock: { readonly czxid: number } | undefined,
): "taken" | "failed" | "interrupted" | undefined {
  if (job.version === 0) return lock && "taken";
  if (hasFailed(job)) return "failed";
  return lock !== undefined && job.mzxid >= lock.czxid ? "taken" : "interrupted";
}

/** Whether the last two attempts were interrupted. A single interruption is usually a deployment or an outage. */
export function isSuspect({ version, aversion, pzxid, mzxid }: Stat): boolean {
  return version - aversion >= 2 && pzxid > mzxid;
}

/**
 * Early releases record no failures, so their attempts all look interrupted. An attempt that could make its job a
 * suspect therefore advances the pzxid past the mzxid, to show that its failure would have been recorded.
 */
export async function recordStart(client: Client, { path, stat }: StoredJob): Promise<void> {
  if (stat.version <= stat.aversion) return;
  const marker = childOf(path, "attempt");
  await client
    .multi([op.check(path, { version: stat.version + 1 }), op.create(marker), op.delete(marker)])
    .catch(ignoreRequestError);
}

/** Records that the current attempt has failed without an interruption. */
export async function recordFailure(client: Client, job: StoredJob): Promise<void> {
  try {
    const { acl, stat } = await client.getAcl(job.path);
    if (stat.czxid !== job.stat.czxid) return;
    for (let { aversion } = stat; aversion <= job.stat.version; aversion++)
      await client.setAcl(job.path, acl, { aversion });
  } catch (error) {
    ignoreRequestError(error);
  }
}

function ignoreRequestError(error: unknown): void {
  if (!(error instanceof ZooKeeperError)) throw error;
}
