// How much of a data disk stays free. As a disk fills, old files are deleted first (reclaim.ts), then backups fail, and
// the log gets the rest. docs/internals/storage.md explains the limits.
import type { Disk } from "../base/ports.ts";
import type { VersionDirectories } from "./directory/data-directory.ts";
import { isSnapshotLeftover, pathIn, snapshotNames } from "./directory/file-names.ts";

const GIB = 2 ** 30;

/** The space on a file system. */
export interface DiskSize {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** Queries the space on the file system of a directory. The result is null if that is unknown. */
export type MeasureDisk = (directory: string) => Promise<DiskSize | null>;

/** A data directory's disk, with the room that snapshots need there. */
export interface DataDisk extends DiskSize {
  readonly directory: string;
  readonly snapshotRoomBytes: number;
}

type DiskDemand = Pick<DataDisk, "totalBytes" | "snapshotRoomBytes">;

/**
 * The room for the snapshots that a server writes before it can delete one, and for at least two.
 *
 * @param missing how many retained snapshots it must first write anew, because the old ones are set aside and must stay
 */
export function roomForSnapshots(snapshotBytes: number, missing = 0): number {
  return Math.max(2, missing + 1) * snapshotBytes;
}

/** What a backup leaves free. */
export function backupLimitBytes({ totalBytes, snapshotRoomBytes }: DiskDemand): number {
  return snapshotRoomBytes + Math.min(totalBytes / 5, GIB);
}

/**
 * The room that a server needs for its snapshots and a burst of writes. Files are deleted for space only below it. It is
 * above the limit of backups, so that files which could be deleted never fail a backup.
 */
export function neededRoomBytes(disk: DiskDemand): number {
  return backupLimitBytes(disk) + Math.min(disk.totalBytes / 20, GIB / 4);
}

/**
 * The part of the needed room whose lack raises the disk alert. The logs of a healthy server on a small disk use some of
 * that room, so it is limited to a fifth of the disk, but is at least half, which holds the next snapshot.
 *
 * @param unfinishedBytes the size of the snapshot that is being written, for which the room is meant
 */
export function alertRoomBytes(totalBytes: number, snapshotBytes: number, unfinishedBytes: number): number {
  const needed = neededRoomBytes({ totalBytes, snapshotRoomBytes: roomForSnapshots(snapshotBytes) });
  const part = Math.max(needed / 2, Math.min(needed, totalBytes / 5));
  return Math.floor(part - Math.min(unfinishedBytes, snapshotBytes));
}

/** Applies {@link alertRoomBytes} to the files in `snapDir`. */
export async function measureAlertRoom(disk: Disk, snapDir: string, totalBytes: number): Promise<number> {
  let unfinishedBytes = 0;
  for (const name of (await disk.list(snapDir).catch(() => [])).filter(isSnapshotLeftover))
    unfinishedBytes += (await disk.size(pathIn(snapDir, name)).catch(() => 0)) ?? 0;
  const [newestBytes = 0] = await newestSnapshotSizes(disk, snapDir, 1);
  return alertRoomBytes(totalBytes, newestBytes, unfinishedBytes);
}

/** Below this, the server is about to fail. */
export function criticalBytes({ totalBytes }: DiskSize): number {
  return Math.min(totalBytes / 10, GIB / 8);
}

/** Whether the disk can take this much, and leaves the server enough room to go on until its next purge. */
export function canTake(disk: DiskSize, bytes: number): boolean {
  return disk.freeBytes >= bytes + Math.min(bytes, criticalBytes(disk) / 4);
}

/**
 * Measures the disks of the snapshots and of the logs, and omits those that report no size.
 *
 * @param snapshotRoomBytes the room for snapshots, if that is more than twice the newest one
 */
export async function measureDataDisks(
  { disk, directory }: { readonly disk: Disk; readonly directory: VersionDirectories },
  measure: MeasureDisk,
  snapshotRoomBytes = 0,
): Promise<DataDisk[]> {
  const { snapDir, logDir } = directory;
  const [newestBytes = 0] = await newestSnapshotSizes(disk, snapDir, 1);
  const disks: DataDisk[] = [];
  for (const folder of new Set([snapDir, logDir])) {
    const size = await measure(folder);
    const room = folder === snapDir ? Math.max(roomForSnapshots(newestBytes), snapshotRoomBytes) : 0;
    if (size !== null && size.totalBytes > 0)
      disks.push({ ...size, directory: folder, snapshotRoomBytes: room });
  }
  return disks;
}

/** The sizes of up to `count` snapshots, newest first. The user who takes a backup may not be able to read them. */
export async function newestSnapshotSizes(disk: Disk, snapDir: string, count: number): Promise<number[]> {
  const sizes: number[] = [];
  for (const { name } of snapshotNames(await disk.list(snapDir).catch(() => [])).slice(0, count))
    sizes.push((await disk.size(pathIn(snapDir, name)).catch(() => 0)) ?? 0);
  return sizes;
}

/** The disks that lack the room that the server needs. */
export function shortDisks(disks: readonly DataDisk[]): DataDisk[] {
  return disks.filter((disk) => disk.freeBytes < neededRoomBytes(disk));
}

/**
 * Tells `reclaim` when to stop. It frees a little more than these disks lack, because each purge verifies snapshots.
 * Some file systems report freed space late, so the sizes of the deleted files count too while no disk is about to fail.
 */
export function untilRoom(
  short: readonly DataDisk[],
  measure: MeasureDisk,
): (deletedBytesIn: (directory: string) => number) => Promise<boolean> {
  return async (deletedBytesIn) => {
    for (const disk of short) {
      const wanted = neededRoomBytes(disk) + criticalBytes(disk) / 2;
      const freeBytes = (await measure(disk.directory))?.freeBytes ?? wanted;
      const isSafe = freeBytes >= disk.snapshotRoomBytes + criticalBytes(disk);
      const expected = isSafe ? disk.freeBytes + deletedBytesIn(disk.directory) : 0;
      if (Math.max(freeBytes, expected) < wanted) return false;
    }
    return true;
  };
}
