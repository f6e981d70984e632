import type { Disk } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { ADLER_START, adlerOf } from "../checksum.ts";
import { checksumOfRange, readAhead } from "../directory/file-chunks.ts";
import { type LogName, logNames, pathIn } from "../directory/file-names.ts";
import { isReadableToEnd, type LogEnd, type LogRecord } from "./log-format.ts";
import { LogScanner, type OversizedPayload } from "./log-scanner.ts";

/** The scanner's buffer for a small file. */
const BUFFER_BYTES_MIN = 64 * 1024;

/** Where log files are read. */
export interface LogSource {
  readonly disk: Disk;
  /** A longer record is buffered only after its checksum has been verified, and never passes for a torn write. */
  readonly recordBytesMax?: number | undefined;
  /** Ends the reading before the next chunk. */
  readonly signal?: AbortSignal | undefined;
}

/** Feeds a file to a scanner in large chunks. After each one it yields the scanner, whose records the caller takes. */
async function* scanChunks(
  { disk, recordBytesMax, signal }: LogSource,
  path: string,
): AsyncGenerator<LogScanner> {
  signal?.throwIfAborted();
  let scanner: LogScanner | undefined;
  for await (const chunk of readAhead(disk, path)) {
    scanner ??= new LogScanner({ recordBytesMax, bufferBytes: Math.max(chunk.length, BUFFER_BYTES_MIN) });
    for (let at = 0; at < chunk.length;) {
      signal?.throwIfAborted();
      const count = chunk.copy(scanner.space(), 0, at);
      at += count;
      scanner.filled(count);
      yield scanner;
      while (scanner.oversized !== undefined) {
        scanner.verified(await hasChecksum(disk, path, scanner.oversized));
        yield scanner;
      }
      if (scanner.end !== undefined) return;
    }
  }
  signal?.throwIfAborted();
  scanner ??= new LogScanner({ recordBytesMax, bufferBytes: BUFFER_BYTES_MIN });
  scanner.finish();
  yield scanner;
}

async function hasChecksum(
  disk: Disk,
  path: string,
  { start, end, checksum }: OversizedPayload,
): Promise<boolean> {
  const reader = await disk.openRead(path);
  try {
    return (
      end <= reader.size && (await checksumOfRange(reader, start, end, adlerOf, ADLER_START)) === checksum
    );
  } finally {
    await reader.close();
  }
}

/**
 * Calls `visit` with each record of a log file, and resolves with how the file ends. A record's bytes are valid until
 * the call returns, or until its promise resolves.
 */
export async function visitRecords(
  source: LogSource,
  path: string,
  visit: (record: LogRecord) => Promise<void> | void,
): Promise<LogEnd> {
  let end: LogEnd | undefined;
  for await (const scanner of scanChunks(source, path)) {
    for (let record = scanner.next(); record !== undefined; record = scanner.next()) {
      const visited = visit(record);
      if (visited instanceof Promise) await visited;
    }
    end = scanner.end;
  }
  return end!;
}

/** The record that a search has found, or else how the file ends. */
type Search =
  | { readonly record: LogRecord; readonly end?: undefined }
  | { readonly record?: undefined; readonly end: LogEnd };

/** Reads a log file only as far as the first record that `isWanted` accepts. */
export async function findRecord(
  source: LogSource,
  path: string,
  isWanted: (record: LogRecord) => boolean,
): Promise<Search> {
  let end: LogEnd | undefined;
  for await (const scanner of scanChunks(source, path)) {
    for (let record = scanner.next(); record !== undefined; record = scanner.next())
      if (isWanted(record)) return { record };
    end = scanner.end;
  }
  return { end: end! };
}

/** Selects the files that may hold zxids >= `from`: the last one that starts at or before it, and all later ones. */
export function filesFrom(files: readonly LogName[], from: Zxid): LogName[] {
  let first = 0;
  while (first + 1 < files.length && files[first + 1]!.zxid <= from) first++;
  return files.slice(first);
}

export interface ReadLogOptions extends LogSource {
  /** The directory of the log files (`DataDirectory.logDir`). */
  readonly directory: string;
  /** The first zxid to read. If it is missing, reading starts at the next higher one, so the caller must check. */
  readonly from: Zxid;
  /** The last zxid to read. While the log is being written, pass the last durable zxid. */
  readonly through: Zxid;
}

/**
 * Yields the log's records in file order, one array per chunk read. Their bytes are valid until the next chunk. It is
 * used by tools and to sync followers from disk. Throws a DiskError, or an Error with the file and offset if the log is
 * damaged before `through`.
 */
export async function* readLog(options: ReadLogOptions): AsyncGenerator<readonly LogRecord[], void, void> {
  const { disk, directory, from, through } = options;
  const files = filesFrom(logNames(await disk.list(directory)), from);
  for (const { name, zxid } of files) {
    if (zxid > through) return;
    const path = pathIn(directory, name);
    for await (const scanner of scanChunks(options, path)) {
      const records: LogRecord[] = [];
      let record = scanner.next();
      for (; record !== undefined; record = scanner.next()) {
        if (record.zxid >= from && record.zxid <= through) records.push(record);
        if (record.zxid >= through) break;
      }
      if (records.length > 0) yield records;
      if (record !== undefined) return;
      const { end } = scanner;
      if (end !== undefined && !isReadableToEnd(end))
        throw new Error(`${path} cannot be read beyond offset ${end.offset}: ${end.detail}`);
    }
  }
}
