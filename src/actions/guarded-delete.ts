// A multi on Apache can compare only a znode's version, which a recreated znode shares. Two guards make up for that:
// - A pin is an ephemeral child. While it exists, its parent cannot have been deleted.
// - A counter check creates a sequential child and deletes the name that it expects. It fails the txn if any other
//   child has been created since the Stat was read.
import { type Client, KeeperError, op, type Stat, type WriteOp } from "../client/index.ts";
import { DELETE_UNCHANGED, GUARDED_FIELDS, type GuardedZnode } from "../protocol/children-scan.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf, parentOf, pathAndAncestors } from "../protocol/path.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { ActionError } from "./action-error.ts";
import { allEnded } from "./operation.ts";
import { absence } from "./walk/paced-walk.ts";

const CHANGES = ["BADVERSION", "NOTEMPTY", "NONODE", "NOCHILDRENFOREPHEMERALS"] as const;
export const REJECTIONS = ["NOAUTH", "QUOTAEXCEEDED", "INVALIDACL", "EPHEMERALONLOCALSESSION"] as const;
/** How many txns may fail in a row although none of the znodes has changed. */
const ATTEMPTS_MAX = 50;
const STAT_BYTES = 68;
/** How much a counter check raises a cversion. */
export const CHECK_CVERSIONS = 2;

/** The znodes that one txn has deleted. */
export interface Deletion {
  readonly znodes: readonly GuardedZnode[];
  readonly zxid?: Zxid | undefined;
  /** The parents on which the txn has made a counter check. */
  readonly checkedParents?: readonly string[];
}

/**
 * Deletes the unchanged leaves of several batches concurrently, and calls `onDeleted` after each txn.
 * @throws ActionError if the server permits no guard
 */
export async function guardedDelete(
  client: Client,
  batches: readonly (readonly GuardedZnode[])[],
  onDeleted: (deletion: Deletion) => Promise<void>,
): Promise<void> {
  // All pins must be gone first, because they could fill a quota in which the parents' counter checks need room.
  const unpinned = await allEnded(batches.map((leaves) => deleteByOwnGuards(client, leaves, onDeleted)));
  const remaining = unpinned.filter(({ length }) => length > 0);
  await allEnded(remaining.map((leaves) => deleteByParents(client, leaves).then(onDeleted)));
}

/** Deletes by the server's own check, or else with pins. Resolves with the leaves that can have neither guard. */
async function deleteByOwnGuards(
  client: Client,
  leaves: readonly GuardedZnode[],
  onDeleted: (deletion: Deletion) => Promise<void>,
): Promise<GuardedZnode[]> {
  const { znodes, zxid } = await withUnchanged(client, leaves, (znodes) => client[DELETE_UNCHANGED](znodes));
  if (zxid !== undefined) await onDeleted({ znodes, zxid });
  if (zxid !== undefined || znodes.length === 0) return [];
  const pins = new Map<string, string>();
  const unpinned: GuardedZnode[] = [];
  try {
    await pin(
      client,
      znodes.filter(({ kind }) => kind !== "ephemeral"),
      pins,
    );
    unpinned.push(...znodes.filter(({ path }) => !pins.has(path)));
    const pinned = withRaisedCversion(
      znodes.filter(({ path }) => pins.has(path)),
      CHECK_CVERSIONS + 1,
    );
    const deletion = await deletePinned(client, pinned, pins).catch(ignoreRejection);
    // The pins themselves can fill a quota.
    if (deletion === undefined) unpinned.push(...withRaisedCversion(pinned, 1));
    else await onDeleted(deletion);
  } finally {
    // A pin that cannot be deleted ends with the session.
    if (client.state === "connected")
      await Promise.allSettled([...pins.values()].map((path) => client.delete(path)));
  }
  return unpinned;
}

/**
 * Makes `writes` and deletes the unchanged znodes, all in one txn. Resolves with the deleted znodes. Pins would take
 * txns of their own, so counter checks are the only guard on Apache.
 * @param candidates whole subtrees, children first
 */
export async function deleteWithWrites(
  client: Client,
  candidates: readonly GuardedZnode[],
  writes: readonly WriteOp[],
): Promise<readonly GuardedZnode[]> {
  const write = async (znodes: readonly GuardedZnode[]) => client[DELETE_UNCHANGED](znodes, writes);
  let deletion: Deletion =
    candidates.length === 0 ? { znodes: [] } : await withUnchanged(client, candidates, write, [], writes);
  if (deletion.zxid === undefined && deletion.znodes.length > 0)
    deletion = await deleteByParents(client, deletion.znodes, writes);
  if (deletion.znodes.length === 0 && writes.length > 0) await client.multi(writes);
  return deletion.znodes;
}

/** Operations that take at least as many bytes as the deletes and guards of {@link deleteWithWrites}. */
export function operationsOfSameSize(client: Client, znodes: readonly GuardedZnode[]): WriteOp[] {
  return [
    ...parentsOf(znodes).flatMap((path) => counterCheck(client, path, { cversion: 0, numChildren: 0 })),
    ...znodes.flatMap(({ path }) => [guardOfSameSize(path), op.delete(path)]),
  ];
}

/** An operation that takes at least as many bytes as the comparison of a znode, or the deletion of its pin. */
export function guardOfSameSize(path: string): WriteOp {
  return op.set(path, new Uint8Array(STAT_BYTES));
}

/** Resolves with null for a znode that is missing or may not be read. */
export async function statsOf(
  client: Client,
  znodes: readonly { readonly path: string }[],
): Promise<(Stat | null)[]> {
  const stats = await Promise.all(znodes.map(({ path }) => client.exists(path).catch(absence)));
  return stats.map((stat) => (typeof stat === "string" ? null : stat));
}

/**
 * Repeats a txn without the znodes that have changed, and without their ancestors. The Stats of `parents` are read
 * before theirs. A rejection of one of the txn's `otherWrites` is final.
 */
async function withUnchanged(
  client: Client,
  candidates: readonly GuardedZnode[],
  write: (znodes: readonly GuardedZnode[], parentStats: (Stat | null)[]) => Promise<Zxid | undefined>,
  parents: readonly { readonly path: string }[] = [],
  otherWrites: readonly WriteOp[] = [],
): Promise<Deletion> {
  let znodes = candidates;
  for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
    const reads = [client.sync("/"), statsOf(client, parents), statsOf(client, znodes)] as const;
    const [, parentStats, stats] = await Promise.all(reads);
    const changed = znodes.filter((znode, at) =>
      GUARDED_FIELDS.some((field) => stats[at]?.[field] !== znode[field]),
    );
    const spared = new Set(changed.flatMap(({ path }) => pathAndAncestors(path)));
    znodes = znodes.filter(({ path }) => !spared.has(path));
    if (znodes.length === 0) return { znodes };
    if (znodes.length < stats.length) attempts = 0;
    try {
      return { znodes, zxid: await write(znodes, parentStats) };
    } catch (error) {
      if (!isCode(error, ...CHANGES) || concerns(error, otherWrites)) throw error;
    }
  }
  throw unguarded(znodes[0]!.path, "its siblings are created too quickly. Try again");
}

/** Pins the unchanged znodes that permit it, and adds them to `pins`. */
async function pin(
  client: Client,
  candidates: readonly GuardedZnode[],
  pins: Map<string, string>,
): Promise<void> {
  const write = async (znodes: readonly GuardedZnode[]): Promise<undefined> => {
    const results = await client.multi(
      znodes.flatMap(({ path, cversion }) => [
        // This also proves that the ACL lets the pin be deleted.
        ...counterCheck(client, path, { cversion, numChildren: 0 }),
        op.create(guardPrefix(client, path), { mode: "ephemeral-sequential" }),
      ]),
    );
    for (const result of results) if (result.type === "create") pins.set(parentOf(result.path)!, result.path);
  };
  const result = await withUnchanged(client, candidates, write).catch(ignoreRejection);
  // One rejected pin must not leave the other znodes with the weaker guard.
  if (result === undefined && candidates.length > 1)
    await Promise.all(candidates.map((znode) => pin(client, [znode], pins)));
}

function deletePinned(
  client: Client,
  pinned: readonly GuardedZnode[],
  pins: Map<string, string>,
): Promise<Deletion> {
  return withUnchanged(client, pinned, async (znodes) => {
    const zxid = await commit(
      client,
      znodes.flatMap(({ path, version, cversion }) => [
        ...counterCheck(client, path, { cversion, numChildren: 1 }),
        op.delete(pins.get(path)!),
        op.delete(path, { version }),
      ]),
    );
    for (const { path } of znodes) pins.delete(path);
    return zxid;
  });
}

/** Guards znodes that cannot have a pin by the counters of their parents, which a recreation raises. */
async function deleteByParents(
  client: Client,
  candidates: readonly GuardedZnode[],
  writes: readonly WriteOp[] = [],
): Promise<Deletion> {
  const parents = parentsOf(candidates).map((path) => ({ path }));
  const write = (znodes: readonly GuardedZnode[], stats: (Stat | null)[]): Promise<Zxid | undefined> => {
    const needed = new Set(parentsOf(znodes));
    const checks = parents.flatMap(({ path }, at) => {
      if (!needed.has(path)) return [];
      if (stats[at] === null) throw unguarded(`a child of ${path}`, "that parent may not be read");
      return counterCheck(client, path, stats[at]!);
    });
    return commit(client, [
      ...checks,
      ...znodes.map(({ path, version }) => op.delete(path, { version })),
      ...writes,
    ]);
  };
  const deletion = await withUnchanged(client, candidates, write, parents, writes).catch((error: unknown) => {
    if (!(error instanceof KeeperError) || !isCode(error, ...REJECTIONS) || concerns(error, writes))
      throw error;
    const reason = `a temporary child is rejected with ${error.code}. Check the ACL and the quota of that parent`;
    throw unguarded(`a child of ${parentOf(error.path!)}`, reason);
  });
  return { ...deletion, checkedParents: parentsOf(deletion.znodes) };
}

function concerns(error: unknown, writes: readonly WriteOp[]): boolean {
  return error instanceof KeeperError && writes.some(({ path }) => path === error.path);
}

function parentsOf(znodes: readonly GuardedZnode[]): string[] {
  return [...new Set(znodes.map(({ path }) => parentOf(path)!))];
}

function withRaisedCversion(znodes: readonly GuardedZnode[], changes: number): GuardedZnode[] {
  return znodes.map((znode) => ({ ...znode, cversion: (znode.cversion + changes) | 0 }));
}

function ignoreRejection(error: unknown): undefined {
  if (!isCode(error, ...REJECTIONS)) throw error;
}

/** Resolves with the zxid of a txn that begins with a counter check, unless the reply has no Stat. */
async function commit(client: Client, operations: readonly WriteOp[]): Promise<Zxid | undefined> {
  const [first] = await client.multi(operations);
  return first?.type === "create" ? first.stat?.czxid : undefined;
}

function counterCheck(client: Client, path: string, stat: Pick<Stat, "cversion" | "numChildren">): WriteOp[] {
  const prefix = guardPrefix(client, path);
  // A cversion counts creations and deletions, and a sequence number only creations.
  const next = String((stat.cversion + stat.numChildren) >>> 1).padStart(10, "0");
  return [
    op.create(prefix, { mode: "persistent-sequential", result: "pathAndStat" }),
    op.delete(prefix + next),
  ];
}

export function guardPrefix({ session }: Client, path: string): string {
  return childOf(path, `menagerie-guard-${session?.id}-`);
}

function unguarded(subject: string, reason: string): ActionError {
  return new ActionError(`This server cannot confirm that ${subject} is unchanged, because ${reason}.`);
}
