import type { Disk } from "../base/ports.ts";
import { CONFIG_PATH } from "../core/tree/path.ts";
import { counterOf, epochOf, makeZxid, ZXID_ZERO, type Zxid } from "../protocol/zxid.ts";
import { writeAtomically } from "../storage/directory/atomic-file.ts";
import {
  openDataDirectory,
  type ServerDirectories,
  versionDirectories,
} from "../storage/directory/data-directory.ts";
import { isSnapshotLeftover, snapshotName } from "../storage/directory/file-names.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { makeDurableDirectory, namesIn, writeChunks } from "./locations/disk-streams.ts";
import { counted, type Progress } from "./progress.ts";
import type { RestoredData } from "./restore-backup.ts";
import { encodeSnapshot } from "./snapshot-stream.ts";

/** Rejects directories that hold data. What an interrupted restore has left does not count. */
export async function requireNoData(disk: Disk, directories: ServerDirectories): Promise<void> {
  for (const directory of Object.values(versionDirectories(directories))) {
    if ((await namesIn(disk, directory)).every(isSnapshotLeftover)) continue;
    const advice = "Name a new directory, or stop its server and move version-2 aside";
    throw new BackupRejectedError(
      "usage",
      `${directory} is not empty, and a restore never overwrites files. ${advice}`,
    );
  }
}

/**
 * Writes restored data as the only snapshot of a new data directory, and returns the zxid at which a server starts.
 * By default it is in an epoch above all backups: servers reject clients that have seen a higher zxid, and locks use zxids
 * for fencing. It keeps the restored zxid's counter, so members that were restored to different points in time do not
 * seem to agree.
 *
 * @throws BackupRejectedError, StartRejectedError, DiskError
 */
export async function writeDataDirectory(
  disk: Disk,
  directories: ServerDirectories,
  { database, position, zxidMax }: RestoredData,
  progress?: Progress,
  zxid: Zxid = makeZxid(epochOf(zxidMax) + 1, counterOf(position.zxid)),
): Promise<Zxid> {
  await makeDurableDirectory(disk, versionDirectories(directories).snapDir);
  const directory = await openDataDirectory({ disk, ...directories });
  try {
    await requireNoData(disk, directories);
    const { tree } = database;
    tree.lastProcessedZxid = zxid;
    // Clients that follow the list of members would move to the ensemble that the backup is from.
    if (tree.dataLength(tree.lookup(CONFIG_PATH)) > 0) tree.setConfiguration(new Uint8Array(0), ZXID_ZERO, 0);
    const chunks = counted(
      encodeSnapshot(database),
      "Writing the snapshot",
      database.snapshotBytes,
      progress,
    );
    await writeAtomically(disk, directory.snapDir, snapshotName(zxid, ""), (file) =>
      writeChunks(file, chunks),
    );
    return zxid;
  } finally {
    await directory.release();
  }
}
