// The guards of guarded-delete.ts, for a command whose txn must fail as a whole if a znode has changed.
import { IN_FLIGHT_MAX } from "../base/concurrency.ts";
import { type Client, KeeperError, op, type Stat, type WriteOp, type WriteResult } from "../client/index.ts";
import { MULTI_IF_UNCHANGED } from "../protocol/children-scan.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import { isCode } from "../protocol/is-code.ts";
import { parentOf } from "../protocol/path.ts";
import { ZXID_NONE } from "../protocol/zxid.ts";
import { guardPrefix, REJECTIONS } from "./guarded-delete.ts";
import { allEnded } from "./operation.ts";

/** A znode that is about to be deleted, as it was read. */
export interface ReadStat {
  readonly path: string;
  readonly stat: Stat;
}

export interface GuardedResults {
  readonly results: readonly WriteResult<WriteOp>[];
  /** How many sequence numbers the guards have used up. */
  readonly usedNumbers: number;
}

/**
 * Sends a multi that deletes `znodes`, unless one has been replaced, or has new data or a new ACL. A znode that permits
 * neither a comparison nor a pin is guarded only by the version in its operation.
 * @throws KeeperError, with BADVERSION for a change. Its path identifies the operation, because its index counts guards.
 */
export async function guardedMulti(
  client: Client,
  operations: readonly WriteOp[],
  znodes: readonly ReadStat[],
): Promise<GuardedResults> {
  const compared = znodes.map(({ path, stat: { czxid, version, aversion } }) => ({
    path,
    czxid,
    version,
    aversion,
  }));
  if (compared.length > 0) {
    const reply = await client[MULTI_IF_UNCHANGED](operations, compared).catch((error: unknown) => {
      // A comparison needs the permission to read, which a deletion does not.
      if (!(error instanceof KeeperError && error.code === "NOAUTH" && error.index! < compared.length))
        throw error;
    });
    if (reply) return { results: reply.results, usedNumbers: 0 };
  }
  return multiWithPins(client, operations, znodes);
}

async function multiWithPins(
  client: Client,
  operations: readonly WriteOp[],
  znodes: readonly ReadStat[],
): Promise<GuardedResults> {
  // Such a deletion has no pin, and could succeed only after another client has emptied or replaced its znode.
  const emptied = new Set(
    operations.filter(({ type }) => type === "delete").map(({ path }) => parentOf(path)),
  );
  const occupied = znodes.find(({ path, stat }) => stat.numChildren > 0 && !emptied.has(path));
  if (occupied !== undefined) throw changed(occupied.path, "NOTEMPTY");
  const pins: string[] = [];
  const pin = async ({ path, stat }: ReadStat): Promise<void> => {
    const prefix = guardPrefix(client, path);
    try {
      const [, , created] = await client.multi([
        // This proves that the ACL lets the pin be deleted.
        op.create(prefix),
        op.delete(prefix),
        op.create(prefix, { mode: "ephemeral-sequential" }),
      ]);
      pins.push(created.path);
    } catch (error) {
      // APIERROR means a full tree, from which deleting must remain possible.
      if (!isCode(error, "NONODE", "APIERROR", "NOCHILDRENFOREPHEMERALS", ...REJECTIONS)) throw error;
    }
    const now = (await client.getAcl(path)).stat;
    if (now.czxid !== stat.czxid || now.aversion !== stat.aversion) throw changed(path);
  };
  try {
    // The pin of a leaf also guards its ancestors.
    const leaves = znodes.filter(({ stat }) => stat.numChildren === 0);
    for (let at = 0; at < leaves.length; at += IN_FLIGHT_MAX)
      await allEnded(leaves.slice(at, at + IN_FLIGHT_MAX).map(pin));
    const results = await client.multi([...pins.map((path) => op.delete(path)), ...operations]);
    return { results: results.slice(pins.length), usedNumbers: 2 * pins.length };
  } catch (error) {
    // A pin that cannot be deleted ends with the session.
    if (client.state === "connected") await Promise.allSettled(pins.map((path) => client.delete(path)));
    // Another client has deleted the pin, and possibly its znode.
    if (error instanceof KeeperError && error.code === "NONODE" && pins.includes(error.path!)) {
      const path = parentOf(error.path!)!;
      await client.getAcl(path);
      throw changed(path);
    }
    throw error;
  }
}

function changed(path: string, code: "BADVERSION" | "NOTEMPTY" = "BADVERSION"): KeeperError {
  return new KeeperError({
    code,
    codeNumber: ErrorCode[code],
    path,
    op: "delete",
    zxid: ZXID_NONE,
  });
}
