import type { Client } from "../../client/index.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { listed, PostconditionError } from "../action-error.ts";
import { type DeletionPlan, planDeletion } from "../delete-found.ts";
import { absolutePath, ImportError, type SubtreeExport } from "../export/export-format.ts";
import { type FoundZnode, findZnodes } from "../find.ts";
import { serverPathOf } from "../inspect.ts";
import { isParent } from "../znode-values.ts";

/**
 * Plans the deletion of the znodes below `root` that the source lacks. Undefined if `root` does not exist.
 * @throws {@link ImportError} if that looks like a slip, or if a znode may not be read
 */
export async function planPruning(
  client: Client,
  { znodes }: SubtreeExport,
  root: string,
  signal: AbortSignal,
): Promise<DeletionPlan | undefined> {
  if (znodes.every(({ path }) => path === "")) throw emptySource(root);
  if (serverPathOf(client, root) === "/")
    throw new ImportError("pruning / would delete the znodes of every other application", "BADARGUMENTS");
  if ((await client.exists(root)) === null) return undefined;
  const plan = await planDeletion(client, root, { except: sourcePaths(znodes, root) }, { signal });
  if (plan.unreadable.count > 0)
    throw new ImportError(
      `you may not read ${listed(plan.unreadable.paths)}, so it cannot be pruned`,
      "NOAUTH",
    );
  return plan;
}

function sourcePaths(znodes: SubtreeExport["znodes"], root: string): Set<string> {
  return new Set(znodes.flatMap(({ path }) => pathAndAncestors(absolutePath(root, path))));
}

/**
 * Checks that the subtree has nothing that the source lacks. Locks and registrations come and go, so ephemerals, their
 * ancestors and parents without data do not count.
 * @param planned the deletions that are still to come
 * @throws {@link PostconditionError}
 */
export async function verifyPruned(
  client: Client,
  { znodes }: SubtreeExport,
  root: string,
  signal: AbortSignal,
  planned: readonly FoundZnode[] = [],
): Promise<void> {
  const found: FoundZnode[] = [];
  const onFound = (more: readonly FoundZnode[]): void => {
    for (const znode of more) found.push(znode);
  };
  await findZnodes(client, root, { except: sourcePaths(znodes, root) }, { signal, onFound });
  const inUse = new Set(
    found.flatMap(({ path, kind }) => (kind === "ephemeral" ? pathAndAncestors(path) : [])),
  );
  const keyOf = ({ path, czxid, version }: FoundZnode): string => `${czxid} ${version} ${path}`;
  const expected = new Set(planned.map(keyOf));
  const extra = found.filter(
    (znode) =>
      !inUse.has(znode.path) &&
      !expected.has(keyOf(znode)) &&
      (znode.bytes > 0 || (znode.cversion === 0 && znode.kind !== "container")),
  );
  if (extra.length > 0)
    throw new PostconditionError(
      extra.map(({ path }) => path),
      "written",
    );
}

/** Writes the data of files that replace pruned folders once more, because an export would keep them as folders. */
export async function markAsFiles(
  client: Client,
  deletions: readonly FoundZnode[],
  files: ReadonlySet<string>,
): Promise<void> {
  for (const path of new Set(deletions.map(({ path }) => parentOf(path)!))) {
    if (!files.has(path)) continue;
    const { data, stat } = await client.get(path);
    if (stat.numChildren === 0 && isParent(stat)) await client.set(path, data, { version: stat.version });
  }
}

/** An empty source usually comes from a failed checkout or a wrong path. */
export function emptySource(root: string): ImportError {
  return new ImportError(
    `the source is empty, so pruning would delete everything below ${root}`,
    "BADARGUMENTS",
  );
}
