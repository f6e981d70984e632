import { counted } from "../../base/text.ts";
import type { Client } from "../../client/index.ts";
import type { UndoTarget } from "../action-error.ts";
import {
  DEFAULT_ZNODES_PER_SECOND,
  type DeletionPlan,
  deleteInBatches,
  untilQuiet,
} from "../delete-found.ts";
import type { SubtreeExport } from "../export/export-format.ts";
import { inspect } from "../inspect.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "../operation.ts";
import { fitsOneMulti, writeAtomically } from "./atomic-import.ts";
import { clientTarget } from "./client-target.ts";
import {
  applyImport,
  type ImportCounts,
  type ImportOptions,
  type ImportPlan,
  planImport,
} from "./import-plan.ts";
import { planPruning } from "./prune-plan.ts";

export interface ImportSubtreeOptions extends ActionOptions, Omit<ImportOptions, "signal"> {
  /** Only checks and counts. */
  readonly dryRun: boolean;
  /** Also deletes the znodes below the root that the source lacks. */
  readonly prunes?: boolean | undefined;
  /** Makes the change in one txn if it fits. */
  readonly prefersAtomic?: boolean | undefined;
  /** Called between the checks and the first write, also in a dry run. It may throw to stop the import. */
  readonly onPlanned?: ((change: ImportChange) => Promise<void>) | undefined;
  /** Called after an import that has changed znodes. */
  readonly onApplied?: ((undo: UndoTarget) => void) | undefined;
  /** Called where the result differs from the export, as early as that is known. */
  readonly onWarning: (text: string) => void;
}

/** Everything that an import is going to write. */
export interface ImportChange {
  readonly plan: ImportPlan;
  readonly pruning?: DeletionPlan | undefined;
  readonly isAtomic?: boolean | undefined;
}

/** `deleted` is present if the import prunes. */
export type ImportResult = ImportCounts & { readonly deleted?: number };

/**
 * Creates the znodes of an export, after the server has checked every write.
 * @throws ImportError if a write would fail. Nothing has been written then.
 * @throws IncompleteError
 */
export async function importSubtree(
  client: Client,
  exported: SubtreeExport,
  options: ImportSubtreeOptions,
): Promise<ImportResult> {
  const { root, prunes, prefersAtomic, signal, onWarning } = options;
  // A lagging server would hide differences.
  await client.sync("/");
  const pruning = prunes ? await planPruning(client, exported, root, signal) : undefined;
  const plan = await planImport(clientTarget(client), exported, options);
  for (const warning of plan.warnings.splice(0)) onWarning(warning);
  for (const top of plan.writes.length > 0 ? await uncheckedQuotas(client, root) : [])
    onWarning(
      `The hard quota of ${top} cannot be checked below a chroot, so the import may exceed it or stop midway`,
    );
  if (pruning !== undefined && pruning.kept.ephemeral > 0)
    onWarning(`Pruning keeps ${counted(pruning.kept.ephemeral, "ephemeral znode")}, with all ancestors`);
  const deletions = pruning?.levels.flat() ?? [];
  const changes = plan.writes.length + deletions.length;
  const isAtomic = prefersAtomic && (changes <= 1 || (await fitsOneMulti(client, plan.writes, deletions)));
  const change = { plan, pruning, isAtomic };
  await options.onPlanned?.(change);
  const result = (deleted: number): ImportResult => ({ ...plan.counts, ...(prunes && { deleted }) });
  if (options.dryRun) return result(deletions.length);
  if (pruning !== undefined) await untilQuiet(pruning, signal);
  const write = () => writeImport(client, root, change, options);
  const needsMarkers = changes > 0 && changes + plan.raises.length > 1;
  const { done, undo } = await (needsMarkers ? asOneOperation(client, root, write) : write());
  for (const warning of plan.warnings) onWarning(warning);
  if (done < changes)
    onWarning(`Pruning skipped ${counted(changes - done, "znode")} that changed after the comparison`);
  if (done > 0) options.onApplied?.(undo);
  return result(done - plan.writes.length);
}

/** A chroot hides the quota tree, and an inspection reports limits but no usage. */
async function uncheckedQuotas(client: Client, root: string): Promise<string[]> {
  const policies = client.chroot === "" ? [] : ((await inspect(client, "policies", root)) ?? []);
  return policies.flatMap(({ top, terms }) => (/HardLimit=\d/.test(terms) ? top : []));
}

/** Makes a change to the subtree at `root`. `done` counts the written and deleted znodes. @throws IncompleteError */
export function writeImport(
  client: Client,
  root: string,
  { plan, pruning, isAtomic }: ImportChange,
  { signal, onProgress, finish }: ActionOptions & { readonly finish?: string },
): Promise<{ readonly done: number; readonly undo: UndoTarget }> {
  const deletions = pruning?.levels.flat() ?? [];
  const total = plan.writes.length + deletions.length;
  const verb = deletions.length > 0 ? "written or deleted" : "written";
  // A single write needs no multi, whose overhead would lower the limit for its data.
  const usesMulti = isAtomic && (total > 1 || deletions.length > 0);
  const scope = topOf(root, plan);
  return trackWrites(client, { path: root, verb, finish, scope, onProgress }, async (report) => {
    let written = 0;
    report(0, total);
    if (usesMulti) {
      signal.throwIfAborted();
      report(plan.writes.length + (await writeAtomically(client, plan.writes, deletions)), total);
    }
    const target = clientTarget(client, () => report(++written, total));
    for await (const _ of applyImport(target, usesMulti ? { ...plan, writes: [] } : plan, signal));
    if (usesMulti || pruning === undefined) return;
    // Deletions come last, because the old values may refer to the deleted znodes.
    const pace = { signal, znodesPerSecond: DEFAULT_ZNODES_PER_SECOND };
    await deleteInBatches(client, pruning, pace, (deleted) => report(written + deleted, total));
  });
}

/** The root, or the highest ancestor that the plan creates. */
function topOf(root: string, { writes: [first] }: ImportPlan): string {
  return first !== undefined && first.path.length < root.length ? first.path : root;
}
