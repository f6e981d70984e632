import { type Disk, DiskError } from "../../base/ports.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { epochOf, follows, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { writeAtomically } from "../directory/atomic-file.ts";
import { type DataDirectory, settleNames } from "../directory/data-directory.ts";
import {
  AWAITING_LEADER,
  INITIALIZE_MARKER,
  type LogName,
  logNames,
  pathIn,
  snapshotName,
} from "../directory/file-names.ts";
import type { LogRecord } from "../log/log-format.ts";
import { filesFrom, findRecord } from "../log/log-reader.ts";
import type { LogTail } from "../log/log-tail-repair.ts";
import { settleLog } from "../log/log-tail-repair.ts";
import { SnapshotEncoder } from "../snapshot/snapshot-format.ts";
import type { RecoveryTarget, SnapshotSource } from "../snapshot/snapshot-port.ts";
import { StartRejectedError } from "../start-rejected-error.ts";
import { type Replayed, replayLog } from "./log-replay.ts";
import {
  type LogStart,
  rejectInaccessible,
  rejectMissingSnapshot,
  rejectSnapshots,
  rejectUnproven,
} from "./recovery-rejections.ts";
import { loadNewestSnapshot, type SkippedSnapshot, type SnapshotSearch } from "./snapshot-load.ts";

export interface RecoverOptions<T> {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  /** Creates an empty database. It is called once per recovery attempt. */
  readonly createTarget: () => T;
  /** `snapshot.trust.empty` (default false): logs without any snapshot are replayed on an empty tree. */
  readonly isEmptySnapshotTrusted?: boolean;
  /** `db.autocreate` (default true): a server with no data starts with an empty database and may vote. */
  readonly isDbAutocreated?: boolean;
  /** See `LogSource`. */
  readonly recordBytesMax?: number;
  /** See `ReadSnapshotOptions`. */
  readonly fieldBytesMax?: number;
  /** `serializeLastProcessedZxid.enabled` (default true). It applies if recovery writes the first snapshot. */
  readonly isLastZxidWritten?: boolean;
  /** This process has already made the files durable, so they are not flushed again. */
  readonly isFlushed?: boolean;
}

export interface Recovered<T> {
  readonly target: T;
  /** The last zxid of the database; -1 only when {@link origin} is "untrusted-empty". */
  readonly lastZxid: Zxid;
  /**
   * Where the database came from.
   * - "disk": it was recovered from a snapshot and the log.
   * - "new": there was no data, and snapshot.0 has been written.
   * - "untrusted-empty": there was no data, and either `menagerie recover` has discarded it, or db.autocreate is false
   *   and there is no `initialize` file. The server must not vote with this database.
   */
  readonly origin: "disk" | "new" | "untrusted-empty";
  /** Zxid of the snapshot that was loaded, or written when there was none; undefined without one. */
  readonly snapshotZxid: Zxid | undefined;
  readonly recordsReplayed: number;
  /** The end of the log, to be passed to `new TxnLog` as `after`. */
  readonly logTail: LogTail;
  /** Set if intact records were dropped after zeroed sectors, which a bad disk can cause too. */
  readonly zeroed?: Replayed["zeroed"];
  /** Set if the tree digest suggests that txns are missing between two epochs. */
  readonly epochGap?: Replayed["epochGap"];
  /** Newer snapshots that could not be used, and why. */
  readonly skippedSnapshots: readonly SkippedSnapshot[];
  /** Warnings for the server's log, one sentence each. */
  readonly notices: readonly string[];
}

const SLICE_BYTES = 256 * 1024;

type Target = RecoveryTarget & { snapshotSource(): SnapshotSource };

/**
 * Loads the newest valid snapshot and replays the log after it. Nothing on disk is changed until all of it has been
 * validated. Recovery then flushes what it read, writes a first snapshot if there was none, and removes the
 * `initialize` marker.
 *
 * @throws StartRejectedError with a message that tells the operator what is wrong, where, and what to do
 */
export async function recover<T extends Target>(options: RecoverOptions<T>): Promise<Recovered<T>> {
  try {
    return await recoverUnguarded(options);
  } catch (error) {
    if (error instanceof DiskError) throw rejectInaccessible(error);
    throw error;
  }
}

async function recoverUnguarded<T extends Target>(options: RecoverOptions<T>): Promise<Recovered<T>> {
  const { disk, directory, createTarget, fieldBytesMax } = options;
  const { snapDir, logDir } = directory;
  const search = await loadNewestSnapshot({ disk, directory: snapDir, createTarget, fieldBytesMax });
  const logs = logNames(await disk.list(logDir));
  const marker = pathIn(directory.dataLogDir, INITIALIZE_MARKER);
  const hasMarker = (await disk.size(marker)) !== undefined;
  const recovery =
    search.loaded === undefined
      ? recoverWithoutSnapshot(options, search, logs, hasMarker)
      : recoverFrom(options, search, search.loaded.target, search.loaded.zxid, logs);
  const recovered = await recovery.catch((error: unknown) => {
    const unproven = search.skipped.find(({ obstacle }) => obstacle);
    const mayResult = error instanceof StartRejectedError && error.reason !== "newer-format";
    throw mayResult && unproven !== undefined ? rejectUnproven(error, unproven) : error;
  });
  if (hasMarker) {
    await disk.remove(marker);
    await disk.syncDirectory(directory.dataLogDir);
  }
  if (recovered.origin === "disk" && (await isAwaitingLeader(options))) {
    await disk.remove(pathIn(snapDir, AWAITING_LEADER));
    await disk.syncDirectory(snapDir);
  }
  return recovered;
}

async function isAwaitingLeader<T>({ disk, directory }: RecoverOptions<T>): Promise<boolean> {
  return (await disk.size(pathIn(directory.snapDir, AWAITING_LEADER))) !== undefined;
}

async function recoverFrom<T extends Target>(
  options: RecoverOptions<T>,
  search: SnapshotSearch<T>,
  target: T,
  base: Zxid,
  logs: readonly LogName[],
): Promise<Recovered<T>> {
  const { disk, directory, recordBytesMax } = options;
  const replayed: Replayed = await replayLog({
    disk,
    directory: directory.logDir,
    files: filesFrom(logs, (base + 1) as Zxid),
    target,
    base,
    recordBytesMax,
    context: { snapshot: search.loaded?.file, skipped: search.skipped },
  });
  // The server will claim to have everything it just read, so that must be on disk and not only in the page cache.
  if (!options.isFlushed)
    await Promise.all([
      replayed.end && settleLog(disk, directory.logDir, replayed.end),
      settleNames(disk, directory),
    ]);
  return {
    target,
    lastZxid: replayed.tail.lastZxid,
    origin: "disk",
    snapshotZxid: search.loaded?.zxid,
    recordsReplayed: replayed.records,
    logTail: replayed.tail,
    zeroed: replayed.zeroed,
    epochGap: replayed.epochGap,
    skippedSnapshots: search.skipped,
    notices: replayed.notices,
  };
}

/**
 * Handles a directory without a usable snapshot. It follows the table in storage-formats 3.7 but is stricter: if there
 * are signs of earlier data, the server never starts with an empty database.
 */
async function recoverWithoutSnapshot<T extends Target>(
  options: RecoverOptions<T>,
  search: SnapshotSearch<T>,
  logs: readonly LogName[],
  hasMarker: boolean,
): Promise<Recovered<T>> {
  const { directory, isEmptySnapshotTrusted = false, isDbAutocreated = true } = options;
  const { snapDir, logDir } = directory;
  const { skipped } = search;
  const beginning = await classifyLogStart(options, logs);
  if (skipped.some((snapshot) => snapshot.wasComplete)) throw rejectSnapshots(snapDir, skipped, beginning);
  if (beginning !== undefined) {
    if (!isEmptySnapshotTrusted || beginning === "late") {
      throw rejectMissingSnapshot(logDir, snapDir, beginning, skipped);
    }
    const replayed = await recoverFrom(options, search, options.createTarget(), ZXID_ZERO, logs);
    // Write a snapshot, so that the next startup does not need `snapshot.trust.empty`.
    return { ...replayed, snapshotZxid: await writeSnapshot(options, replayed.target.snapshotSource()) };
  }
  // An interrupted first startup can leave an unfinished snapshot.0 or log.1. Other names mean that txns were lost.
  if (skipped.some((snapshot) => snapshot.zxid !== ZXID_ZERO)) {
    throw rejectSnapshots(snapDir, skipped, undefined);
  }
  if (logs.some((log) => !follows(ZXID_ZERO, log.zxid))) {
    throw rejectMissingSnapshot(logDir, snapDir, "late", skipped);
  }
  // Log files without records are still validated, because they may be corrupt rather than just new.
  const empty = await recoverFrom(options, search, options.createTarget(), ZXID_ZERO, logs);
  if ((!isDbAutocreated && !hasMarker) || (await isAwaitingLeader(options))) {
    const logTail = { ...empty.logTail, lastZxid: ZXID_NONE };
    return { ...empty, origin: "untrusted-empty", lastZxid: ZXID_NONE, logTail };
  }
  const snapshotZxid = await writeSnapshot(options, empty.target.snapshotSource());
  return { ...empty, origin: "new", snapshotZxid };
}

/**
 * Determines whether the log is sufficient without a snapshot. Returns undefined if it has no txns. A log that starts
 * with the first txn of an epoch may be the whole history or what a purge left. That txn's digest shows whether it was
 * applied to an empty tree.
 */
async function classifyLogStart<T extends Target>(
  options: RecoverOptions<T>,
  logs: readonly LogName[],
): Promise<LogStart | undefined> {
  for (const { name } of logs) {
    const { record } = await findRecord(options, pathIn(options.directory.logDir, name), () => true);
    if (record !== undefined) return classifyFirstRecord(record, options.createTarget());
  }
  return undefined;
}

function classifyFirstRecord({ zxid, bytes }: LogRecord, empty: RecoveryTarget): LogStart {
  if (!follows(ZXID_ZERO, zxid)) return "late";
  if (epochOf(zxid) === 0) return "complete";
  try {
    empty.replay(bytes);
  } catch (error) {
    if (error instanceof JuteError) return "unknown";
    throw error;
  }
  const verdict = empty.validateLastTxn?.() ?? "unknown";
  return verdict === "unknown" ? verdict : verdict === "agrees" ? "complete" : "late";
}

/** Writes a snapshot and returns its zxid. No clients are served yet, so the tree does not change meanwhile. */
async function writeSnapshot<T>(
  { disk, directory, isLastZxidWritten = true }: RecoverOptions<T>,
  source: SnapshotSource,
): Promise<Zxid> {
  const encoder = new SnapshotEncoder(source, { isLastZxidWritten });
  await writeAtomically(disk, directory.snapDir, snapshotName(source.zxid, ""), async (file) => {
    const out = new JuteWriter();
    for (let position = 0, isDone = false; !isDone; position += out.length) {
      out.reset();
      isDone = encoder.step(out, SLICE_BYTES);
      await file.write(out.bytes(), position);
    }
  });
  return source.zxid;
}
