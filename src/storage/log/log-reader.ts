import type { Disk, DiskReader } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type LogName, logNames, pathIn } from "../directory/file-names.ts";
import type { LogEnd, LogRecord } from "./log-format.ts";
import { LogScanner } from "./log-scanner.ts";

/** A file of at most this size does not need the scanner's large buffer. */
const SMALL_FILE_BYTES = 64 * 1024;

/** Reads the records of one log file sequentially, in large chunks. */
export class LogFileReader {
  readonly path: string;
  readonly #reader: DiskReader;
  readonly #scanner: LogScanner;
  #position = 0;

  private constructor(path: string, reader: DiskReader, recordBytesMax: number | undefined) {
    this.path = path;
    this.#reader = reader;
    const buffer = reader.size <= SMALL_FILE_BYTES ? { bufferBytes: SMALL_FILE_BYTES } : {};
    this.#scanner = new LogScanner(recordBytesMax === undefined ? buffer : { ...buffer, recordBytesMax });
  }

  static async open(disk: Disk, path: string, recordBytesMax?: number): Promise<LogFileReader> {
    return new LogFileReader(path, await disk.openRead(path), recordBytesMax);
  }

  /** How the file ends, or undefined while there may be more records. */
  get end(): LogEnd | undefined {
    return this.#scanner.end;
  }

  /** Returns the next buffered record. On undefined, call {@link read} and try again, until that returns false. */
  next(): LogRecord | undefined {
    return this.#scanner.next();
  }

  /** Reads the next chunk, which invalidates earlier records' bytes. Returns false if there is nothing more to read. */
  async read(): Promise<boolean> {
    if (this.#scanner.end !== undefined) return false;
    const space = this.#scanner.space();
    const count = await this.#reader.read(space, this.#position);
    this.#position += count;
    if (count === 0) this.#scanner.finish();
    else this.#scanner.filled(count);
    return true;
  }

  close(): Promise<void> {
    return this.#reader.close();
  }
}

/** Selects the files that may hold zxids >= `from`: the last one that starts at or before it, and all later ones. */
export function filesFrom(files: readonly LogName[], from: Zxid): LogName[] {
  let first = 0;
  while (first + 1 < files.length && files[first + 1]!.zxid <= from) first++;
  return files.slice(first);
}

export interface ReadLogOptions {
  readonly disk: Disk;
  /** The directory of the log files (`DataDirectory.logDir`). */
  readonly directory: string;
  /** The first zxid to read. If it is missing, reading starts at the next higher one, so the caller must check. */
  readonly from: Zxid;
  /** The last zxid to read. While the log is being written, pass the last durable zxid. */
  readonly through: Zxid;
  readonly recordBytesMax?: number | undefined;
}

/**
 * Yields the log's records in file order, one array per chunk read. Their bytes are valid until the next chunk. It is
 * used by tools and to sync followers from disk. Throws a DiskError, or an Error with the file and offset if the log is
 * damaged before `through`.
 */
export async function* readLog(options: ReadLogOptions): AsyncGenerator<readonly LogRecord[], void, void> {
  const { disk, directory, from, through, recordBytesMax } = options;
  const files = filesFrom(logNames(await disk.list(directory)), from);
  for (const { name, zxid } of files) {
    if (zxid > through) return;
    const file = await LogFileReader.open(disk, pathIn(directory, name), recordBytesMax);
    try {
      do {
        const records = take(file, from, through);
        if (records.length > 0) yield records;
        if (records.at(-1)?.zxid === through) return;
      } while (await file.read());
      requireReadable(file);
    } finally {
      await file.close();
    }
  }
}

function take(file: LogFileReader, from: Zxid, through: Zxid): LogRecord[] {
  const records: LogRecord[] = [];
  for (let record = file.next(); record !== undefined; record = file.next()) {
    if (record.zxid > through) break;
    if (record.zxid >= from) records.push(record);
    if (record.zxid === through) break;
  }
  return records;
}

function requireReadable(file: LogFileReader): void {
  const { kind, offset, detail } = file.end!;
  if (kind === "clean" || kind === "torn" || kind === "unterminated") return;
  throw new Error(`${file.path} cannot be read beyond offset ${offset}: ${detail}`);
}
