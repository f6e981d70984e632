import { batches } from "../base/batches.ts";
import { IN_FLIGHT_MAX } from "../base/concurrency.ts";
import { performance, sleep } from "../base/real-time.ts";
import type { Client } from "../client/index.ts";
import type { Denied, GuardedZnode } from "../protocol/children-scan.ts";
import { parentOf } from "../protocol/path.ts";
import { zxidText } from "../protocol/zxid.ts";
import { ActionError } from "./action-error.ts";
import { type FindCriteria, type FoundZnode, findZnodes, type SearchOptions } from "./find.ts";
import { CHECK_CVERSIONS, type Deletion, guardedDelete, statsOf } from "./guarded-delete.ts";
import { type ActionOptions, allEnded, asOneOperation, trackWrites } from "./operation.ts";
import { checkRules, Permissions } from "./permissions.ts";

/** The parent of a busy lock is empty between two holders. It must stay unchanged for this long to be deleted. */
const QUIET_MS = 3000;
export const DEFAULT_ZNODES_PER_SECOND = 5000;
const BATCH_ZNODES = 200;
const BATCH_BYTES = 64 * 1024;
/** The size of a checkStat and a delete, without their paths. */
const OPERATION_BYTES = 110;
/** Batches run together as long as they fit into this share of a second at the permitted rate. */
const ROUND_SECONDS = 0.2;
/** A batch reads the Stats, deletes and verifies. Apache's guards take more. */
const BATCH_ROUND_TRIPS = 3;

/** What {@link applyDeletion} would delete. */
export interface DeletionPlan {
  readonly root: string;
  /** By depth, deepest first. */
  readonly levels: readonly (readonly FoundZnode[])[];
  readonly count: number;
  /** The matches that stay: ephemerals, the server's own znodes, and parents of znodes that stay. */
  readonly kept: Readonly<Record<"ephemeral" | "system" | "parent", number>>;
  readonly unreadable: Denied;
  /** When the search ended, on the monotonic clock. */
  readonly foundAtMs: number;
}

export interface DeletionOptions extends ActionOptions {
  readonly znodesPerSecond: number;
  /** Called after each txn. An undo of that zxid reverts the whole deletion. */
  readonly onDeleted?: (zxid: string) => void;
}

/**
 * Finds the matches that may be deleted. Ephemerals are among them only if the criteria name that kind.
 * @throws ActionError or KeeperError if an ACL or a rule forbids deleting one of them
 */
export async function planDeletion(
  client: Client,
  root: string,
  criteria: FindCriteria,
  options: SearchOptions,
): Promise<DeletionPlan> {
  const byDepth: FoundZnode[][] = [];
  const kept = { ephemeral: 0, system: 0, parent: 0 };
  const add = (znode: FoundZnode): void => {
    const depth = znode.path.split("/").length;
    byDepth[depth] ??= [];
    if (/^\/zookeeper(\/|$)/.test(client.chroot + znode.path)) kept.system++;
    else if (znode.kind === "ephemeral" && !criteria.kinds?.includes("ephemeral")) kept.ephemeral++;
    else byDepth[depth].push(znode);
  };
  await client.sync(root);
  const unreadable = await findZnodes(client, root, criteria, {
    ...options,
    onFound: (found) => found.forEach(add),
  });
  const foundAtMs = performance.now();
  const deletedChildren = new Map<string, number>();
  const permissions = new Permissions(client);
  const levels: FoundZnode[][] = [];
  for (const matches of byDepth.filter(Boolean).reverse()) {
    const level = matches.filter(({ path, children }) => children === (deletedChildren.get(path) ?? 0));
    kept.parent += matches.length - level.length;
    levels.push(level);
    await permissions.prefetch(
      level.map(({ path }) => parentOf(path)!),
      options.signal,
    );
    for (const { path } of level) {
      options.signal.throwIfAborted();
      const parent = parentOf(path)!;
      if (!deletedChildren.has(parent) && !(await permissions.allows({ type: "delete", path })))
        throw new ActionError(
          `The ACL of ${parent} does not let you delete ${path}. Nothing was deleted.`,
          "NOAUTH",
        );
      deletedChildren.set(parent, (deletedChildren.get(parent) ?? 0) + 1);
    }
  }
  await checkRules(client, "delete", root, () => levels.flat().map(({ path }) => path));
  const count = levels.reduce((sum, { length }) => sum + length, 0);
  return { root, levels, count, kept, unreadable, foundAtMs };
}

/**
 * Deletes the znodes of a plan that have not changed since they matched, and resolves with their number.
 * @throws IncompleteError
 */
export async function applyDeletion(
  client: Client,
  plan: DeletionPlan,
  options: DeletionOptions,
): Promise<number> {
  const { root, count } = plan;
  if (count === 0) return 0;
  const writes = { path: root, verb: "deleted", onProgress: options.onProgress };
  const write = () => trackWrites(client, writes, (report) => deleteInBatches(client, plan, options, report));
  return (await asOneOperation(client, root, write)).done;
}

/** Gives the parents among the matches time to show that they are in use. */
export async function untilQuiet({ levels, foundAtMs }: DeletionPlan, signal: AbortSignal): Promise<void> {
  const leftMs = quietMsLeft(levels.flat(), foundAtMs);
  if (leftMs > 0) await sleep(leftMs, signal);
}

function quietMsLeft(znodes: readonly FoundZnode[], foundAtMs: number): number {
  const hasParents = znodes.some(({ cversion }) => cversion !== 0);
  return hasParents ? Math.max(0, foundAtMs + QUIET_MS - performance.now()) : 0;
}

/** The writes of {@link applyDeletion}, for an action that has other writes too. */
export async function deleteInBatches(
  client: Client,
  { root, levels, count, foundAtMs }: DeletionPlan,
  { signal, znodesPerSecond, onDeleted }: DeletionOptions,
  report: (done: number, total: number) => void,
): Promise<void> {
  const limits = {
    count: Math.min(BATCH_ZNODES, znodesPerSecond),
    bytes: BATCH_BYTES,
    bytesOf: ({ path }: FoundZnode) => OPERATION_BYTES + 2 * Buffer.byteLength(client.chroot + path),
  };
  const roundLimits = {
    count: IN_FLIGHT_MAX / BATCH_ZNODES,
    bytes: ROUND_SECONDS * znodesPerSecond,
    bytesOf: (batch: readonly FoundZnode[]) => batch.length,
  };
  let done = 0;
  const guardChanges = new Map<string, number>();
  // This plan has raised the cversion itself, by its deletions of children and by their guards.
  const asExpected = (znode: FoundZnode): FoundZnode => ({
    ...znode,
    cversion: (znode.cversion + znode.children + (guardChanges.get(znode.path) ?? 0)) | 0,
  });
  const record = async ({ znodes, zxid, checkedParents = [] }: Deletion): Promise<void> => {
    if (zxid !== undefined) onDeleted?.(zxidText(zxid));
    for (const path of checkedParents)
      guardChanges.set(path, (guardChanges.get(path) ?? 0) + CHECK_CVERSIONS);
    done += znodes.length;
    report(done, count);
    await verifyDeleted(client, znodes);
  };
  let pauseMs = 0;
  let roundTripMs = Number.POSITIVE_INFINITY;
  report(done, count);
  // A round stays within one level, so none of its batches changes a znode that another one guards.
  for (const round of levels.flatMap((level) => [...batches(batches(level, limits), roundLimits)])) {
    await sleep(Math.max(pauseMs, quietMsLeft(round.flat(), foundAtMs)), signal);
    signal.throwIfAborted();
    const startMs = performance.now();
    const measureRoundTrip = async (): Promise<void> => {
      await statsOf(client, [{ path: root }]);
      roundTripMs = Math.min(roundTripMs, performance.now() - startMs);
    };
    const expected = round.map((batch) => batch.map(asExpected));
    await allEnded([measureRoundTrip(), guardedDelete(client, expected, record)]);
    // Pausing for at least as long as the servers took slows the deletion down with the ensemble. The time on the link
    // is no load. It is the shortest read so far, because a busy server delays that read too.
    const tookMs = performance.now() - startMs;
    const dueMs = (1000 * round.flat().length) / znodesPerSecond;
    pauseMs = Math.max(0, tookMs - BATCH_ROUND_TRIPS * roundTripMs, dueMs - tookMs);
  }
}

async function verifyDeleted(client: Client, znodes: readonly GuardedZnode[]): Promise<void> {
  const stats = await statsOf(client, znodes);
  const left = znodes.find(({ czxid }, at) => stats[at]?.czxid === czxid);
  if (left !== undefined)
    throw new ActionError(`${left.path} still exists, although the server has confirmed its deletion.`);
}
