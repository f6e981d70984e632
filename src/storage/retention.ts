import { type Disk, DiskError } from "../base/ports.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { believedTimes } from "./believed-times.ts";
import { type LogName, logNames, pathIn, type SnapshotName, snapshotNames } from "./directory/file-names.ts";
import { unlessMissing } from "./disk-errors.ts";
import { firstTimeMs } from "./history-start.ts";
import { filesFrom } from "./log/log-reader.ts";
import type { ServerFiles } from "./set-aside/set-aside.ts";
import { purgeSets } from "./set-aside/set-retention.ts";
import { NewerSnapshotError } from "./snapshot/snapshot-decoder.ts";
import { verifySnapshot } from "./snapshot/snapshot-reader.ts";

/** The minimum number of snapshots to keep, whatever the configuration says. */
export const SNAP_RETAIN_COUNT_MIN = 3;
/** How many bytes are verified before yielding. It is small because the server is serving clients meanwhile. */
const VERIFY_CHUNK_BYTES = 128 * 1024;

/** The limits of `history.keep` at the time of a purge. Null means no limit. */
export interface KeptHistory {
  readonly ageMs: number | null;
  readonly bytes: number | null;
  readonly nowMs: number;
}

/** Runs one deletion of a purge while nothing else changes the directory. It rejects if the plan is out of date. */
export type Deletion = <T>(step: () => Promise<T>) => Promise<T>;

export interface PurgeOptions extends ServerFiles {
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
export async function purge(options: PurgeOptions, deletion: Deletion = (step) => step()): Promise<Purged> {
  const { disk, directory, nowMs } = options;
  const { snapDir, logDir } = directory;
  const count = Math.max(SNAP_RETAIN_COUNT_MIN, options.snapRetainCount);
  const expired = nowMs === undefined ? [] : await deletion(() => purgeSets(options, nowMs));
  // Logs are listed first, because those that follow a snapshot install must not be compared with the old snapshots.
  const logs = logNames(await disk.list(logDir));
  const snapshots = snapshotNames(await disk.list(snapDir));
  const { oldest: needed, damaged } = await findOldestKept(options, snapshots, count);
  if (needed === undefined) return { removed: expired, damaged };
  const oldest = await oldestForHistory(options, snapshots, logs, needed);
  const removed = await removeBefore(options, { snapshots, logs }, oldest, deletion);
  return { removed: [...expired, ...removed], damaged };
}

/**
 * Frees space. It deletes what {@link purge} would delete without `history.keep`, but no set-aside files: one snapshot
 * with its logs at a time, oldest first, until `isEnough` says so. Throws DiskError.
 */
export async function purgeOldest(
  options: Omit<PurgeOptions, "history" | "nowMs">,
  isEnough: (deletedBytesIn: (directory: string) => number) => Promise<boolean>,
  deletion: Deletion = (step) => step(),
): Promise<Purged> {
  const { disk, directory } = options;
  const count = Math.max(SNAP_RETAIN_COUNT_MIN, options.snapRetainCount);
  let logs = logNames(await disk.list(directory.logDir));
  let snapshots = snapshotNames(await disk.list(directory.snapDir));
  const removed: string[] = [];
  // Verifying is expensive, and a disk can stay nearly full for a long time.
  const newestKept = snapshots.slice(0, count).at(-1)?.zxid;
  if (newestKept === undefined || (snapshots.length <= count && filesFrom(logs, newestKept)[0] === logs[0]))
    return { removed, damaged: [] };
  const { oldest: needed, damaged } = await findOldestKept(options, snapshots, count);
  if (needed === undefined) return { removed, damaged };
  const deletedBytes = new Map<string, number>();
  const counted = async (folder: string, path: string): Promise<void> => {
    deletedBytes.set(folder, (deletedBytes.get(folder) ?? 0) + (await freedBytesOf(disk, path)));
  };
  for (const { zxid } of snapshots.filter((snapshot) => snapshot.zxid <= needed).reverse()) {
    removed.push(...(await removeBefore(options, { snapshots, logs }, zxid, deletion, counted)));
    snapshots = snapshots.filter((snapshot) => snapshot.zxid >= zxid);
    logs = filesFrom(logs, zxid);
    if (removed.length > 0 && (await isEnough((folder) => deletedBytes.get(folder) ?? 0))) break;
  }
  return { removed, damaged };
}

export async function freedBytesOf(disk: Disk, path: string): Promise<number> {
  return (await (disk.freedBytes?.(path) ?? disk.size(path))) ?? 0;
}

/** Deletes the snapshots before `oldest` and the logs that only they need, and returns their paths. */
async function removeBefore(
  { disk, directory }: ServerFiles,
  { snapshots, logs }: { readonly snapshots: readonly SnapshotName[]; readonly logs: readonly LogName[] },
  oldest: Zxid,
  deletion: Deletion,
  beforeEach?: (folder: string, path: string) => Promise<void>,
): Promise<string[]> {
  const removed: string[] = [];
  const removeAll = async (folder: string, files: readonly { name: string }[]): Promise<void> => {
    for (const path of files.map(({ name }) => pathIn(folder, name))) {
      if (beforeEach !== undefined) await beforeEach(folder, path);
      await deletion(() => disk.remove(path).then(() => removed.push(path), unlessMissing));
    }
    if (files.length > 0) await disk.syncDirectory(folder);
  };
  // Delete snapshots before logs, oldest first, so that a crash never leaves a snapshot without its log.
  await removeAll(directory.snapDir, snapshots.filter((snapshot) => snapshot.zxid < oldest).reverse());
  await removeAll(directory.logDir, logs.slice(0, logs.length - filesFrom(logs, oldest).length));
  return removed;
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
  const damaged: string[] = [];
  const intact: SnapshotName[] = [];
  for (const snapshot of snapshots) {
    const path = pathIn(options.directory.snapDir, snapshot.name);
    if (await isIntact(options, snapshot)) intact.push(snapshot);
    else if ((await options.disk.size(path)) !== undefined) damaged.push(path);
    if (intact.length === count) break;
  }
  const isEnough = intact.length === Math.min(count, snapshots.length);
  return { oldest: isEnough ? intact.at(-1)?.zxid : undefined, damaged };
}

/**
 * Finds the oldest snapshot to keep for history. It goes back from the one that recovery needs, until it has an intact
 * snapshot from before the time limit, or all kept snapshots and logs together would exceed the size limit.
 */
async function oldestForHistory(
  options: PurgeOptions,
  snapshots: readonly SnapshotName[],
  logs: readonly LogName[],
  needed: Zxid,
): Promise<Zxid> {
  const { disk, directory, history: keep } = options;
  if (keep === undefined) return needed;
  const sizeOf = async (folder: string, name: string) => (await disk.size(pathIn(folder, name))) ?? 0;
  const stamps: (number | undefined)[] = [];
  for (const log of keep.ageMs === null ? [] : logs) stamps.push(await firstTimeMs(options, log));
  const timesMs = believedTimes(stamps, keep.nowMs);
  let oldest = needed;
  let bytes = 0;
  let logsCounted = 0;
  for (const snapshot of snapshots) {
    const kept = filesFrom(logs, snapshot.zxid);
    bytes += await sizeOf(directory.snapDir, snapshot.name);
    for (const { name } of kept.slice(0, kept.length - logsCounted))
      bytes += await sizeOf(directory.logDir, name);
    logsCounted = kept.length;
    if (keep.bytes !== null && bytes > keep.bytes) break;
    if (snapshot.zxid > needed) continue;
    oldest = snapshot.zxid;
    // A snapshot is older than the first txn of the next log. File times are not used, because copying changes them.
    const timeMs = timesMs[logs.findIndex(({ zxid }) => zxid > snapshot.zxid)];
    const isOld = timeMs !== undefined && timeMs <= keep.nowMs - keep.ageMs!;
    if (isOld && (await isIntact(options, snapshot))) break;
  }
  return oldest;
}

async function isIntact({ disk, directory }: ServerFiles, snapshot: SnapshotName): Promise<boolean> {
  try {
    const options = { disk, directory: directory.snapDir, chunkBytes: VERIFY_CHUNK_BYTES };
    return (await verifySnapshot(snapshot, options)) === undefined;
  } catch (error) {
    if (error instanceof DiskError || error instanceof NewerSnapshotError) return false;
    throw error;
  }
}
