import { Buffer } from "node:buffer";
import type { Disk } from "../base/ports.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { DataDirectory } from "./directory/data-directory.ts";
import { type LogName, pathIn, type SnapshotName } from "./directory/file-names.ts";
import {
  LOG_HEADER_BYTES,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_HEAD_BYTES,
  timeOf,
} from "./log/log-format.ts";
import { filesFrom } from "./log/log-reader.ts";

/** The limits of `history.keep` at the time of a purge. Null means no limit. */
export interface KeptHistory {
  readonly ageMs: number | null;
  readonly bytes: number | null;
  readonly nowMs: number;
}

/** The files that a purge has found. */
export interface PurgeFiles {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  /** Newest first. */
  readonly snapshots: readonly SnapshotName[];
  readonly logs: readonly LogName[];
  isGood(snapshot: SnapshotName): Promise<boolean>;
}

/**
 * Finds the oldest snapshot to keep for history. It goes back from the one that recovery needs, until it has an intact
 * snapshot from before the time limit, or all kept snapshots and logs together would exceed the size limit.
 */
export async function oldestForHistory(files: PurgeFiles, keep: KeptHistory, needed: Zxid): Promise<Zxid> {
  const { disk, directory, snapshots, logs } = files;
  const sizeOf = async (folder: string, name: string) => (await disk.size(pathIn(folder, name))) ?? 0;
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
    const isOld = keep.ageMs !== null && (await isTakenBefore(files, snapshot, keep.nowMs - keep.ageMs));
    if (isOld && (await files.isGood(snapshot))) break;
  }
  return oldest;
}

/** A snapshot is older than the first txn of the next log. File times are not used, because copying changes them. */
async function isTakenBefore(
  { disk, directory, logs }: PurgeFiles,
  snapshot: SnapshotName,
  timeMs: number,
): Promise<boolean> {
  const next = logs.find(({ zxid }) => zxid > snapshot.zxid);
  if (next === undefined) return false;
  const bytes = Buffer.alloc(PAYLOAD_BYTES_MIN);
  const file = await disk.openRead(pathIn(directory.logDir, next.name));
  await file.read(bytes, LOG_HEADER_BYTES + RECORD_HEAD_BYTES).finally(() => file.close());
  return payloadZxid(bytes) === next.zxid && timeOf({ bytes }) <= timeMs;
}
