import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";
import { epochOf, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { EpochFiles } from "../directory/epoch-files.ts";
import { fileChunks } from "../directory/file-chunks.ts";
import { type LogName, logNames, pathIn, snapshotNames } from "../directory/file-names.ts";
import { countRecords } from "../log/log-damage.ts";
import type { LogEnd } from "../log/log-format.ts";
import { visitRecords } from "../log/log-reader.ts";
import type { ServerFiles } from "../set-aside/set-aside.ts";
import type { Damage } from "./diagnosis.ts";

/**
 * How much of the file is held in memory, unless large records need more. A hole beyond that is not filled; the
 * server gets a snapshot instead.
 */
const HOLE_BYTES_MAX = 16 * 1024 * 1024;
/** The largest records that this allows for. Operators set `jute.maxbuffer` far above their values. */
const RECORD_BYTES_MAX = 64 * 1024 * 1024;
/** Garbage can end in zeros by chance, which makes a hole at the end of a file look up to this many bytes shorter. */
export const ZEROS_AT_END_MAX = 4;

/** Txns that are missing between two log files, because a file was deleted or shortened. */
export interface LogGap {
  /** The last txn before the gap. */
  readonly after: Zxid;
  /** The first txn after the gap, with which the next file starts. */
  readonly before: Zxid;
}

/** The first unreadable place in a log file. Where it ends is known only once it has been filled. */
export interface LogHole {
  readonly file: LogName;
  /** Where the first unreadable record starts, or 0 if the header of the file is damaged. */
  readonly offset: number;
  /** The last readable record of the file, if it has one. */
  readonly previous: Zxid | undefined;
  /** The file's bytes from {@link offset} on, as far as they are held in memory. */
  readonly remains: Buffer;
  /** The distance from {@link offset} to the end of the file's last byte that is not zero. */
  readonly usedBytes: number;
  /** Whether this server can have logged nothing but consecutive zxids from here on. */
  readonly isInLastEpoch: boolean;
}

type Remains = Pick<LogHole, "remains" | "usedBytes">;

/** The files of one server. */
export interface DataFiles extends ServerFiles {
  readonly recordBytesMax: number;
}

/**
 * Finds the hole that a damage report refers to. There is none if a snapshot is damaged or a whole log file is missing.
 */
export async function findHole(files: DataFiles, { log }: Damage): Promise<LogHole | undefined> {
  if (log === undefined) return undefined;
  const { disk, directory } = files;
  const logs = logNames(await disk.list(directory.logDir));
  const named = logs.findIndex(({ name }) => pathIn(directory.logDir, name) === log.path);
  const file = logs[log.isGapBefore ? named - 1 : named];
  if (file === undefined) return undefined;
  const path = pathIn(directory.logDir, file.name);
  const { previous, end } = await readToEnd(files, path);
  if (end.kind !== "corrupt" && end.kind !== "foreign" && end.kind !== "torn") return undefined;
  return {
    file,
    offset: end.offset,
    previous,
    ...(await readHole(files, path, end.offset)),
    isInLastEpoch: await isInLastEpoch(files, previous ?? file.zxid),
  };
}

/**
 * Reads more of the file until it has the intact record that ends the hole, or the room for two of the largest records.
 * The length in the damaged record is no guide, because it may be the damaged part.
 */
async function readHole({ disk, recordBytesMax }: DataFiles, path: string, offset: number): Promise<Remains> {
  const bytesMax = 2 * Math.min(recordBytesMax, RECORD_BYTES_MAX);
  for (let bytes = HOLE_BYTES_MAX; ; bytes = Math.min(2 * bytes, bytesMax)) {
    const read = await readRemains(disk, path, offset, bytes);
    const hasEnd = read.usedBytes + ZEROS_AT_END_MAX <= bytes;
    if (bytes >= bytesMax || hasEnd || countRecords(read.remains) > 0) return read;
  }
}

/**
 * Finds the txns that are missing before a log file, if nothing of them is left in the file before it. `hole` is the
 * result of {@link findHole}.
 */
export async function findGap(
  files: DataFiles,
  { log }: Damage,
  hole: LogHole | undefined,
): Promise<LogGap | undefined> {
  if (log === undefined) return undefined;
  const { disk, directory } = files;
  const logs = logNames(await disk.list(directory.logDir));
  const named = logs.findIndex(({ name }) => pathIn(directory.logDir, name) === log.path);
  if (!log.isGapBefore) {
    const next = logs[named + 1];
    const isBlank = hole?.offset === 0 && hole.usedBytes === 0 && next !== undefined;
    return isBlank ? { after: (hole.file.zxid - 1) as Zxid, before: next.zxid } : undefined;
  }
  if (named < 0 || (hole !== undefined && countRecords(hole.remains.subarray(0, hole.usedBytes)) > 0))
    return undefined;
  const { after } = log;
  const before = logs[named]!.zxid;
  return after !== undefined && after < before ? { after, before } : undefined;
}

/** Reads a log file as far as it is intact. `previous` is its last readable txn. */
export async function readToEnd(
  files: DataFiles,
  path: string,
): Promise<{ readonly previous: Zxid | undefined; readonly end: LogEnd }> {
  let previous: Zxid | undefined;
  const end = await visitRecords(files, path, ({ zxid }) => {
    previous = zxid;
  });
  return { previous, end };
}

/** Reads the part of a log file that follows its last readable record. */
export async function readRemains(
  disk: Disk,
  path: string,
  offset: number,
  bytesMax: number = HOLE_BYTES_MAX,
): Promise<Remains> {
  const fileBytes = (await disk.size(path)) ?? 0;
  const remains = Buffer.alloc(Math.max(0, Math.min(fileBytes - offset, bytesMax)));
  let usedBytes = 0;
  for await (const { bytes, position } of fileChunks(disk, path, offset)) {
    const room = remains.subarray(position - offset);
    room.set(bytes.subarray(0, room.length));
    let used = bytes.length;
    while (used > 0 && bytes[used - 1] === 0) used--;
    if (used > 0) usedBytes = position - offset + used;
  }
  return { remains, usedBytes };
}

/** A later snapshot rules it out, because Apache continues its old log file after a snapshot from its leader. */
async function isInLastEpoch({ disk, directory }: DataFiles, zxid: Zxid): Promise<boolean> {
  const accepted = await new EpochFiles(disk, directory.snapDir).readAccepted();
  const [newest] = snapshotNames(await disk.list(directory.snapDir));
  return epochOf(zxid) === accepted && zxid >= (newest?.zxid ?? ZXID_ZERO);
}
