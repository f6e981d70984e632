import { isServerPath } from "../../actions/export/export.ts";
import {
  createQuota,
  isQuotaEnforced,
  limitsPath,
  quotaBelow,
  removeQuota,
  statsPath,
  updateQuota,
} from "../../actions/quota.ts";
import type { Client } from "../../client/index.ts";
import { QUOTA_PATH } from "../../protocol/path.ts";
import { NO_QUOTA, parseQuota } from "../../protocol/quota-text.ts";
import { absence, CallRejectedError } from "../failure.ts";
import type { Quota, QuotaLimits } from "../shared/api.ts";

/** The quota on a znode or on one of its ancestors. */
export async function readQuota(client: Client, target: string): Promise<Quota | null> {
  const numbersAt = async (path: string): Promise<QuotaLimits | undefined> => {
    // Most znodes have no quota, and a get would count as a failed request.
    if ((await client.exists(path).catch(absence)) === null) return undefined;
    const result = await client.get(path).catch(absence);
    return typeof result === "string" ? undefined : (parseQuota(result.data) ?? NO_QUOTA);
  };
  let path = "";
  for (const name of target.split("/").filter((each) => each !== "")) {
    path += `/${name}`;
    if ((await numbersAt(QUOTA_PATH + path)) === undefined) break;
    const limits = await numbersAt(limitsPath(path));
    if (limits === undefined) continue;
    const used = (await numbersAt(statsPath(path))) ?? { count: 0, bytes: 0 };
    return { path, limits, used, isEnforced: await isQuotaEnforced(client, path) };
  }
  return null;
}

/** Sets a quota in the form that the shells use (client-protocol 9). Without any limit it removes the quota. */
export async function writeQuota(client: Client, path: string, limits: QuotaLimits): Promise<void> {
  if (path === "/" || isServerPath(path))
    throw new CallRejectedError("BADARGUMENTS", `${path} cannot have a quota.`);
  await client.getAcl(path);
  const present = await readQuota(client, path);
  if (present !== null && present.path !== path) throw nested(present.path);
  const { count, bytes, countHardLimit, byteHardLimit } = limits;
  if (Math.max(count, bytes, countHardLimit, byteHardLimit) < 0) {
    if (present !== null) await removeQuota(client, path);
  } else if (present !== null) await updateQuota(client, path, limits);
  else await addQuota(client, path, limits);
}

async function addQuota(client: Client, path: string, limits: QuotaLimits): Promise<void> {
  const below = await quotaBelow(client, path);
  if (below !== undefined) throw nested(below);
  await createQuota(client, path, limits);
}

function nested(other: string): CallRejectedError {
  return new CallRejectedError(
    "BADARGUMENTS",
    `${other} already has a quota, and quotas cannot be nested. Remove that one first.`,
  );
}
