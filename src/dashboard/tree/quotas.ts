import { type Client, op } from "../../client/index.ts";
import { NO_QUOTA, parseQuota } from "../../core/tree/quota-text.ts";
import { nameOf, parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { absence, Rejection } from "../failure.ts";
import type { Quota, QuotaLimits } from "../shared/api.ts";
import { walk } from "./walk.ts";
import { isServerPath } from "./writes.ts";

const LIMITS_NAME = "zookeeper_limits";
const limitsPath = (path: string): string => `${QUOTA_PATH}${path}/${LIMITS_NAME}`;
const statsPath = (path: string): string => `${QUOTA_PATH}${path}/zookeeper_stats`;

/** The quota on a znode or on one of its ancestors. */
export async function readQuota(client: Client, target: string): Promise<Quota | null> {
  const numbersAt = async (path: string): Promise<QuotaLimits | undefined> => {
    const result = await client.get(path).catch(absence);
    return typeof result === "string" ? undefined : (parseQuota(result.data) ?? NO_QUOTA);
  };
  let path = "";
  for (const name of target.split("/").filter((each) => each !== "")) {
    path += `/${name}`;
    if ((await numbersAt(QUOTA_PATH + path)) === undefined) break;
    const limits = await numbersAt(limitsPath(path));
    if (limits !== undefined)
      return { path, limits, used: (await numbersAt(statsPath(path))) ?? { count: 0, bytes: 0 } };
  }
  return null;
}

/** Sets a quota in the form that the shells use (client-protocol 9). Without any limit it removes the quota. */
export async function writeQuota(client: Client, path: string, limits: QuotaLimits): Promise<void> {
  if (path === "/" || isServerPath(path)) throw new Rejection("BADARGUMENTS", `${path} cannot have a quota.`);
  await client.getAcl(path);
  const present = await readQuota(client, path);
  if (present !== null && present.path !== path) throw nested(present.path);
  const { count, bytes, countHardLimit, byteHardLimit } = limits;
  const data = `count=${count},bytes=${bytes}=;byteHardLimit=${byteHardLimit};countHardLimit=${countHardLimit}`;
  if (Math.max(count, bytes, countHardLimit, byteHardLimit) < 0) {
    if (present !== null) await removeQuota(client, path);
  } else if (present !== null) await client.set(limitsPath(path), data);
  else await addQuota(client, path, data);
}

async function addQuota(client: Client, path: string, data: string): Promise<void> {
  await client.ensurePath(QUOTA_PATH + path);
  for await (const { found } of walk(client, QUOTA_PATH + path)) {
    const below = found.find((znode) => nameOf(znode.path) === LIMITS_NAME);
    if (below !== undefined) throw nested(parentOf(below.path)!.slice(QUOTA_PATH.length));
  }
  await client.multi([
    op.create(limitsPath(path), { data }),
    op.create(statsPath(path), { data: "count=0,bytes=0" }),
  ]);
}

async function removeQuota(client: Client, path: string): Promise<void> {
  await client.deleteAll(QUOTA_PATH + path);
  for (let at = parentOf(QUOTA_PATH + path)!; at !== QUOTA_PATH; at = parentOf(at)!) {
    if ((await client.exists(at))?.numChildren !== 0) return;
    await client.delete(at);
  }
}

function nested(other: string): Rejection {
  return new Rejection(
    "BADARGUMENTS",
    `${other} already has a quota, and quotas cannot be nested. Remove that one first.`,
  );
}
