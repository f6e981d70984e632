import type { Client } from "../../client/index.ts";
import { pathAndAncestors } from "../../protocol/path.ts";
import { listed } from "../action-error.ts";
import { type DeletionPlan, planDeletion } from "../delete-found.ts";
import { absolutePath, ImportError, type SubtreeExport } from "../export/export-format.ts";
import { serverPathOf } from "../inspect.ts";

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
  const except = new Set(znodes.flatMap(({ path }) => pathAndAncestors(absolutePath(root, path))));
  const plan = await planDeletion(client, root, { except }, { signal });
  if (plan.unreadable.count > 0)
    throw new ImportError(
      `you may not read ${listed(plan.unreadable.paths)}, so it cannot be pruned`,
      "NOAUTH",
    );
  return plan;
}

/** An empty source usually comes from a failed checkout or a wrong path. */
export function emptySource(root: string): ImportError {
  return new ImportError(
    `the source is empty, so pruning would delete everything below ${root}`,
    "BADARGUMENTS",
  );
}
