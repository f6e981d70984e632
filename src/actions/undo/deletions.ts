// Groups the deletes in a subtree's history into deletions. It infers no intent.
import { trailingSequence } from "../../protocol/counter-marker.ts";
import type { ChangeLine } from "../../protocol/history.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { BriefChange } from "./brief-changes.ts";

/** A longer pause ends a deletion, as it ends the operation of `undo ZXID`. */
export const PAUSE_MS = 15_000;

/** One delete, without its values. */
export type Delete = Omit<ChangeLine, "before" | "after">;

/** What one session has deleted without a pause, with the containers that the server has removed as a result. */
export interface Deletion {
  readonly first: Delete;
  last: Delete;
  /** Its znodes, each with the zxid of its delete. */
  readonly paths: Map<string, number>;
  /** Its znodes that were created or written after it began. */
  readonly written: string[];
  /** Whether each of its txns has removed one sequential znode, as a worker does. */
  isJobs: boolean;
  /** Whether it has jobs that an earlier undo has restored, and that were finished afterwards. */
  hasRestoredJobs: boolean;
  /** The zxids of the subtree's last creation, and of its last write of any kind, before it began. */
  readonly preceding: { readonly creation: number; readonly write: number };
}

/** The deletions in a list of changes. */
export interface Deletions {
  /** Newest first. */
  readonly all: readonly Deletion[];
  /** The last deletion of the root itself. */
  readonly ofRoot: Deletion | undefined;
  /** Whether `ofRoot` has data outside jobs, and none of those znodes has been created again. */
  readonly isDataMissing: boolean;
  /** The zxid of the last creation of each znode that had been deleted before. */
  readonly recreated: ReadonlyMap<string, number>;
}

/** Finds the deletions at and below `root`. Ephemerals, and markers that one txn creates and deletes, are no loss. */
export async function readDeletions(root: string, changes: AsyncIterable<BriefChange>): Promise<Deletions> {
  const all: Deletion[] = [];
  const bySession = new Map<string, Deletion>();
  const byParent = new Map<string | undefined, Deletion>();
  const byPath = new Map<string, Deletion>();
  const withData = new Set<string>();
  const recreated = new Map<string, number>();
  const lastWrites = new Map<string, number>();
  let ofRoot: Deletion | undefined;
  let missing = new Set<string>();
  let preceding = { creation: 0, write: 0 };
  for await (const { path, kind, mode, czxid, dataLength, txn } of changes) {
    const { session, cause } = txn;
    const zxid = Number(txn.zxid);
    if (path !== root && mode === "ephemeral") continue;
    if (kind !== "delete")
      preceding = { creation: kind === "create" ? zxid : preceding.creation, write: zxid };
    if (kind !== "delete") lastWrites.set(path, zxid);
    if (kind === "create" && missing.has(path)) missing.clear();
    if (kind === "create" && byPath.has(path)) recreated.set(path, zxid);
    if (kind !== "delete" || (path !== root && czxid === txn.zxid)) continue;
    const change: Delete = { ...txn, kind, path };
    let deletion = cause === undefined ? bySession.get(session) : byParent.get(path);
    if (cause !== undefined && deletion === undefined && path !== root) continue;
    if (deletion === undefined || deletion === ofRoot || !continues(deletion, change)) {
      deletion = {
        first: change,
        last: change,
        paths: new Map(),
        written: [],
        isJobs: cause === undefined,
        hasRestoredJobs: false,
        preceding,
      };
      all.push(deletion);
      bySession.set(session, deletion);
    }
    const job = jobOf(root, path);
    const { first, last } = deletion;
    if (cause === undefined)
      deletion.isJobs &&= job !== undefined && (last.zxid !== change.zxid || jobOf(root, last.path) === job);
    if (job === undefined && dataLength) withData.add(path);
    else withData.delete(path);
    if ((lastWrites.get(path) ?? 0) >= Number(first.zxid)) deletion.written.push(path);
    deletion.paths.set(path, zxid);
    deletion.last = change;
    byParent.set(parentOf(path), deletion);
    byPath.set(path, deletion);
    if (path !== root) continue;
    ofRoot = deletion;
    missing = new Set([...deletion.paths.keys()].filter((each) => withData.has(each)));
  }
  all.sort((a, b) => Number(b.last.zxid) - Number(a.last.zxid));
  return { all, ofRoot, isDataMissing: missing.size > 0, recreated };
}

/** A second delete of the same znode, or of one below it, begins a new deletion. */
function continues({ last, paths }: Deletion, change: Delete): boolean {
  // If the clock was set back, the length of the pause is unknown.
  const hasPaused = change.time !== last.time && Math.abs(pauseMs(last, change)) > PAUSE_MS;
  if (change.cause === undefined && hasPaused) return false;
  return !pathAndAncestors(change.path).some((path) => paths.has(path));
}

/** The sequential znode below `root` that a path belongs to. */
export function jobOf(root: string, path: string): string | undefined {
  return pathAndAncestors(path).findLast(
    (each) => each.length > root.length && trailingSequence(each) !== undefined,
  );
}

export function pauseMs(earlier: Delete, later: Delete): number {
  return Date.parse(later.time) - Date.parse(earlier.time);
}

/** The last zxid before a change. */
export function zxidBefore({ zxid }: { readonly zxid: string | number }): string {
  return zxidText((Number(zxid) - 1) as Zxid);
}
