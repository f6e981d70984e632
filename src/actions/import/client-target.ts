import { inParallel } from "../../base/concurrency.ts";
import { type ACL, type Client, MisuseError, OPEN_ACL, op, type WriteOp } from "../../client/index.ts";
import { QUOTA_PATH } from "../../protocol/path.ts";
import { isMasked } from "../acl-entry.ts";
import { PostconditionError } from "../action-error.ts";
import type { ExportedZnode } from "../export/export-format.ts";
import { trial } from "../permissions.ts";
import { raiseCounter } from "../sequence-counter.ts";
import { absence } from "../walk/paced-walk.ts";
import { aclFromEntries, aclToEntries, dataOf, isParent, isSameData } from "../znode-values.ts";
import type { Existing, ImportTarget, ImportWrite } from "./import-target.ts";

/** What the two checks of a trial, the end marker and the header of the tried operation add to a multi. */
const TRIAL_OVERHEAD_BYTES = 2 * 18 + 9 + 9;
const LARGE_DATA_BYTES = 128 * 1024;
/** Existing data is fetched for this many znodes at a time, because each reply may be a megabyte. */
const READS_IN_FLIGHT = 32;

/** How far one import may advance sequence counters by single creates: at least, and for each znode that it writes. */
const ADVANCE_ALLOWANCE = { base: 10_000, perWrite: 10 };

/**
 * Imports through a client. It uses only requests that Apache's servers know too.
 * @param onWritten called for each znode that the server has confirmed
 */
export function clientTarget(client: Client, onWritten?: () => void): ImportTarget {
  const allowance = { creates: ADVANCE_ALLOWANCE.base };
  return {
    inspect: (znodes) => inParallel(znodes, (znode) => inspect(client, znode), READS_IN_FLIGHT),
    trial: async (writes) => trial(client, withRoomForTrial(writes.map(decode)).map(operationOf)),
    async write(writes, signal) {
      const decoded = writes.filter(({ counter }) => counter === undefined).map(decode);
      // Wait for all, so that no write is still under way when the failure is reported.
      const results = await Promise.allSettled(
        decoded.map((write) => writeOne(client, write).then(onWritten)),
      );
      for (const result of results) if (result.status === "rejected") throw result.reason;
      allowance.creates += ADVANCE_ALLOWANCE.perWrite * decoded.length;
      const tooLow: string[] = [];
      for (const { path, counter } of writes)
        if (counter !== undefined && !(await raiseCounter(client, { path, counter }, allowance, signal)))
          tooLow.push(path);
      return tooLow;
    },
  };
}

async function writeOne(
  client: Client,
  { path, data, acl, version, lifetime }: DecodedWrite,
): Promise<unknown> {
  if (version === undefined) return client.create(path, { data, acl, ...lifetime });
  await rejectEphemeral(client, path);
  return client.set(path, data, { version });
}

/** Comes just before an overwrite, because a version does not show that the znode was replaced since the plan. */
export async function rejectEphemeral(client: Client, path: string): Promise<void> {
  if ((await client.exists(path))?.ephemeralOwner.isZero() === false)
    throw new PostconditionError([path], "created the ephemeral znode");
}

/** The writes as parts of a multi. */
export function operationsOf(writes: readonly ImportWrite[]): WriteOp[] {
  return writes.map(decode).map(operationOf);
}

async function inspect(client: Client, znode: ExportedZnode): Promise<Existing> {
  const wanted = dataOf(znode);
  try {
    const [{ data, stat }, { acl }] = await Promise.all([client.get(znode.path), client.getAcl(znode.path)]);
    const { version, dataLength } = stat;
    const quotaText = znode.path.startsWith(`${QUOTA_PATH}/`)
      ? Buffer.from(data ?? []).toString()
      : undefined;
    return {
      version,
      hasSameData: isSameData(data, wanted),
      acl: aclToEntries(acl),
      dataLength,
      quotaText,
      ...(data?.length === 0 && isParent(stat) && { isEmptyParent: true }),
      ...(!stat.ephemeralOwner.isZero() && { isEphemeral: true }),
    };
  } catch (error) {
    return absence(error) === "NONODE" ? "missing" : "unreadable";
  }
}

interface DecodedWrite extends Pick<ImportWrite, "lifetime"> {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
  readonly version: number | undefined;
}

function decode(write: ImportWrite): DecodedWrite {
  const { path, acl, version, lifetime } = write;
  if (version === undefined && acl?.some(isMasked))
    throw new MisuseError(`the ACL for ${path} lacks a password hash and would lock that user out`);
  return {
    path,
    data: dataOf(write),
    acl: acl === undefined ? OPEN_ACL : aclFromEntries(acl),
    version,
    lifetime,
  };
}

function operationOf({ path, data, acl, version }: DecodedWrite): WriteOp {
  return version === undefined ? op.create(path, { data, acl }) : op.set(path, data, { version });
}

/**
 * Shortens large data of the last write until the multi is as long as that write's own request. Otherwise a znode just
 * below `jute.maxbuffer` would fail its trial.
 */
function withRoomForTrial(writes: readonly DecodedWrite[]): readonly DecodedWrite[] {
  const last = writes.at(-1);
  if (last === undefined || last.data === null || last.data.length < LARGE_DATA_BYTES) return writes;
  const others = writes.slice(0, -1);
  const extraBytes = others.reduce((sum, write) => sum + createBytes(write), TRIAL_OVERHEAD_BYTES);
  return [...others, { ...last, data: last.data.subarray(extraBytes) }];
}

/** The size of a create inside a multi (client-protocol 3.3). */
function createBytes({ path, data, acl }: DecodedWrite): number {
  const aclBytes = acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(`${id.scheme}${id.id}`), 0);
  return 25 + Buffer.byteLength(path) + (data?.length ?? 0) + aclBytes;
}
