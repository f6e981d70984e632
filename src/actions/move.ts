import { inParallel } from "../base/concurrency.ts";
import { type Client, KeeperError, op, type Stat } from "../client/index.ts";
import { parentOf } from "../protocol/path.ts";
import { ActionError } from "./action-error.ts";
import { deleteSubtree } from "./delete.ts";
import { isServerPath, type ReadZnode, readInSteps } from "./export/export.ts";
import { absolutePath } from "./export/export-format.ts";
import { clientTarget } from "./import/client-target.ts";
import { planImport } from "./import/import-plan.ts";
import { writeImport } from "./import/import-subtree.ts";
import { asOneOperation, trackWrites } from "./operation.ts";
import { absence, type WidthLimit } from "./walk/paced-walk.ts";

const BATCH_SIZE = 200;

// A move rejects an existing destination, so repeating it does not finish it.
const FINISH_COPY = "Revert it, and then repeat it.";
const FINISH_DELETE = "Delete the rest of the source to finish, unless it has changed since.";

const CHANGED = "it was changed during the move";
const REASONS: Readonly<Record<string, string>> = {
  BADVERSION: CHANGED,
  NOTEMPTY: "it still has children",
  NOAUTH: "you may not delete it",
};

/** The state of a move. The action updates one such object. */
export interface MoveProgress {
  /** The znodes to move, and the size of their paths and data. */
  total: number;
  bytes: number;
  /** Ephemeral znodes belong to their sessions, so they stay, and so do their ancestors. */
  ephemerals: number;
  copied: number;
  deleted: number;
  /** The originals that were not deleted. */
  readonly kept: { readonly path: string; readonly reason: string }[];
  readonly warnings: string[];
}

export interface MoveOptions {
  readonly signal: AbortSignal;
  /** It may throw to stop the move, for example while `copied` is 0 because the subtree is too large. */
  readonly onProgress?: (progress: MoveProgress) => void;
  /** Only checks and counts. */
  readonly dryRun: boolean;
  /** Only copies. */
  readonly keepsSource?: boolean;
  readonly width?: WidthLimit;
}

/**
 * Copies a subtree to a new path, and then deletes the originals that are still as they were copied.
 * @throws {@link ActionError} or KeeperError if that would fail. Nothing has been changed then.
 * @throws IncompleteError
 */
export async function moveSubtree(
  client: Client,
  source: string,
  destination: string,
  { signal, onProgress, dryRun, keepsSource = false, width }: MoveOptions,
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

  const file = { root: source, znodes: read.map(({ znode }) => znode) };
  const plan = await planImport(clientTarget(client), file, { root: destination, existing: "keep", signal });
  // A move relies on every copy being its own.
  if (plan.counts.created !== read.length) throw exists(destination);
  if (!keepsSource) await deleteSubtree(client, source, { signal, dryRun: true });
  if (!dryRun)
    await asOneOperation(client, destination, async () => {
      await writeImport(client, destination, plan, {
        signal,
        finish: FINISH_COPY,
        onProgress: (copied) => update({ copied }),
      });
      if (keepsSource) return;
      const verb = `deleted after all had been copied to ${destination}`;
      await trackWrites(
        client,
        { path: source, verb, finish: FINISH_DELETE, isBegun: true },
        async (report) => {
          report(0, read.length);
          for (const batch of deepestFirst(read)) {
            signal.throwIfAborted();
            await client.sync(source);
            await inParallel(batch, async ({ znode, stat }) => {
              const path = absolutePath(source, znode.path);
              const reason = await deleteOne(client, path, absolutePath(destination, znode.path), stat);
              if (reason === undefined) report(++progress.deleted, read.length);
              else progress.kept.push({ path, reason });
            });
            update({});
          }
        },
      );
    });
  progress.warnings.push(...plan.warnings);
  return progress;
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

function exists(destination: string): ActionError {
  return rejected(`${destination} already exists. Choose a new path.`, "NODEEXISTS");
}

function rejected(reason: string, code = "BADARGUMENTS"): ActionError {
  return new ActionError(`${reason} Nothing was changed.`, code);
}

/** Batches of znodes of one depth. */
function* deepestFirst(znodes: readonly ReadZnode[]): Iterable<ReadZnode[]> {
  const levels: ReadZnode[][] = [];
  for (const each of znodes) (levels[each.znode.path.split("/").length] ??= []).push(each);
  for (const level of levels.filter(Boolean).reverse())
    for (let at = 0; at < level.length; at += BATCH_SIZE) yield level.slice(at, at + BATCH_SIZE);
}

/** Resolves with the reason why the original stays: it or its copy has changed since. */
async function deleteOne(
  client: Client,
  original: string,
  copy: string,
  { czxid, version, aversion }: Stat,
): Promise<string | undefined> {
  // A multi checks neither ACL versions nor whether a znode was replaced, so that is done just before it.
  const now = await client.getAcl(original).catch(absence);
  if (now === "NONODE") return undefined;
  if (now === "NOAUTH" || now.stat.czxid !== czxid || now.stat.aversion !== aversion) return CHANGED;
  try {
    await client.multi([op.check(copy, { version: 0 }), op.delete(original, { version })]);
    return undefined;
  } catch (error) {
    if (!(error instanceof KeeperError) || error.index === undefined) throw error;
    if (error.index === 0) return "its copy was changed or deleted";
    if (error.code !== "NONODE" && REASONS[error.code] === undefined) throw error;
    return REASONS[error.code];
  }
}
