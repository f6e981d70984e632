import type { Rng } from "../base/ports.ts";
import { epochOf } from "../protocol/zxid.ts";
import { type BackupArchive, isPartial, type Part } from "./backup-archive.ts";
import { isRejection } from "./backup-rejected-error.ts";
import { type Ancestry, type BackupPolicy, BackupRun } from "./backup-run.ts";
import {
  type Branch,
  branchesOf,
  describeBranch,
  endsBefore,
  isStandalone,
  isSuperseded,
  MAIN_BRANCH,
  mayBeSame,
} from "./branches.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { type Hole, holesIn } from "./holes.ts";
import { lastGapIn } from "./protected-series.ts";
import type { Source } from "./source.ts";

export type { BackupPolicy };

/** A member that still serves has caught up with a backup of its epoch after this time. */
const LAG_MS_MAX = 60_000;

/** What one backup has done. */
export interface BackupResult {
  /** The data that the location now ends with. */
  readonly checkpoint: Checkpoint;
  /** Empty if nothing was new. */
  readonly added: readonly Part[];
  readonly removed: readonly string[];
  readonly warnings: readonly string[];
  /** The holes that the source's branch has now. */
  readonly holes: readonly Hole[];
}

/**
 * Adds the source's new txns to the archive, or a full backup where that is due or necessary. It succeeds only if the
 * stored backup has been read back and replayed to the source's digest. Only then are old backups removed. A partial backup,
 * which the result's `checkpoint.damage` shows, never removes or continues another. Only the source's own branch is changed.
 *
 * @throws BackupRejectedError, DiskError, MemoryShortageError
 */
export async function takeBackup(
  source: Source,
  archive: BackupArchive,
  rng: Rng,
  policy: BackupPolicy = {},
): Promise<BackupResult> {
  const warnings = archive.passwordWarnings();
  const catalog = await archive.catalog();
  const now = await source.checkpoint();
  const branches = branchesOf(catalog);
  const runIn = (branch: Pick<Branch, "id" | "catalog">): BackupRun =>
    new BackupRun(source, archive, rng, branch, catalog.at(-1)?.name);
  const addTo = async (
    branch: Pick<Branch, "id" | "catalog">,
    fullIntervalMs = policy.fullIntervalMs ?? 0,
    acceptsLag = false,
  ): Promise<BackupResult> => {
    const run = runIn(branch);
    const others = branches.filter(({ id }) => id !== branch.id);
    const checkpoint = await run.take(now, { ...policy, fullIntervalMs }, acceptsLag, others);
    const removed = await run.prune(policy, checkpoint, others);
    const notes = others
      .filter((other) => !isSuperseded(other, branches))
      .map(
        (other) =>
          `This backup is in the branch ${branch.id}. Another ensemble has written the branch ${describeBranch(other)}. If both run, give each its own location`,
      );
    const { added } = run;
    const stored = [...branch.catalog, ...added].filter(({ name }) => !removed.includes(name));
    const holes = holesIn(stored.sort((a, b) => (a.name < b.name ? -1 : 1)));
    return { checkpoint, added, removed, holes, warnings: [...warnings, ...run.warnings, ...notes] };
  };
  /** After a copy has written to its branch, an original still continues the backups before the gap. */
  const continuesBeforeGap = async ({ id, catalog: parts }: Branch): Promise<boolean> => {
    const gap = lastGapIn(parts) ?? "";
    const earlier = runIn({ id, catalog: parts.filter(({ name }) => name < gap) });
    return (await earlier.ancestryOf(now)) === "continues";
  };
  if (branches[0] === undefined) return addTo({ id: MAIN_BRANCH, catalog });

  const isForced = policy.isFull && policy.keepCount === undefined;
  /** Whether a source that does not fit its branch begins a new one, instead of being rejected. */
  const leaves = async (branch: Branch, error: unknown): Promise<boolean> => {
    if (isForced) return isRejection(error, "diverged", "foreign");
    if (!isRejection(error, "diverged")) return false;
    const last = branch.parts.at(-1)!;
    const isFull = policy.isFull || isPartial(last);
    return policy.mayBranch || (isFull && !mayLag(now, last.to)) || continuesBeforeGap(branch);
  };
  const own = await ownBranch(branches, now, (branch) => runIn(branch).ancestryOf(now));
  if (own !== undefined) {
    // A branch that has not grown since another began looks abandoned. An idle original therefore takes a full backup,
    // or the copy's backups would stop warning of it.
    const seemsEnded =
      now.zxid === own.parts.at(-1)!.to.zxid &&
      branches.some((other) => other !== own && endsBefore(own, other));
    // An emptied server is behind its backups too. It must not pass for a slow member, and become the newest backup.
    const acceptsLag = isForced && now.oldest !== null && mayLag(now, own.parts.at(-1)!.to);
    try {
      return await addTo(own, seemsEnded ? 1 : undefined, acceptsLag);
    } catch (error) {
      if (!(await leaves(own, error))) throw error;
    }
  }
  if (!isForced && now.damage === undefined) await runIn(own ?? branches[0]).requireCommonOrigin(now);
  return addTo({ id: rng.bytes(4).toHex(), catalog: [] });
}

/** The branch that a source has written. The names of its servers decide, and where they cannot, its log. */
async function ownBranch(
  branches: readonly Branch[],
  now: Checkpoint,
  ancestryOf: (branch: Branch) => Promise<Ancestry>,
): Promise<Branch | undefined> {
  const possible = branches.filter((branch) => mayBeSame(branch, now));
  // A copy's log can also continue the branch of an idle original that has no names.
  const certain = possible.filter(({ servers }) => servers && now.servers);
  const named = certain.length > 0 ? certain : possible;
  if (named.length === 1) return named[0];
  // A standalone server gets another name in each new container, and when it grows into an ensemble.
  const renamed = branches.filter((branch) => isStandalone(branch) || isStandalone(now));
  // The furthest comes first, because a clone also continues the branch of an idle original.
  const endOf = ({ parts }: Branch): number => parts.at(-1)!.to.zxid;
  const undecided: Branch[] = [];
  for (const branch of (named.length > 0 ? named : renamed).toSorted((a, b) => endOf(b) - endOf(a))) {
    const ancestry = await ancestryOf(branch);
    if (ancestry === "continues") return branch;
    if (ancestry === "unknown" && named.includes(branch)) undecided.push(branch);
  }
  const sameTree = undecided.find(({ parts }) => now.treeId && parts.at(-1)!.to.treeId === now.treeId);
  return sameTree ?? undecided[0] ?? named[0];
}

/** Whether a source can be behind a backup of its own ensemble: as a slow member, or as a data directory. */
function mayLag(now: Checkpoint, end: Checkpoint): boolean {
  if (now.zxid >= end.zxid || isStandalone(now)) return false;
  return (
    !now.servers ||
    (epochOf(now.zxid) === epochOf(end.zxid) && Math.abs(now.timeMs - end.timeMs) < LAG_MS_MAX)
  );
}
