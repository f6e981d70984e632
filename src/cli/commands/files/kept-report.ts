import { counted } from "../../../base/text.ts";
import { logNames, pathIn, snapshotNames } from "../../../storage/directory/file-names.ts";
import { historyStartMs } from "../../../storage/history-start.ts";
import { filesFrom } from "../../../storage/log/log-reader.ts";
import { hasReclaimed, type Reclaimed } from "../../../storage/reclaim.ts";
import type { PurgeOptions } from "../../../storage/retention.ts";
import { listSets } from "../../../storage/set-aside/set-aside.ts";
import { isExpendable } from "../../../storage/set-aside/set-retention.ts";

interface Outcome {
  readonly damaged: readonly string[];
  /** The files that would have stayed on a disk with room. */
  readonly forSpace: Reclaimed;
  /** Cron mails all output of `zkCleanup.sh`, which therefore reports only what Apache's script would not have done. */
  readonly isScript: boolean;
}

/** Says which files a purge has kept, and why. */
export async function keptReport(
  options: PurgeOptions,
  { damaged, forSpace, isScript }: Outcome,
): Promise<string[]> {
  const { disk, directory, snapRetainCount, history } = options;
  const snapshots = snapshotNames(await disk.list(directory.snapDir));
  const logs = logNames(await disk.list(directory.logDir));
  const intact = snapshots.filter(({ name }) => !damaged.includes(pathIn(directory.snapDir, name)));
  const oldest = history && intact[snapRetainCount - 1]?.zxid;
  const needed = {
    snapshots: snapshots.filter(({ zxid }) => oldest === undefined || zxid >= oldest).length,
    logs: oldest === undefined ? logs.length : filesFrom(logs, oldest).length,
  };
  const older = { snapshots: snapshots.length - needed.snapshots, logs: logs.length - needed.logs };
  const hasHistory = older.snapshots + older.logs > 0;
  if (isScript && !hasHistory && !hasReclaimed(forSpace)) return [];
  // A log that cannot be read must not fail a purge that has done its work.
  const startMs = await historyStartMs(options, options.nowMs).catch(() => undefined);
  const sets = await listSets(options);
  const expendable = sets.filter(isExpendable).length;
  const manual = sets.length - expendable;
  return [
    forSpace.spare.length > 0 &&
      `The disk was nearly full: deleted ${counted(forSpace.spare.length, "set-aside file")} whose transactions the ensemble has, unless a restore has replaced them.`,
    forSpace.replaced.length > 0 &&
      `The disk was nearly full: deleted ${counted(forSpace.replaced.length, "set-aside file")} that a restore had replaced, or may have.`,
    forSpace.history.length > 0 &&
      `The disk was nearly full, so history was shortened: deleted ${counted(forSpace.history.length, "file")} despite history.keep.`,
    `Kept ${filesText(needed)} for recovery: -n keeps the newest ${snapRetainCount} intact snapshots and their logs.`,
    hasHistory &&
      `Kept ${filesText(older)} for history, because of history.keep. They are deleted when the disk is nearly full.`,
    expendable > 0 &&
      `Kept ${counted(expendable, "set")} of set-aside files, because they expire only after 7 days.`,
    manual > 0 && `Kept ${counted(manual, "set")} of set-aside files for your review: see menagerie recover.`,
    startMs !== undefined && `History reaches back to ${new Date(startMs).toISOString()}.`,
  ].filter((line) => line !== false);
}

function filesText({ snapshots, logs }: { snapshots: number; logs: number }): string {
  return `${counted(snapshots, "snapshot")} and ${counted(logs, "log")}`;
}
