import { Buffer } from "node:buffer";
import { ZXID_NONE, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { logName, logNames, pathIn, type SnapshotName, snapshotNames } from "../directory/file-names.ts";
import {
  copyBytes,
  type Drop,
  isDiskFull,
  listSets,
  type ServerFiles,
  SetAside,
  UNKNOWN_DROP,
  unlessMissing,
} from "../set-aside/set-aside.ts";
import { type SetFiles, setName } from "../set-aside/set-names.ts";
import { LOG_HEADER_BYTES, writeLogHeader } from "./log-format.ts";
import { filesFrom, LogFileReader } from "./log-reader.ts";
import { replaceLog } from "./log-replace.ts";
import { clearLogTail, type LogTail } from "./log-tail-repair.ts";

/** How many snapshots at or below the cut a set keeps. The second one is there in case the first is damaged. */
const BASE_SNAPSHOTS = 2;

export interface TruncateOptions extends ServerFiles {
  /** Every record with a higher zxid is removed. */
  readonly zxid: Zxid;
  readonly recordBytesMax?: number;
  /** What is known about the removed txns. */
  readonly drop?: Drop;
  /** The set that keeps them. */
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
  /** An earlier set may have a hard link to this file, and would lose the same records if it were cut in place. */
  readonly isShared: boolean;
}

/** `empty` lists the files to delete, newest first. */
type Plan = LogTail & { readonly cut?: Cut };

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
 * for the next one.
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
  const plan = await planCut(options, sets);
  const { cut } = plan;
  const newer = snapshots.filter((snapshot) => snapshot.zxid > zxid);
  const set = options.set ?? new SetAside(options, setName("dropped", Date.now(), sets));
  const giveUp = (error: unknown): undefined => {
    if (!isDiskFull(error) || drop.state !== "uncommitted") throw error;
    options.onDiskFull?.();
  };
  let rest: Cut | undefined;
  if (cut !== undefined || newer.length + plan.empty.length > 0) {
    rest = await keepHistory(options, set, drop, snapshots, plan).catch(async (error: unknown) => {
      const begun = isDiskFull(error)
        ? (await listSets(options)).find(({ name }) => name === set.name)
        : undefined;
      if (begun !== undefined) await set.remove(begun.files);
      return giveUp(error);
    });
  }
  for (const { name } of newer) await disk.remove(pathIn(snapDir, name));
  if (newer.length > 0) await disk.syncDirectory(snapDir);
  for (const name of plan.empty) {
    await disk.remove(pathIn(logDir, name));
    await disk.syncDirectory(logDir);
  }
  while (rest !== undefined) {
    await clearLogTail(disk, logDir, { ...plan, empty: [], torn: [{ name: rest.name, offset: rest.end! }] });
    rest = await keepRecords(options, set, rest).catch(giveUp);
  }
  if (!cut?.isShared) return await clearLogTail(disk, logDir, { ...plan, empty: [] });
  await replaceLog(options, cut.name, (file) =>
    copyBytes(disk, pathIn(logDir, cut.name), file, { end: cut.records[0]!.offset }),
  );
}

/**
 * Makes `set` a complete copy of the history, which no purge affects. Only the records behind the cut are written. The
 * rest consists of hard links. Without those, the files that the member keeps are copied only for doubtful txns.
 * Returns the records for which there was no room yet.
 */
async function keepHistory(
  options: TruncateOptions,
  set: SetAside,
  drop: Drop,
  snapshots: readonly SnapshotName[],
  { cut, empty }: Plan,
): Promise<Cut | undefined> {
  const { disk, directory, zxid } = options;
  const newer = snapshots.filter((snapshot) => snapshot.zxid > zxid);
  const base = snapshots.slice(newer.length, newer.length + BASE_SNAPSHOTS);
  const logs = filesFrom(logNames(await disk.list(directory.logDir)), base.at(-1)!.zxid);
  for (const name of [...newer.map((snapshot) => snapshot.name), ...empty])
    if (!(await set.link(name))) await set.copy(name);
  const keepBase = async (name: string): Promise<void> => {
    if (await set.link(name)) return;
    if (drop.state === "doubtful")
      await set.copy(name, name === cut?.name ? cut.records[0]!.offset : undefined);
  };
  // A concurrent purge may delete the older ones.
  for (const { name } of [...base, ...logs])
    if (!empty.includes(name)) await keepBase(name).catch(unlessMissing);
  const rest = cut && (await keepRecords(options, set, cut));
  await set.mark(drop);
  return rest;
}

/** Copies as many of the last records as fit into a log of the set, and returns the others. */
async function keepRecords(
  { disk, directory }: ServerFiles,
  set: SetAside,
  cut: Cut,
): Promise<Cut | undefined> {
  const { name, records, end } = cut;
  const header = Buffer.alloc(LOG_HEADER_BYTES);
  writeLogHeader(header, 0);
  for (let count = records.length; ; count >>= 1) {
    const { zxid, offset: start } = records.at(-count)!;
    try {
      await set.write(logName(zxid), async (file) => {
        await file.write(header, 0);
        await copyBytes(disk, pathIn(directory.logDir, name), file, { start, end, at: header.length });
      });
      return count === records.length ? undefined : { ...cut, records: records.slice(0, -count), end: start };
    } catch (error) {
      if (!isDiskFull(error) || cut.isShared || count === 1) throw error;
    }
  }
}

async function planCut(options: TruncateOptions, sets: readonly SetFiles[]): Promise<Plan> {
  const { disk, directory, zxid, recordBytesMax } = options;
  const empty: string[] = [];
  for (const { name } of logNames(await disk.list(directory.logDir)).reverse()) {
    const file = await LogFileReader.open(disk, pathIn(directory.logDir, name), recordBytesMax);
    try {
      const { lastZxid, next } = await findCut(file, zxid);
      if (lastZxid === undefined) {
        empty.push(name);
        continue;
      }
      if (next !== undefined) {
        const isShared = sets.some(({ files }) => files.includes(name));
        const cut = { name, isShared, ...(await restOf(file, next)) };
        return { lastZxid, torn: [{ name, offset: next.offset }], unterminated: [], empty, cut };
      }
      const { kind, offset } = file.end!;
      const at = [{ name, offset }];
      return {
        lastZxid,
        torn: kind === "torn" ? at : [],
        unterminated: kind === "unterminated" ? at : [],
        empty,
      };
    } finally {
      await file.close();
    }
  }
  return { lastZxid: ZXID_NONE, torn: [], unterminated: [], empty };
}

/** The last record at or below `zxid`, and the first one above it, if there is one. */
async function findCut(file: LogFileReader, zxid: Zxid) {
  let lastZxid: Zxid | undefined;
  do {
    for (let record = file.next(); record !== undefined; record = file.next()) {
      if (record.zxid > zxid) return { lastZxid, next: { zxid: record.zxid, offset: record.offset } };
      lastZxid = record.zxid;
    }
  } while (await file.read());
  const { kind, offset, detail } = file.end!;
  if (kind === "clean" || kind === "torn" || kind === "unterminated") return { lastZxid, next: undefined };
  throw new TruncationError(
    `cannot truncate to ${zxidText(zxid)}: ${file.path} is not readable at offset ${offset}: ${detail}`,
  );
}

/** The records from `first` on, and where the preallocated zeros begin if the file ends cleanly. */
async function restOf(
  file: LogFileReader,
  first: Cut["records"][number],
): Promise<Pick<Cut, "records" | "end">> {
  const records = [first];
  do {
    for (let record = file.next(); record !== undefined; record = file.next())
      records.push({ zxid: record.zxid, offset: record.offset });
  } while (await file.read());
  return { records, end: file.end!.kind === "clean" ? file.end!.offset : undefined };
}
