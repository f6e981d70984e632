import type { Disk } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type DataDirectory, settleNames } from "../directory/data-directory.ts";
import { installNames, logNames, pathIn, snapshotName, snapshotNames } from "../directory/file-names.ts";

export interface CompleteInstallOptions {
  readonly disk: Disk;
  readonly directory: DataDirectory;
}

/**
 * Replaces this server's state with a leader's snapshot that `SnapshotStore.writeForInstall` has written. It deletes
 * the log and all other snapshots, then gives the snapshot its final name. The old state is untouched until the
 * snapshot is complete on disk. From then on every startup resumes the install, so a crash never leaves a mix of both.
 *
 * Log records older than the snapshot are deleted too. Keeping them would leave a gap that is undetectable once a new
 * epoch follows it, and this server could later send that incomplete log to a learner (fault scenarios F30, F39).
 *
 * Call it before recovery, with the log closed. Returns the snapshot's zxid, or undefined if no install was pending.
 * Throws DiskError.
 */
export async function completeInstall({
  disk,
  directory,
}: CompleteInstallOptions): Promise<Zxid | undefined> {
  const { snapDir, logDir } = directory;
  const [install] = installNames(await disk.list(snapDir));
  if (install === undefined) return undefined;
  const { name, zxid, compression } = install;
  // If a killed process began this install, a power failure could otherwise lose the snapshot after the log has been
  // deleted, or bring the deleted log back after the snapshot has its final name.
  await settleNames(disk, directory);
  await removeAll(disk, logDir, logNames(await disk.list(logDir)));
  await removeAll(disk, snapDir, snapshotNames(await disk.list(snapDir)));
  await disk.rename(pathIn(snapDir, name), pathIn(snapDir, snapshotName(zxid, compression)));
  await disk.syncDirectory(snapDir);
  return zxid;
}

async function removeAll(
  disk: Disk,
  directory: string,
  files: readonly { readonly name: string }[],
): Promise<void> {
  for (const { name } of files) await disk.remove(pathIn(directory, name));
  if (files.length > 0) await disk.syncDirectory(directory);
}
