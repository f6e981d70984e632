import type { Disk } from "../base/ports.ts";
import { Database } from "../core/tree/database.ts";
import { JuteError } from "../protocol/jute-reader.ts";
import { decodeTxn } from "../protocol/txn.ts";
import { follows, nextZxid, type Zxid, zxidText } from "../protocol/zxid.ts";
import type { VersionDirectories } from "../storage/directory/data-directory.ts";
import { EpochFiles } from "../storage/directory/epoch-files.ts";
import {
  installNames,
  type LogName,
  logNames,
  pathIn,
  snapshotNames,
} from "../storage/directory/file-names.ts";
import { findLostLog } from "../storage/directory/log-mark.ts";
import { COMMITTED, recordedCommit } from "../storage/directory/safety-record.ts";
import { filesFrom, findRecord } from "../storage/log/log-reader.ts";
import { type ReplayOptions, replayLog } from "../storage/recovery/log-replay.ts";
import { loadNewestSnapshot, type SkippedSnapshot } from "../storage/recovery/snapshot-load.ts";
import { StartRejectedError } from "../storage/start-rejected-error.ts";
import { BackupRejectedError, damaged } from "./backup-rejected-error.ts";
import { databaseOptions, FIELD_BYTES_MAX } from "./snapshot-stream.ts";

const LOG_DAMAGE = ["log-corrupt", "log-gap", "log-order"];
const ATTEMPTS_MAX = 3;

/** What could be read from a data directory. */
export interface LoadedDirectory {
  readonly database: Database;
  /** Why the database may lack acknowledged writes, in whole sentences. Undefined if nothing suggests that. */
  readonly damage: string | undefined;
}

/**
 * Loads the newest readable snapshot and as much of the log as is readable. A server may be writing meanwhile.
 * If a sync or a purge removes the newest files during the load, the result proves nothing, and the load is repeated.
 *
 * @param warn called for defects that lose nothing
 * @throws BackupRejectedError if no snapshot is readable, StartRejectedError for a newer format, DiskError
 */
export async function loadDirectory(
  disk: Disk,
  directories: VersionDirectories,
  warn: (text: string) => void,
): Promise<LoadedDirectory> {
  const { snapDir, logDir } = directories;
  const list = async (): Promise<string[]> => {
    const names = await disk.list(snapDir);
    rejectPendingInstall(snapDir, names);
    return logDir === snapDir ? names : [...names, ...(await disk.list(logDir))];
  };
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const before = await list();
    const loading = loadOnce(disk, directories, warn);
    await Promise.allSettled([loading]);
    const after = await list();
    const newest = [snapshotNames(before)[0], logNames(before).at(-1)];
    if (newest.every((file) => file === undefined || after.includes(file.name))) return await loading;
  }
  throw new BackupRejectedError(
    "usage",
    `${snapDir} changes too quickly to be read: back its server up with --admin`,
  );
}

/** During a snapshot install, the remaining files could pass for an older state. */
export function rejectPendingInstall(snapDir: string, names: readonly string[]): void {
  if (installNames(names).length > 0)
    throw new BackupRejectedError(
      "usage",
      `${snapDir} is being replaced by a snapshot: let its server finish that`,
    );
}

async function loadOnce(
  disk: Disk,
  { snapDir, logDir }: VersionDirectories,
  warn: (text: string) => void,
): Promise<LoadedDirectory> {
  // These are read first, so that the files of a running server reach at least as far.
  const committed = await recordedCommit(disk, snapDir);
  const lostLog = await findLostLog(disk, { snapDir, logDir });
  const { loaded, skipped } = await loadNewestSnapshot({
    disk,
    directory: snapDir,
    fieldBytesMax: FIELD_BYTES_MAX,
    createTarget: () => new CheckedDatabase(databaseOptions()),
  });
  if (loaded === undefined)
    throw damaged("broken", skipped[0]?.file ?? snapDir, skipped[0]?.reason ?? "it is empty");
  const { target, zxid, file } = loaded;
  const files = filesFrom(logNames(await disk.list(logDir)), nextZxid(zxid));
  const context = { snapshot: file, skipped };
  const replay = { disk, directory: logDir, files, target, base: zxid, context };
  const damage =
    (await replayDamage({ ...replay, recordBytesMax: FIELD_BYTES_MAX }, warn)) ??
    missingEnd(target, logDir, files.at(-1), skipped[0]) ??
    missingCommits(target, logDir, committed) ??
    lostLog ??
    digestDamage(target, logDir) ??
    (await markedDamage(disk, snapDir));
  if (damage !== undefined) return { database: target, damage };
  for (const { file, reason } of skipped)
    warn(`${file} cannot be read (${reason}), so an older snapshot and the log were used`);
  if (target.tree.digests.mismatches > 0)
    warn(`The tree differs from some digests in ${logDir}, but matches the last one. Run "menagerie doctor"`);
  return { database: target, damage };
}

/** Remembers whether the tree has the last digest that the files contain. Some txns have none. */
class CheckedDatabase extends Database {
  #explainedMismatches = 0;

  get differsFromDigest(): boolean {
    return this.tree.digests.mismatches > this.#explainedMismatches;
  }

  override replay(bytes: Uint8Array): void {
    const hasDiffered = this.differsFromDigest;
    super.replay(bytes);
    // A standalone server deletes the ephemerals of unknown sessions at its start, without a txn.
    if (!hasDiffered && this.differsFromDigest) this.removeDeadEphemerals();
    if (this.differsFromDigest && this.validateLastTxn() === "agrees")
      this.#explainedMismatches = this.tree.digests.mismatches;
  }
}

/** Replays the log, and describes the damage that this reveals. */
async function replayDamage(
  options: ReplayOptions,
  warn: (text: string) => void,
): Promise<string | undefined> {
  try {
    const { zeroed, epochGap, notices, tail } = await replayLog(options);
    if (zeroed !== undefined && !(await wasBeingWritten(options, zeroed.path, zeroed.offset))) {
      const place = `the txn log ${zeroed.path} has zeroed sectors at offset ${zeroed.offset}`;
      return `${place}, and intact records follow. Txns up to ${zxidText(zeroed.after)} are readable.`;
    }
    if (epochGap !== undefined) {
      const gap = `txns are missing between ${zxidText(epochGap.after)} and ${epochGap.path}`;
      return `${gap}: the tree does not have the logged digest from there on.`;
    }
    if (zeroed !== undefined) return undefined;
    for (const notice of notices) warn(notice);
    if (tail.torn.length > 0)
      warn(
        "That is normal after a crash or beside a running server. Otherwise the end of the log is missing",
      );
    return undefined;
  } catch (error) {
    if (!(error instanceof StartRejectedError && LOG_DAMAGE.includes(error.reason))) throw error;
    const isLive =
      error.reason === "log-corrupt" && (await wasBeingWritten(options, error.file, error.offset));
    return isLive ? undefined : error.finding;
  }
}

/**
 * A running server can overtake the reader, which then sees zeros and later records in the newest file. Unlike damage,
 * such a hole is filled on a second read. The txns before it include all that were logged when the backup began.
 */
async function wasBeingWritten(
  options: ReplayOptions,
  path: string | undefined,
  offset = 0,
): Promise<boolean> {
  if (path !== pathIn(options.directory, options.files.at(-1)!.name)) return false;
  const { record } = await findRecord(options, path, (each) => each.offset >= offset);
  if (record === undefined) return false;
  try {
    decodeTxn(record.bytes, FIELD_BYTES_MAX);
    return true;
  } catch (error) {
    if (error instanceof JuteError) return false;
    throw error;
  }
}

/** Finds files that prove that the log once went further than it does. */
function missingEnd(
  { tree, lastProcessedZxid: last }: Database,
  logDir: string,
  newestLog: LogName | undefined,
  skipped: SkippedSnapshot | undefined,
): string | undefined {
  const isLater = (zxid: Zxid | undefined): zxid is Zxid => zxid !== undefined && zxid > last;
  const end = `the log in ${logDir} ends at ${zxidText(last)}`;
  if (skipped !== undefined && isLater(skipped.zxid))
    return `${end}, and the later ${skipped.file} cannot be read (${skipped.reason}).`;
  // A snapshot can hold parts of later txns. Only the log makes it consistent at one point in time.
  const { fuzzyUntil } = tree.digests;
  if (isLater(fuzzyUntil)) return `${end}, but a snapshot has reached ${zxidText(fuzzyUntil)}.`;
  if (newestLog !== undefined && isLater(newestLog.zxid) && !follows(last, newestLog.zxid))
    return `${end}, and the txns from there to ${newestLog.name} are missing.`;
  return undefined;
}

function missingCommits(
  { lastProcessedZxid: last }: Database,
  logDir: string,
  committed: Zxid | undefined,
): string | undefined {
  if (committed === undefined || committed <= last) return undefined;
  return `the log in ${logDir} ends at ${zxidText(last)}, but ${COMMITTED} records that ${zxidText(committed)} was committed.`;
}

function digestDamage(database: CheckedDatabase, logDir: string): string | undefined {
  if (!database.differsFromDigest) return undefined;
  const tree = `the tree at ${zxidText(database.lastProcessedZxid)} does not have the digest that its server recorded`;
  return `${tree}, so txns in ${logDir} or znodes in the snapshot are missing or changed.`;
}

/** Describes the mark that a server leaves while it has not repaired its data, if there is one. */
export async function markedDamage(disk: Disk, snapDir: string): Promise<string | undefined> {
  if (!(await new EpochFiles(disk, snapDir).isFenced())) return undefined;
  return `${pathIn(snapDir, "currentEpoch")} records that its server has found damage and not repaired it yet.`;
}
