import { IN_FLIGHT_MAX, inParallelBySize } from "../../base/concurrency.ts";
import {
  type ACL,
  type AclResult,
  type Client,
  type CreateOp,
  MisuseError,
  OPEN_ACL,
  op,
  type Stat,
  type WriteOp,
} from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { QUOTA_PATH } from "../../protocol/path.ts";
import { isMasked } from "../acl-entry.ts";
import { PostconditionError } from "../action-error.ts";
import { hasSameAcl } from "../export/export.ts";
import type { ExportedZnode } from "../export/export-format.ts";
import { allEnded } from "../operation.ts";
import { trial } from "../permissions.ts";
import { raiseCounters } from "../sequence-counter.ts";
import { surroundingsOf } from "../surroundings.ts";
import { absence } from "../walk/paced-walk.ts";
import { aclFromEntries, aclToEntries, dataOf, isParent, isSameData } from "../znode-values.ts";
import type { Existing, ImportTarget, ImportWrite, Presence } from "./import-target.ts";

/** What the two checks of a trial, the end marker and the header of the tried operation add to a multi. */
const TRIAL_OVERHEAD_BYTES = 2 * 18 + 9 + 9;
const LARGE_DATA_BYTES = 128 * 1024;
const LIMITS = { count: IN_FLIGHT_MAX, bytes: 4 * 1024 * 1024 };

/** How far one import may advance sequence counters by single creates: at least, and for each znode that it writes. */
const ADVANCE_ALLOWANCE = { base: 10_000, perWrite: 10 };

/**
 * Imports through a client. It uses only requests that Apache's servers know too.
 * @param onWritten called for each znode that the server has confirmed
 */
export function clientTarget(client: Client, onWritten?: () => void): ImportTarget {
  const allowance = { creates: ADVANCE_ALLOWANCE.base };
  return {
    limits: LIMITS,
    inspect: (znodes) => inspect(client, znodes),
    surroundings: (path) => surroundingsOf(client, path),
    probe: (znodes) =>
      Promise.all(znodes.map(({ path }) => client.exists(path).then(presenceOf, unavailable))),
    trial: async (writes) => trial(client, withRoomForTrial(writes.map(decode)).map(operationOf)),
    async write(writes, signal) {
      const decoded = writes.filter(({ counter }) => counter === undefined).map(decode);
      await allEnded(decoded.map((write) => writeOne(client, write).then(onWritten)));
      allowance.creates += ADVANCE_ALLOWANCE.perWrite * decoded.length;
      const raises = writes.flatMap(({ path, counter }) => (counter === undefined ? [] : { path, counter }));
      return raiseCounters(client, raises, allowance, signal);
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

/** The ACLs come first, because their Stats tell how much data there is to fetch. */
async function inspect(client: Client, znodes: readonly ExportedZnode[]): Promise<Existing[]> {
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
  const wanted = dataOf(znode);
  try {
    const { data, stat } = await client.get(znode.path);
    const { acl } = hasSameAcl(stat, earlier.stat) ? earlier : await client.getAcl(znode.path);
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
      ...(counterOf(stat) > stat.numChildren && { usedNumbers: counterOf(stat) }),
    };
  } catch (error) {
    return unavailable(error);
  }
}

function presenceOf(stat: Stat | null): Presence {
  if (stat === null) return "missing";
  return stat.ephemeralOwner.isZero() ? "persistent" : "ephemeral";
}

function unavailable(error: unknown): "missing" | "unreadable" {
  return absence(error) === "NONODE" ? "missing" : "unreadable";
}

interface DecodedWrite {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
  readonly version: number | undefined;
  readonly lifetime: Pick<CreateOp, "mode" | "ttlMs">;
}

function decode(write: ImportWrite): DecodedWrite {
  const { path, acl, version, mode, ttlMs } = write;
  if (version === undefined && acl?.some(isMasked))
    throw new MisuseError(`the ACL for ${path} lacks a password hash and would lock that user out`);
  return {
    path,
    data: dataOf(write),
    acl: acl === undefined ? OPEN_ACL : aclFromEntries(acl),
    version,
    lifetime: mode === "ttl" ? { mode: "persistent-ttl", ttlMs: ttlMs! } : { ...(mode && { mode }) },
  };
}

function operationOf({ path, data, acl, version, lifetime }: DecodedWrite): WriteOp {
  return version === undefined
    ? op.create(path, { data, acl, ...lifetime })
    : op.set(path, data, { version });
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
