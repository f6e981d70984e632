import { type Disk, DiskError } from "../base/ports.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { DataDirectory } from "./directory/data-directory.ts";
import { logNames, pathIn, type SnapshotName, snapshotNames } from "./directory/file-names.ts";
import { type KeptHistory, oldestForHistory } from "./kept-history.ts";
import { filesFrom } from "./log/log-reader.ts";
import { purgeSets } from "./set-aside/set-retention.ts";
import { NewerSnapshotError } from "./snapshot/snapshot-decoder.ts";
import { verifySnapshot } from "./snapshot/snapshot-reader.ts";

/** The minimum number of snapshots to keep, whatever the configuration says. */
export const SNAP_RETAIN_COUNT_MIN = 3;
/** How many bytes are verified before yielding. It is small because the server is serving clients meanwhile. */
const VERIFY_CHUNK_BYTES = 128 * 1024;

export interface PurgeOptions {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  /** `autopurge.snapRetainCount`, at least 3. */
  readonly snapRetainCount: number;
  /** `history.keep`: what is kept beyond the needs of recovery. */
  readonly history?: KeptHistory | undefined;
  /** The wall clock, by which set-aside files expire. Without it they all stay. */
  readonly nowMs?: number;
}

export interface Purged {
  /** The paths of the deleted files, in order of deletion. */
  readonly removed: readonly string[];
  /** Recent snapshots found to be corrupt. They do not count towards retention, so older valid ones are kept. */
  readonly damaged: readonly string[];
}

/**
 * Deletes old snapshots and the logs that only they need. Like Apache's PurgeTxnLog, it keeps the newest
 * `snapRetainCount` snapshots, the newest log that starts at or before the oldest of them, and all later logs
 * (storage-formats 3.9). It also deletes expired set-aside files, and leaves all others alone. Throws DiskError.
 *
 * A snapshot counts only after it has been read in full and its checksums verified. Apache checks just the last five
 * bytes, and so can delete the last valid snapshot.
 */
export async function purge(options: PurgeOptions): Promise<Purged> {
  const { disk, directory } = options;
  const { snapDir, logDir } = directory;
  const count = Math.max(SNAP_RETAIN_COUNT_MIN, options.snapRetainCount);
  const expired = options.nowMs === undefined ? [] : await purgeSets(options, options.nowMs);
  const snapshots = snapshotNames(await disk.list(snapDir));
  const { oldest: needed, damaged } = await findOldestKept(options, snapshots, count);
  if (needed === undefined) return { removed: expired, damaged };
  const logs = logNames(await disk.list(logDir));
  const files = {
    disk,
    directory,
    snapshots,
    logs,
    isGood: (file: SnapshotName) => isGood(disk, snapDir, file),
  };
  const oldest =
    options.history === undefined ? needed : await oldestForHistory(files, options.history, needed);

  const snapshotsToDelete = snapshots.filter((snapshot) => snapshot.zxid < oldest);
  const logsToDelete = logs.slice(0, logs.length - filesFrom(logs, oldest).length);
  // Delete snapshots before logs, oldest first, so that a crash never leaves a snapshot without its log.
  const removed = [
    ...expired,
    ...(await removeAll(disk, snapDir, snapshotsToDelete.map(({ name }) => name).reverse())),
    ...(await removeAll(
      disk,
      logDir,
      logsToDelete.map(({ name }) => name),
    )),
  ];
  return { removed, damaged };
}

/**
 * Finds the oldest snapshot to keep: the `count`-th newest valid one, or the oldest if there are fewer. `oldest` is
 * undefined, and nothing may be deleted, if there are no snapshots or corruption leaves fewer than `count`.
 */
async function findOldestKept(
  options: PurgeOptions,
  snapshots: readonly SnapshotName[],
  count: number,
): Promise<{ readonly oldest: Zxid | undefined; readonly damaged: readonly string[] }> {
  const { disk, directory } = options;
  const damaged: string[] = [];
  const good: SnapshotName[] = [];
  for (const snapshot of snapshots) {
    if (await isGood(disk, directory.snapDir, snapshot)) good.push(snapshot);
    else damaged.push(pathIn(directory.snapDir, snapshot.name));
    if (good.length === count) break;
  }
  const isEnough = good.length === count || damaged.length === 0;
  return { oldest: isEnough ? good.at(-1)?.zxid : undefined, damaged };
}

async function isGood(disk: Disk, directory: string, snapshot: SnapshotName): Promise<boolean> {
  try {
    return (
      (await verifySnapshot(snapshot, { disk, directory, chunkBytes: VERIFY_CHUNK_BYTES })) === undefined
    );
  } catch (error) {
    if (error instanceof DiskError || error instanceof NewerSnapshotError) return false;
    throw error;
  }
}

async function removeAll(disk: Disk, directory: string, names: readonly string[]): Promise<string[]> {
  const removed: string[] = [];
  for (const name of names) {
    const path = pathIn(directory, name);
    await disk.remove(path);
    removed.push(path);
  }
  if (names.length > 0) await disk.syncDirectory(directory);
  return removed;
}
