import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { allFinished } from "../directory/atomic-file.ts";
import { settleNames } from "../directory/data-directory.ts";
import {
  logName,
  logNames,
  pathIn,
  type SnapshotName,
  snapshotNames,
  TEMPORARY_SUFFIX,
} from "../directory/file-names.ts";
import { lowerLogMark } from "../directory/log-mark.ts";
import { isOutOfSpace, unlessMissing } from "../disk-errors.ts";
import {
  copyBytes,
  type Drop,
  digestOf,
  listSets,
  type ServerFiles,
  SetAside,
  UNKNOWN_DROP,
} from "../set-aside/set-aside.ts";
import { type SetFiles, setName } from "../set-aside/set-names.ts";
import { isReadableToEnd, LOG_HEADER, LOG_HEADER_BYTES } from "./log-format.ts";
import { filesFrom, findRecord } from "./log-reader.ts";
import { replaceLog } from "./log-replace.ts";
import { clearLogTail, type TailRepairs } from "./log-tail-repair.ts";

/** How many snapshots at or below the cut a set keeps. The second one is there in case the first is damaged. */
const BASE_SNAPSHOTS = 2;

export interface TruncateOptions extends ServerFiles {
  /** Every record with a higher zxid is removed. */
  readonly zxid: Zxid;
  readonly recordBytesMax?: number;
  /** What is known about the removed txns. */
  readonly drop?: Drop;
  /** The set that keeps them, unless that of an interrupted truncation does. */
  readonly set?: SetAside;
  /** Called if the disk has no space to keep txns that no quorum can have had. The truncation continues. */
  readonly onDiskFull?: () => void;
}

/** The log cannot be truncated as the leader requested, so this server needs the leader's entire state instead. */
export class TruncationError extends Error {
  override readonly name = "CannotTruncate";
}

/** The records that a file loses. They end at `end`, or with the file. */
interface Cut {
  readonly name: string;
  readonly records: readonly { readonly zxid: Zxid; readonly offset: number }[];
  readonly end: number | undefined;
  /** Another set may have a hard link to this file, and would lose the same records if it were cut in place. */
  readonly isShared?: boolean;
}

/** `empty` lists the files to delete, newest first. */
type Plan = TailRepairs & { readonly cut?: Cut | undefined };

/**
 * Durably removes every record above `zxid`, for a leader's TRUNC. Snapshots above it are removed too, because they may
 * contain the same txns (ZOOKEEPER-4837). The log is cut before the first record above `zxid`. Apache cuts after the
 * first record at or above it, and so can keep a record that it should drop (storage-formats 2.4).
 *
 * The old history is set aside first. Then snapshots are deleted, then later log files from newest to oldest, and the
 * cut comes last. A crash in between therefore leaves a valid log that is merely too long. The log must be closed, and
 * the database must be recovered again afterwards.
 *
 * If the disk has no room for a copy of all removed records, they move in pieces from the end, each freeing the space
 * for the next one. After a crash, the next truncation continues in the same set, because a second one might not fit.
 *
 * @throws TruncationError if truncation is impossible. Nothing has been changed in that case.
 * @throws DiskError if an operation fails partway
 */
export async function truncateLog(options: TruncateOptions): Promise<void> {
  const { disk, directory, zxid, drop = { ...UNKNOWN_DROP, after: zxid } } = options;
  const { logDir, snapDir } = directory;
  const snapshots = snapshotNames(await disk.list(snapDir));
  if (snapshots.every((snapshot) => snapshot.zxid > zxid)) {
    throw new TruncationError(
      `cannot truncate to ${zxidText(zxid)}: ${snapDir} has no snapshot at or below it to start from`,
    );
  }
  const sets = await listSets(options);
  const plan = await planCut(options);
  const newer = snapshots.filter((snapshot) => snapshot.zxid > zxid);
  const changed = [...newer.map(({ name }) => name), ...plan.empty, ...(plan.cut ? [plan.cut.name] : [])];
  const resumed = changed.length > 0 ? await interruptedSet(options, sets.at(-1), drop, changed) : undefined;
  const isShared = sets.some((each) => each !== resumed && each.files.includes(plan.cut?.name ?? ""));
  const cut = plan.cut && { ...plan.cut, isShared };
  const kept = resumed?.files ?? [];
  const set = resumed
    ? new SetAside(options, resumed.name)
    : (options.set ?? new SetAside(options, setName("dropped", Date.now(), sets)));
  const drafts = kept.filter((name) => name.endsWith(TEMPORARY_SUFFIX));
  if (drafts.length > 0) await set.remove(drafts);
  const giveUp = (error: unknown): undefined => {
    if (!isOutOfSpace(error) || drop.state !== "uncommitted") throw error;
    options.onDiskFull?.();
  };
  let marked: { readonly rest: Cut | undefined } | undefined;
  if (changed.length > 0) {
    marked = await keepHistory(options, set, drop, snapshots, { ...plan, cut }, kept).catch(
      async (error: unknown) => {
        // A marked set may already hold the only copy of some records.
        const begun = isOutOfSpace(error)
          ? (await listSets(options)).find(({ name }) => name === set.name && resumed?.state === undefined)
          : undefined;
        if (begun !== undefined) await set.remove(begun.files);
        return giveUp(error);
      },
    );
  }
  const removeRecords = async (): Promise<void> => {
    for (const { name } of newer) await disk.remove(pathIn(snapDir, name)).catch(unlessMissing);
    if (newer.length > 0) await disk.syncDirectory(snapDir);
    await lowerLogMark(disk, directory, plan.empty);
    for (const name of plan.empty) {
      await disk.remove(pathIn(logDir, name)).catch(unlessMissing);
      await disk.syncDirectory(logDir);
    }
    for (let rest = marked?.rest; rest !== undefined;) {
      await clearLogTail(disk, logDir, {
        ...plan,
        empty: [],
        torn: [{ name: rest.name, offset: rest.end! }],
      });
      rest = await keepRecords(options, set, rest, kept).catch(giveUp);
      await disk.syncDirectory(logDir);
    }
    if (!cut?.isShared) return await clearLogTail(disk, logDir, { ...plan, empty: [] });
    await replaceLog(options, cut.name, (file) =>
      copyBytes(disk, pathIn(logDir, cut.name), file, { end: cut.records[0]!.offset }),
    );
  };
  const flushed = marked && set.flush(drop.state);
  // The records are durable by now. Only those that may have been acknowledged must also wait for their marker.
  if (drop.state !== "uncommitted" || marked?.rest !== undefined) await flushed;
  await allFinished([flushed, removeRecords()]);
}

/**
 * Returns the newest set if a crash has interrupted the same truncation. It then has the exact content of every file
 * that is about to change, and its marker, if it got that far, covers these txns.
 */
async function interruptedSet(
  files: ServerFiles,
  newest: SetFiles | undefined,
  drop: Drop,
  changed: readonly string[],
): Promise<SetFiles | undefined> {
  if (newest?.kind !== "dropped" || !changed.every((name) => newest.files.includes(name))) return undefined;
  const set = new SetAside(files, newest.name);
  if (newest.state !== undefined) {
    const { state, after } = await set.readDrop(newest.state);
    if (state !== drop.state || after > drop.after) return undefined;
  }
  for (const name of changed) {
    const kept = await digestOf(files.disk, set.pathOf(name)).catch(unlessMissing);
    if (kept !== (await digestOf(files.disk, set.originalPathOf(name)).catch(unlessMissing)))
      return undefined;
  }
  return newest;
}

/**
 * Makes `set` a complete copy of the history, which no purge affects. Only the records behind the cut are written. The
 * rest consists of hard links. Without those, the files that the member keeps are copied only for doubtful txns.
 * Returns the records for which there was no room yet.
 *
 * @param kept the files that the set has already
 */
async function keepHistory(
  options: TruncateOptions,
  set: SetAside,
  drop: Drop,
  snapshots: readonly SnapshotName[],
  { cut, empty }: Plan,
  kept: readonly string[],
): Promise<{ readonly rest: Cut | undefined }> {
  const { disk, directory, zxid } = options;
  const newer = snapshots.filter((snapshot) => snapshot.zxid > zxid);
  const base = snapshots.slice(newer.length, newer.length + BASE_SNAPSHOTS);
  const logs = filesFrom(logNames(await disk.list(directory.logDir)), base.at(-1)!.zxid);
  const removed = [...newer.map(({ name }) => name), ...empty];
  const keep = async (name: string): Promise<void> => {
    if (kept.includes(name) || (await set.link(name))) return;
    if (removed.includes(name) || drop.state === "doubtful")
      await set.copy(name, name === cut?.name ? cut.records[0]!.offset : undefined);
  };
  // A cron job may have deleted any of them.
  for (const name of new Set([...removed, ...[...base, ...logs].map(({ name }) => name)]))
    await keep(name).catch(unlessMissing);
  const rest = cut && (await keepRecords(options, set, cut, kept));
  // Otherwise the copy of the records has flushed the links.
  if (cut === undefined || kept.length > 0) await settleNames(disk, directory);
  if (!kept.includes(drop.state)) await set.mark(drop);
  return { rest };
}

/** Copies as many of the last records as fit into a log of the set, and returns the others. */
async function keepRecords(
  { disk }: ServerFiles,
  set: SetAside,
  cut: Cut,
  kept: readonly string[],
): Promise<Cut | undefined> {
  const { name, records, end } = cut;
  const before = (at: number): Cut | undefined =>
    at === 0 ? undefined : { ...cut, records: records.slice(0, at), end: records[at]!.offset };
  // A crash came between the copy of a piece and the cut before it.
  const copiedAt = kept.length > 0 ? records.findIndex(({ zxid }) => kept.includes(logName(zxid))) : -1;
  if (copiedAt >= 0) {
    const { zxid, offset } = records[copiedAt]!;
    const piece = await digestOf(disk, set.pathOf(logName(zxid)), LOG_HEADER_BYTES);
    if (piece === (await digestOf(disk, set.originalPathOf(name), offset, end))) return before(copiedAt);
  }
  for (let count = records.length; ; count >>= 1) {
    const { zxid, offset: start } = records.at(-count)!;
    try {
      await set.write(logName(zxid), async (file) => {
        await file.write(LOG_HEADER, 0);
        await copyBytes(disk, set.originalPathOf(name), file, { start, end, at: LOG_HEADER_BYTES });
      });
      return before(records.length - count);
    } catch (error) {
      if (!isOutOfSpace(error) || cut.isShared || count === 1) throw error;
    }
  }
}

async function planCut(options: TruncateOptions): Promise<Plan> {
  const { disk, directory, zxid } = options;
  const empty: string[] = [];
  for (const { name } of logNames(await disk.list(directory.logDir)).reverse()) {
    const path = pathIn(directory.logDir, name);
    const records: Cut["records"][number][] = [];
    let keepsRecords = false;
    const { end } = await findRecord(options, path, (record) => {
      if (records.length === 0 && record.zxid <= zxid) keepsRecords = true;
      else records.push({ zxid: record.zxid, offset: record.offset });
      // A file that begins above the cut is not read any further.
      return !keepsRecords;
    });
    if (end !== undefined && records.length === 0 && !isReadableToEnd(end)) {
      throw new TruncationError(
        `cannot truncate to ${zxidText(zxid)}: ${path} is not readable at offset ${end.offset}: ${end.detail}`,
      );
    }
    if (end === undefined || !keepsRecords) {
      empty.push(name);
      continue;
    }
    const { kind, offset } = end;
    if (records.length > 0) {
      const cut = { name, records, end: kind === "clean" ? offset : undefined };
      return { torn: [{ name, offset: records[0]!.offset }], unterminated: [], empty, cut };
    }
    const at = [{ name, offset }];
    return { torn: kind === "torn" ? at : [], unterminated: kind === "unterminated" ? at : [], empty };
  }
  return { torn: [], unterminated: [], empty };
}
