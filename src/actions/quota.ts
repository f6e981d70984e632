import { type Client, op, type WriteOp } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf, parentOf, QUOTA_PATH, ZOOKEEPER_PATH } from "../protocol/path.ts";
import type { QuotaNumbers } from "../protocol/quota-text.ts";
import { tolerating } from "./action-error.ts";
import { inspect } from "./inspect.ts";
import { walk } from "./walk/walk.ts";

const LIMITS_NAME = "zookeeper_limits";
const STATS_NAME = "zookeeper_stats";

/** Returns the path of the znode that stores the quota limits of `path`. */
export function limitsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${LIMITS_NAME}`;
}

/** Returns the path of the znode in which the server tracks the usage of `path`. */
export function statsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${STATS_NAME}`;
}

/** The text of a limits znode, in the form that servers of 3.4 read too (client-protocol 9). */
export function limitsText({ count, bytes, countHardLimit, byteHardLimit }: QuotaNumbers): string {
  return `count=${count},bytes=${bytes}=;byteHardLimit=${byteHardLimit};countHardLimit=${countHardLimit}`;
}

/** The text of a new stats znode. The server counts the usage when the znode is created. */
const INITIAL_STATS = "count=0,bytes=0";

/** A descendant of `path` that has a quota. Quotas cannot be nested. */
export async function quotaBelow(client: Client, path: string): Promise<string | undefined> {
  const root = QUOTA_PATH + path;
  try {
    for (const { path: at, children } of (await walk(client, root)).values())
      if (at !== root && children.includes(LIMITS_NAME)) return at.slice(QUOTA_PATH.length);
  } catch (error) {
    if (!isCode(error, "NONODE")) throw error;
  }
  return undefined;
}

/** The highest ancestor of `path` that has a quota. */
export async function quotaAbove(client: Client, path: string): Promise<string | undefined> {
  let at = "/";
  for (const name of path.split("/").slice(1, -1)) {
    at = childOf(at, name);
    if ((await client.exists(limitsPath(at))) !== null) return at;
  }
  return undefined;
}

/** Gives `path` its first quota. The caller has checked that it nests with no other. */
export async function createQuota(client: Client, path: string, limits: QuotaNumbers): Promise<void> {
  let at = ZOOKEEPER_PATH;
  for (const name of (QUOTA_PATH + path).split("/").slice(2)) {
    at = childOf(at, name);
    if ((await client.exists(at)) === null) await tolerating("NODEEXISTS", client.create(at, { data: null }));
  }
  // An interrupted removal can leave the stats znode. Only its creation makes the server count the usage again.
  const stale = (await client.exists(statsPath(path))) === null ? [] : [op.delete(statsPath(path))];
  // Limits without a stats znode enforce nothing, so one txn creates both (ZOOKEEPER-5117).
  await client.multi([
    ...stale,
    op.create(limitsPath(path), { data: limitsText(limits) }),
    createStats(path),
  ]);
}

/** Replaces the limits of a quota. It adds the stats znode if an interrupted client has created only the limits. */
export async function updateQuota(client: Client, path: string, limits: QuotaNumbers): Promise<void> {
  if ((await client.exists(statsPath(path))) !== null) await client.set(limitsPath(path), limitsText(limits));
  else await client.multi([op.set(limitsPath(path), limitsText(limits)), createStats(path)]);
}

function createStats(path: string): WriteOp {
  return op.create(statsPath(path), { data: INITIAL_STATS });
}

/** Removes the quota of `path` in one txn, and then the znodes of the quota tree that become empty. */
export async function removeQuota(client: Client, path: string): Promise<void> {
  const root = QUOTA_PATH + path;
  // Other children belong to paths below `path`, and must not make the txn fail.
  const names = (await client.children(root)).children.filter(
    (name) => name === LIMITS_NAME || name === STATS_NAME,
  );
  await client.multi(names.map((name) => op.delete(childOf(root, name))));
  for (let at: string | undefined = root; at !== undefined && at !== QUOTA_PATH; at = parentOf(at)) {
    if ((await client.children(at)).children.length > 0) return;
    await client.delete(at);
  }
}

/** Whether the client's server enforces the quota of `path`. Undefined if it does not tell, as Apache's do not. */
export async function isQuotaEnforced(client: Client, path: string): Promise<boolean | undefined> {
  const policies = await inspect(client, "policies", path);
  return policies?.find(({ top, isEnforced }) => top === path && isEnforced !== undefined)?.isEnforced;
}
