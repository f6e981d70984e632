import type { Client } from "../client/index.ts";
import { parentOf, pathAndAncestors } from "../protocol/path.ts";
import { ActionError, listed } from "./action-error.ts";
import { groupsOf } from "./batch-limits.ts";
import { isServerPath, type ReadZnode, readInSteps } from "./export/export.ts";
import { absolutePath } from "./export/export-format.ts";
import { clientTarget } from "./import/client-target.ts";
import { type ImportPlan, planImport } from "./import/import-plan.ts";
import { writeImport } from "./import/import-subtree.ts";
import { inspect, isWithin } from "./inspect.ts";
import {
  hasFinalCounter,
  type Original,
  removalBytes,
  removeOriginal,
  removeTogether,
} from "./move-original.ts";
import { checkRemovable } from "./move-permissions.ts";
import { lostPolicies } from "./move-policies.ts";
import { allEnded, asOneOperation, trackWrites } from "./operation.ts";
import { valuePathOf } from "./schemas/schema-path.ts";
import { ADVANCE_MAX } from "./sequence-counter.ts";
import { originOf } from "./surroundings.ts";
import { absence, type WidthLimit } from "./walk/paced-walk.ts";

/** Smaller than other batches, because on Apache each original has a pin until it is deleted. */
const BATCH_SIZE = 200;

// A move rejects an existing destination, so repeating it does not finish it.
const FINISH_COPY = "Revert it, and then repeat it.";
const FINISH_DELETE =
  "Delete the rest of the source to finish, unless other clients have changed or deleted some of it since.";

/** The state of a move. The action updates one such object. */
export interface MoveProgress {
  /** The znodes to move, and the size of their paths and data. */
  total: number;
  bytes: number;
  /** Ephemeral znodes belong to their sessions, so they stay, and so do their ancestors. */
  ephemerals: number;
  copied: number;
  deleted: number;
  /** The originals that were not deleted, and the copies that have outlived a deleted original. */
  readonly kept: { readonly path: string; readonly reason: string }[];
  readonly warnings: string[];
  /** The JSON Schemas in the source of a copy, if there are any. The caller checks them, because this may be a server. */
  schemas?: readonly string[];
}

export interface MoveOptions {
  readonly signal: AbortSignal;
  /** It may throw to stop the move, for example while `copied` is 0 because the subtree is too large. */
  readonly onProgress?: (progress: MoveProgress) => void;
  /** Only checks and counts. */
  readonly dryRun: boolean;
  /** Only copies. */
  readonly keepsSource?: boolean;
  /** Moves the rest of a subtree that has ephemerals, instead of rejecting it. */
  readonly skipsEphemerals?: boolean;
  /** How many originals are deleted at a time. */
  readonly batchSize?: number;
  readonly width?: WidthLimit;
  /** The ACL of the copies, in place of those of the source. */
  readonly acl?: readonly string[] | undefined;
  /** Called after all checks, with the text to confirm if znodes would be open to more clients. It may throw. */
  readonly confirm?: (widening: string | undefined) => void | Promise<void>;
}

/**
 * Copies a subtree to a new path, and then deletes the originals that are still as they were copied. If `kept` is
 * empty, the source is gone, and the destination has exactly the znodes that no other client deleted meanwhile.
 * @throws {@link ActionError} or KeeperError if that would fail. Nothing has been changed then.
 * @throws IncompleteError, or an ActionError with the code CONFLICT if no destination is left
 */
export async function moveSubtree(
  client: Client,
  source: string,
  destination: string,
  {
    signal,
    onProgress,
    dryRun,
    keepsSource = false,
    skipsEphemerals = false,
    batchSize = BATCH_SIZE,
    width,
    acl,
    confirm = rejectWidening,
  }: MoveOptions,
): Promise<MoveProgress> {
  await checkPaths(client, source, destination, keepsSource);
  const progress: MoveProgress = {
    total: 0,
    bytes: 0,
    ephemerals: 0,
    copied: 0,
    deleted: 0,
    kept: [],
    warnings: [],
  };
  const update = (change: Partial<MoveProgress>): void => {
    Object.assign(progress, change);
    onProgress?.(progress);
  };
  const read: ReadZnode[] = [];
  for await (const { found, denied } of readInSteps(
    client,
    source,
    width ?? {},
    () => progress.ephemerals++,
  )) {
    signal.throwIfAborted();
    if (denied > 0) throw rejected(`You may not read all znodes below ${source}.`, "NOAUTH");
    const bytes = found.reduce(
      (sum, { znode, stat }) => sum + znode.path.length + stat.dataLength,
      progress.bytes,
    );
    update({ total: read.push(...found), bytes });
  }
  if (read.length === 0) throw rejected(`${source} is ephemeral, so it belongs to its session.`);
  if (progress.ephemerals > 0 && !keepsSource && !skipsEphemerals)
    throw rejected(`${source} has ephemeral znodes, which belong to their sessions.`);

  const file = { root: source, znodes: read.map(({ znode }) => znode) };
  const schemas = file.znodes.map(({ path }) => absolutePath(source, path)).filter(valuePathOf);
  if (keepsSource && dryRun && schemas.length > 0) progress.schemas = schemas;
  let widening: string | undefined;
  const imported = await planImport(clientTarget(client, { root: destination }), file, {
    root: destination,
    existing: "keep",
    acl,
    origin: await originOf(client, source, keepsSource ? "copy" : "move"),
    // The question waits for the remaining checks.
    confirmWidening(text) {
      widening = text;
    },
    signal,
  });
  // A move relies on every copy being its own.
  if (imported.counts.created !== read.length) throw exists(destination);
  const policies = keepsSource ? [] : await lostPolicies(client, source, destination);
  if (!keepsSource) await checkRemovable(client, source, read, signal);
  await confirm(widening);
  const copies = read.map(({ znode, stat }) => ({
    path: absolutePath(source, znode.path),
    copy: absolutePath(destination, znode.path),
    znode,
    stat,
  }));
  const { plan, originals } =
    dryRun || keepsSource ? { plan: imported, originals: [] } : withLateCounters(imported, copies);
  if (!dryRun)
    await asOneOperation(client, destination, async () => {
      await writeImport(
        client,
        destination,
        { plan },
        {
          signal,
          finish: FINISH_COPY,
          onProgress: (copied) => update({ copied }),
        },
      );
      if (keepsSource) return;
      await removeSource(client, deepestFirst(originals, batchSize), progress, {
        source,
        destination,
        signal,
        onBatch: () => update({}),
      });
    });
  progress.warnings.push(...plan.warnings, ...policies);
  return progress;
}

/** The server reaps an empty container once it has a counter, so that counter waits until the original is gone. */
function withLateCounters(
  plan: ImportPlan,
  copies: readonly Omit<Original, "counter">[],
): { plan: ImportPlan; originals: Original[] } {
  const emptyContainers = new Set(
    copies.flatMap(({ copy, znode, stat }) =>
      znode.mode === "container" && stat.numChildren === 0 ? copy : [],
    ),
  );
  const originals = copies.map((original) => ({
    ...original,
    counter: emptyContainers.has(original.copy) ? 0 : (original.znode.counter ?? 0),
  }));
  const raises = plan.raises.filter(({ path }) => !emptyContainers.has(path));
  // The deletion of each original checks its copy.
  return { plan: { ...plan, raises, expected: [] }, originals };
}

async function removeSource(
  client: Client,
  batches: Iterable<readonly Original[]>,
  progress: MoveProgress,
  {
    source,
    destination,
    signal,
    onBatch,
  }: { source: string; destination: string; signal: AbortSignal; onBatch(): void },
): Promise<void> {
  const copiedAt = client.lastZxid;
  const vanished: string[] = [];
  const lowCounters: string[] = [];
  const allowance = { creates: ADVANCE_MAX.other };
  const verb = `deleted after all had been copied to ${destination}`;
  const scope = pathAndAncestors(source).find((path) => isWithin(destination, path))!;
  const writes = { path: source, verb, finish: FINISH_DELETE, isBegun: true, scope };
  await trackWrites(client, writes, async (report) => {
    report(0, progress.total);
    const limits = await inspect(client, "batch", source);
    /** Resolves with the originals that are left to be deleted singly. */
    const removeGroup = async (group: readonly Original[]): Promise<readonly Original[]> => {
      if (group.length === 1 || !(await removeTogether(client, group))) return group;
      report((progress.deleted += group.length), progress.total);
      return [];
    };
    for (const batch of batches) {
      signal.throwIfAborted();
      const bytesOf = (original: Original): number => removalBytes(client, original);
      const groups = groupsOf(batch.filter(hasFinalCounter), limits, batch.length, bytesOf);
      const left = [
        ...(await allEnded(groups.map(removeGroup))).flat(),
        ...batch.filter((original) => !hasFinalCounter(original)),
      ];
      if (left.length > 0) await client.sync(source);
      await allEnded(
        left.map(async (original) => {
          const outcome = await removeOriginal(client, original, copiedAt, allowance, (copy) =>
            lowCounters.push(copy),
          );
          if (outcome === "moved") report(++progress.deleted, progress.total);
          else if (outcome === "vanished") vanished.push(original.path);
          else progress.kept.push(outcome);
        }),
      );
      onBatch();
    }
    if (progress.kept.length === 0 && (await client.getAcl(source).catch(absence)) !== "NONODE")
      progress.kept.push({ path: source, reason: "another client has created it again" });
  });
  if ((await client.getAcl(destination).catch(absence)) === "NONODE")
    throw new ActionError(
      `The move has left no ${destination}, because another client has deleted or moved ${vanished.includes(source) ? source : destination} in the meantime.`,
      "CONFLICT",
    );
  if (vanished.length > 0)
    progress.warnings.push(
      `These znodes were deleted during the move, so their copies were deleted too: ${listed(vanished)}`,
    );
  if (lowCounters.length > 0)
    progress.warnings.push(
      `The sequence counter of ${listed(lowCounters)} could not be raised, so it may repeat numbers`,
    );
}

async function checkPaths(
  client: Client,
  source: string,
  destination: string,
  keepsSource: boolean,
): Promise<void> {
  if (isServerPath(destination) || (!keepsSource && (source === "/" || isServerPath(source))))
    throw rejected("The root and /zookeeper belong to the servers.");
  if (!keepsSource && destination.startsWith(`${source}/`))
    throw rejected(`${source} cannot be moved into itself.`);
  if ((await client.getAcl(destination).catch(absence)) !== "NONODE") throw exists(destination);
  // The import would create missing ancestors with an open ACL.
  const parent = parentOf(destination)!;
  if ((await client.getAcl(parent).catch(absence)) === "NONODE")
    throw rejected(`${parent} does not exist. Create it first.`, "NONODE");
}

function rejectWidening(widening: string | undefined): void {
  if (widening !== undefined) throw rejected(`${widening}.`, "CONFLICT");
}

function exists(destination: string): ActionError {
  return rejected(`${destination} already exists. Choose a new path.`, "NODEEXISTS");
}

function rejected(reason: string, code = "BADARGUMENTS"): ActionError {
  return new ActionError(`${reason} Nothing was changed.`, code);
}

/** Batches of znodes of one depth. */
function* deepestFirst(originals: readonly Original[], batchSize: number): Iterable<Original[]> {
  const levels: Original[][] = [];
  for (const each of originals) (levels[each.path.split("/").length] ??= []).push(each);
  for (const level of levels.filter(Boolean).reverse())
    for (let at = 0; at < level.length; at += batchSize) yield level.slice(at, at + batchSize);
}
