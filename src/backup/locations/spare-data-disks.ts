import { dirname } from "node:path";
import type { Disk } from "../../base/ports.ts";
import type { VersionDirectories } from "../../storage/directory/data-directory.ts";
import {
  backupLimitBytes,
  criticalBytes,
  type DataDisk,
  type MeasureDisk,
  measureDataDisks,
} from "../../storage/disk-room.ts";
import { gatedDisk } from "../../storage/gated-disk.ts";
import { BackupRejectedError } from "../backup-rejected-error.ts";

/** The disk is measured this often while the backup writes as much as its critical rest. */
const CHECKS_PER_CRITICAL_REST = 16;

/** The disks of a server on this machine. */
export interface DataDisks {
  readonly directory: VersionDirectories;
  readonly measure: MeasureDisk;
  readonly isSameDisk: (a: string, b: string) => Promise<boolean>;
  /** Resolves when the server's history has had its chance to give way. */
  readonly awaitRoom: () => Promise<void>;
}

/**
 * The disk for a backup. A write fails if it would take the room that the server needs on one of its data disks.
 *
 * @param find returns the disks of the backup's source, or undefined if they are not on this machine
 */
export function sparingDataDisks(disk: Disk, find: () => DataDisks | undefined): Disk {
  let uncheckedBytes = 0;
  const check = async (server: DataDisks, bytes: number, folder: string): Promise<void> => {
    const shared: DataDisk[] = [];
    const isShort = (each: DataDisk): boolean => each.freeBytes - bytes < backupLimitBytes(each);
    for (let hasWaited = false; ; hasWaited = true) {
      shared.length = 0;
      for (const each of await measureDataDisks({ disk, directory: server.directory }, server.measure))
        if (await server.isSameDisk(each.directory, folder)) shared.push(each);
      const short = shared.find(isShort);
      if (short === undefined) break;
      if (hasWaited) throw noRoom(folder, short);
      await server.awaitRoom();
    }
    uncheckedBytes = Math.min(...shared.map(criticalBytes)) / CHECKS_PER_CRITICAL_REST;
  };
  return gatedDisk(disk, (bytes, path) => {
    const server = find();
    if (server === undefined) return undefined;
    uncheckedBytes -= bytes;
    return uncheckedBytes < 0 ? check(server, bytes, dirname(path)) : undefined;
  });
}

function noRoom(folder: string, data: DataDisk): BackupRejectedError {
  const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;
  return new BackupRejectedError(
    "disk",
    `There is no room for this backup: ${folder} is on the disk of ${data.directory}, which has ` +
      `${mebibytes(data.freeBytes)} free and must keep ${mebibytes(backupLimitBytes(data))} for the server. ` +
      "The stored backups are unchanged. Back up to another disk, add space, or delete old series",
  );
}
