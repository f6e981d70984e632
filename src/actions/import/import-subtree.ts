import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import { counted } from "../../base/text.ts";
import { type Client, KeeperError, op, type WriteOp } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import { listed, type UndoTarget } from "../action-error.ts";
import {
  DEFAULT_ZNODES_PER_SECOND,
  type DeletionPlan,
  deleteInBatches,
  untilQuiet,
} from "../delete-found.ts";
import { ImportError, type SubtreeExport } from "../export/export-format.ts";
import { inspect } from "../inspect.ts";
import { type ActionOptions, asOneOperation, trackWrites } from "../operation.ts";
import { aclsOf } from "../surroundings.ts";
import { absence } from "../walk/paced-walk.ts";
import { fitsOneMulti, writeAtomically } from "./atomic-import.ts";
import { clientTarget } from "./client-target.ts";
import {
  applyImport,
  type ImportCounts,
  type ImportOptions,
  type ImportPlan,
  isCreatorAcl,
  planImport,
  verifyImport,
} from "./import-plan.ts";
import { markAsFiles, planPruning, verifyPruned } from "./prune-plan.ts";

export interface ImportSubtreeOptions
  extends ActionOptions,
    Omit<ImportOptions, "signal" | "identities" | "prunedAcls"> {
  /** Only checks and counts. */
  readonly dryRun: boolean;
  /** Also deletes the znodes below the root that the source lacks. */
  readonly prunes?: boolean | undefined;
  /** The znodes that are files in a source directory. */
  readonly files?: ReadonlySet<string> | undefined;
  /** Makes the change in one txn if it fits. */
  readonly prefersAtomic?: boolean | undefined;
  /** Called between the checks and the first write, also in a dry run. It may throw to stop the import. */
  readonly onPlanned?: ((change: ImportChange) => Promise<void>) | undefined;
  /** Called after an import that has changed znodes. */
  readonly onApplied?: ((undo: UndoTarget) => void) | undefined;
  /** Called with the number of znodes that pruning has not deleted, although the source lacks them. */
  readonly onUnpruned?: ((count: number) => void) | undefined;
  /** Called where the result differs from the export, as early as that is known. */
  readonly onWarning: (text: string) => void;
}

/** Everything that an import is going to write. */
export interface ImportChange {
  readonly plan: ImportPlan;
  readonly pruning?: DeletionPlan | undefined;
  readonly isAtomic?: boolean | undefined;
  /** Fail an atomic change if a znode that needs no write has changed. */
  readonly checks?: readonly WriteOp[] | undefined;
  /** The existing znodes whose only change is a higher sequence counter. */
  readonly raised?: readonly string[] | undefined;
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
  const target = clientTarget(client, { root });
  // A lagging server would hide differences.
  await client.sync("/");
  const pruning = prunes ? await planPruning(client, exported, root, signal) : undefined;
  const deletions = pruning?.levels.flat() ?? [];
  const plan = await planImport(target, exported, {
    ...options,
    requiresAll: options.requiresAll || prunes,
    identities: await identitiesFor(client, options.acl),
    prunedAcls: () =>
      aclsOf(
        client,
        deletions.map(({ path }) => path),
      ),
  });
  const raised = await raisedCounters(client, plan);
  if (raised.length > 0)
    onWarning(`This raises the sequence counter of ${listed(raised)}, which cannot be lowered again`);
  for (const warning of plan.warnings.splice(0)) onWarning(warning);
  for (const top of plan.writes.length > 0 ? await uncheckedQuotas(client, root) : [])
    onWarning(
      `The hard quota of ${top} cannot be checked below a chroot, so the import may exceed it or stop midway`,
    );
  if (pruning !== undefined && pruning.kept.ephemeral > 0)
    onWarning(`Pruning keeps ${counted(pruning.kept.ephemeral, "ephemeral znode")}, with all ancestors`);
  const changes = plan.writes.length + deletions.length;
  const isAtomic = prefersAtomic && (changes <= 1 || (await fitsOneMulti(client, plan.writes, deletions)));
  const { unchanged = [] } = plan;
  const checks =
    isAtomic && changes > 0 ? unchanged.map(({ path, version }) => op.check(path, { version })) : [];
  const hasChecks = checks.length > 0 && (await fitsOneMulti(client, plan.writes, deletions, checks));
  const change = { plan, pruning, isAtomic, raised, checks: hasChecks ? checks : [] };
  await options.onPlanned?.(change);
  const result = (deleted: number): ImportResult => {
    const kept = Object.values(pruning?.kept ?? {}).reduce((sum, each) => sum + each, 0);
    options.onUnpruned?.(kept + deletions.length - deleted);
    return { ...plan.counts, ...(prunes && { deleted }) };
  };
  if (options.dryRun) return result(deletions.length);
  if (pruning !== undefined) await untilQuiet(pruning, signal);
  if (deletions.length > 0) {
    // The prompt and the pause leave time for a whole other import.
    await client.sync(root);
    if (!hasChecks)
      await verifyImport(target, { ...plan, expected: unchanged.map(({ path }) => path) }, signal);
    await verifyPruned(client, exported, root, signal, deletions);
  }
  const afterWrites = async (): Promise<void> => {
    if (options.files !== undefined && options.existing === "overwrite")
      await markAsFiles(client, deletions, options.files);
    if (!isAtomic && deletions.length > 0) await verifyImport(target, plan, signal);
    if (prunes) await verifyPruned(client, exported, root, signal);
  };
  const write = () => writeImport(client, root, change, { ...options, afterWrites });
  const needsMarkers = changes > 0 && changes + plan.raises.length > 1;
  const { done, undo } = await (needsMarkers ? asOneOperation(client, root, write) : write()).catch(
    (error: unknown) => Promise.reject(asRace(error)),
  );
  for (const warning of plan.warnings) onWarning(warning);
  if (done < changes)
    onWarning(`Pruning skipped ${counted(changes - done, "znode")} that changed after the comparison`);
  if (done > 0) options.onApplied?.(undo);
  return result(done - plan.writes.length);
}

/** The server has accepted every write in a trial, so these errors of the first write come from another client's change. */
function asRace(error: unknown): unknown {
  if (!(error instanceof KeeperError) || !["NODEEXISTS", "BADVERSION", "NONODE"].includes(error.code))
    return error;
  return new ImportError(
    `another client has just changed ${error.path ?? "the destination"}. Run the command again, after stopping that client if it keeps writing`,
    error.code,
  );
}

/** What the `auth` entries of an ACL stand for, with masked hashes. Undefined on servers before 3.7, which do not tell. */
async function identitiesFor(client: Client, acl: ImportOptions["acl"]): Promise<string[] | undefined> {
  if (acl === undefined || !isCreatorAcl(acl)) return [];
  return (await client.whoAmI().catch(() => undefined))
    ?.filter(({ scheme }) => scheme !== "ip")
    .map(({ scheme, user }) => (scheme === "digest" ? `digest:${user}:x` : `${scheme}:${user}`));
}

/** The raises that no other line of a preview implies. */
async function raisedCounters(client: Client, { writes, raises }: ImportPlan): Promise<string[]> {
  const growing = new Set(
    writes.flatMap(({ path, version }) => (version === undefined ? [path, parentOf(path)] : [])),
  );
  const raised = await inParallel(
    raises,
    async ({ path, counter = 0 }) => {
      const stat = growing.has(path) ? null : await client.exists(path).catch(absence);
      return stat !== null && typeof stat === "object" && counterOf(stat) < counter ? path : [];
    },
    IN_FLIGHT_MAX,
  );
  return raised.flat();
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
  { plan, pruning, isAtomic, checks = [] }: ImportChange,
  {
    signal,
    onProgress,
    finish,
    afterWrites,
  }: ActionOptions & { readonly finish?: string; readonly afterWrites?: () => Promise<void> },
): Promise<{ readonly done: number; readonly undo: UndoTarget }> {
  const deletions = pruning?.levels.flat() ?? [];
  const total = plan.writes.length + deletions.length;
  const verb = deletions.length > 0 ? "written or deleted" : "written";
  // A single write needs no multi, whose overhead would lower the limit for its data.
  const usesMulti = isAtomic && (total + checks.length > 1 || deletions.length > 0);
  const scope = topOf(root, plan);
  return trackWrites(client, { path: root, verb, finish, scope, onProgress }, async (report) => {
    let written = 0;
    const target = clientTarget(client, { root, onWritten: (count) => report((written += count), total) });
    report(0, total);
    if (usesMulti) {
      signal.throwIfAborted();
      report(plan.writes.length + (await writeAtomically(client, plan.writes, deletions, checks)), total);
    }
    for await (const _ of applyImport(target, usesMulti ? { ...plan, writes: [] } : plan, signal));
    // Deletions come last, because the old values may refer to the deleted znodes.
    const pace = { signal, znodesPerSecond: DEFAULT_ZNODES_PER_SECOND };
    if (!usesMulti && pruning !== undefined)
      await deleteInBatches(client, pruning, pace, (deleted) => report(written + deleted, total));
    await afterWrites?.();
  });
}

/** The root, or the highest ancestor that the plan creates. */
function topOf(root: string, { writes: [first] }: ImportPlan): string {
  return first !== undefined && first.path.length < root.length ? first.path : root;
}
