// What an import finds at its paths. Znodes that the server describes are read in bulk, and the others one by one.
import { inParallel, inParallelBySize } from "../../base/concurrency.ts";
import type { AclResult, Client, GetResult } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { QUOTA_PATH } from "../../protocol/path.ts";
import { DATA_READS_MAX, hasSameAcl } from "../export/export.ts";
import type { ExportedZnode } from "../export/export-format.ts";
import { absence, dataBatches } from "../walk/paced-walk.ts";
import type { SummaryReader } from "../walk/summary-reader.ts";
import { aclToEntries, dataOf, isParent, isSameData } from "../znode-values.ts";
import type { Existing, Presence } from "./import-target.ts";

/** The ACLs come first, because their Stats tell how much data there is to fetch. */
export async function readExisting(
  client: Client,
  reader: SummaryReader,
  znodes: readonly ExportedZnode[],
): Promise<Existing[]> {
  const summaries = await reader.read(znodes.map(({ path }) => path));
  const results = summaries.map((summary): Existing | undefined =>
    summary === null ? "missing" : undefined,
  );
  const described = summaries.flatMap((summary, at) =>
    summary ? { ...summary, path: znodes[at]!.path, at } : [],
  );
  const readValues = async (batch: typeof described): Promise<void> => {
    for (const [index, value] of (await reader.getMany(batch.map(({ path }) => path))).entries()) {
      const { acl, stat, at } = batch[index]!;
      if (!value.isOk) results[at] = unavailable(value.error);
      else if (hasSameAcl(value.stat, stat)) results[at] = existingOf(znodes[at]!, value, acl);
    }
  };
  await inParallel(dataBatches(described), readValues, DATA_READS_MAX);
  const unread = znodes.filter((_, at) => results[at] === undefined);
  const others = (await readEach(client, unread)).values();
  return results.map((result) => result ?? others.next().value!);
}

/** Like {@link readExisting}, but reads no data. */
export async function readPresence(
  client: Client,
  reader: SummaryReader,
  paths: readonly string[],
): Promise<Presence[]> {
  const readAlone = async (path: string): Promise<Presence> => {
    const stat = await client.exists(path);
    if (stat === null) return "missing";
    return stat.ephemeralOwner.isZero() ? "persistent" : "ephemeral";
  };
  return Promise.all(
    (await reader.read(paths)).map((summary, at): Presence | Promise<Presence> => {
      if (summary === undefined) return readAlone(paths[at]!).catch(unavailable);
      if (summary === null) return "missing";
      return summary.mode === "ephemeral" ? "ephemeral" : "persistent";
    }),
  );
}

async function readEach(client: Client, znodes: readonly ExportedZnode[]): Promise<Existing[]> {
  const found = await Promise.all(
    znodes.map(async (znode) => ({ znode, reply: await client.getAcl(znode.path).catch(unavailable) })),
  );
  return inParallelBySize(
    found,
    ({ reply }) => (typeof reply === "string" ? 0 : reply.stat.dataLength),
    async ({ znode, reply }) => (typeof reply === "string" ? reply : compare(client, znode, reply)),
  );
}

async function compare(client: Client, znode: ExportedZnode, earlier: AclResult): Promise<Existing> {
  try {
    const value = await client.get(znode.path);
    const { acl } = hasSameAcl(value.stat, earlier.stat) ? earlier : await client.getAcl(znode.path);
    return existingOf(znode, value, aclToEntries(acl));
  } catch (error) {
    return unavailable(error);
  }
}

function existingOf(znode: ExportedZnode, { data, stat }: GetResult, acl: readonly string[]): Existing {
  const { version, dataLength } = stat;
  const quotaText = znode.path.startsWith(`${QUOTA_PATH}/`) ? Buffer.from(data ?? []).toString() : undefined;
  return {
    version,
    hasSameData: isSameData(data, dataOf(znode)),
    acl,
    dataLength,
    quotaText,
    ...(data?.length === 0 && isParent(stat) && { isEmptyParent: true }),
    ...(!stat.ephemeralOwner.isZero() && { isEphemeral: true }),
    ...(counterOf(stat) > stat.numChildren && { usedNumbers: counterOf(stat) }),
  };
}

function unavailable(error: unknown): "missing" | "unreadable" {
  return absence(error) === "NONODE" ? "missing" : "unreadable";
}
