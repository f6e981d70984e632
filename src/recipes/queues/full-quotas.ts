import { type CallOptions, type Client, KeeperError } from "../../client/index.ts";
import { pathAndAncestors, QUOTA_PATH } from "../../protocol/path.ts";
import { parseQuota } from "../../protocol/quota-text.ts";
import type { Deadline } from "../shared/deadline.ts";

/** A hard quota that has no room for another lock or job. */
export interface FullQuota {
  readonly path: string;
  /** Such as "the hard quota of /team is used up (30 of 30 znodes)". */
  readonly text: string;
}

/** The data of a job's lock. */
export const LOCK_BYTES = 32;

/**
 * Resolves with the quota that covers each of these paths, if it is full. A quota that the client cannot read, as below
 * a chroot, counts as none.
 * @param jobBytes the size of the largest job below those paths that store jobs
 */
export async function fullQuotas(
  client: Client,
  paths: readonly string[],
  options: CallOptions,
  jobBytes?: ReadonlyMap<string, number>,
): Promise<(FullQuota | undefined)[]> {
  const read = async (name: string, of: readonly string[]) => {
    const stored = await client.getMany(
      of.map((path) => `${QUOTA_PATH}${path}/${name}`),
      options,
    );
    return new Map(stored.flatMap((each, at) => (each.isOk ? [[of[at]!, parseQuota(each.data)]] : [])));
  };
  const candidates = new Set(paths.flatMap(pathAndAncestors).filter((path) => path !== "/"));
  const limits = await read("zookeeper_limits", [...candidates]);
  const usages = await read("zookeeper_stats", [...limits.keys()]);
  return paths.map((covered) => {
    // Only the deepest quota counts a znode.
    const path = pathAndAncestors(covered).find((each) => limits.has(each)) ?? "";
    const [limit, usage] = [limits.get(path), usages.get(path)];
    if (limit === undefined || usage === undefined) return undefined;
    const job = jobBytes?.get(covered) ?? 0;
    const bytes = { used: usage.bytes, max: limit.byteHardLimit };
    const measures = [
      { unit: "znodes", used: usage.count, needed: 1, max: limit.countHardLimit },
      { unit: "bytes", ...bytes, needed: LOCK_BYTES },
      { unit: `bytes, and a job takes up to ${job}`, ...bytes, needed: job },
    ];
    const full = measures.find(({ used, needed, max }) => max >= 0 && used + needed > max);
    return (
      full && {
        path,
        text: `the hard quota of ${path} is used up (${full.used} of ${full.max} ${full.unit})`,
      }
    );
  });
}

/** Returns the error of a worker that cannot lock a job, with the name of the quota and the next step. */
export async function withQuotaNamed(
  client: Client,
  error: KeeperError,
  deadline: Deadline,
): Promise<KeeperError> {
  const read = async () => fullQuotas(client, [error.path!], deadline.options);
  const [quota] = await read().catch(() => []);
  const hint =
    `${quota?.text ?? "a hard quota is used up"}, so no job can be locked and started. ` +
    "Raise that quota, and limit the queue with a quota on its entries instead";
  const { code, codeNumber, path, op, zxid } = error;
  return new KeeperError({ code, codeNumber, path, op, zxid, hint });
}
