import type { Disk, DiskFile } from "../../base/ports.ts";
import { allFinished } from "../directory/atomic-file.ts";
import { pathIn } from "../directory/file-names.ts";
import type { LogBatch } from "./log-batch.ts";
import { LOG_HEADER_BYTES } from "./log-format.ts";

/** A file grows when an append starts within this distance of its preallocated end (storage-formats 2.3). */
const GROW_MARGIN_BYTES = 4096;
/**
 * How many zeros are physically written ahead of the records. Overwriting allocated blocks needs no update of the
 * file's block list, which makes a durable write about a third faster (decision 10).
 */
const ZERO_AHEAD_BYTES = 256 * 1024;
/** Batches of this size use up the zeros so fast that writing everything twice costs more than it saves. */
const LARGE_BATCH_BYTES = 48 * 1024;

export interface LogFileOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly name: string;
  /** The step by which the file is preallocated. With 0, it grows only as records are written. */
  readonly preAllocBytes: number;
  /** Whether writes are flushed to disk. False for `forceSync=no`. */
  readonly isSynced: boolean;
}

/** Returns the size to preallocate for an append at `position` in a file of `size` bytes, using Apache's formula. */
export function preallocatedSize(position: number, size: number, stepBytes: number): number {
  if (stepBytes <= 0 || position + GROW_MARGIN_BYTES < size) return size;
  if (position <= size) return size + stepBytes;
  const beyond = position + stepBytes;
  return beyond - (beyond % stepBytes);
}

/** A log file open for appending. When a write resolves, both its data and the file's directory entry are durable. */
export class LogFile {
  readonly path: string;
  readonly #options: LogFileOptions;
  readonly #file: DiskFile;
  /** Where the next record goes. */
  #position = 0;
  /** The file's size, including preallocated space. */
  #size = LOG_HEADER_BYTES;
  /** The offset up to which zeros have been physically written. Beyond it the file is sparse. */
  #zeroedTo = 0;
  #isNameDurable = false;

  private constructor(options: LogFileOptions, path: string, file: DiskFile) {
    this.#options = options;
    this.path = path;
    this.#file = file;
  }

  /** Creates or truncates the file. Its header is written with the first batch. */
  static async create(options: LogFileOptions): Promise<LogFile> {
    const path = pathIn(options.directory, options.name);
    const { disk } = options;
    return new LogFile(
      options,
      path,
      await (options.isSynced ? disk.createDurable(path) : disk.create(path)),
    );
  }

  /** The file's size in bytes, including preallocated space. */
  get size(): number {
    return Math.max(this.#size, this.#position);
  }

  /** Appends a batch. After a failure the state of the file is unknown: it must not be written again. */
  async write(batch: LogBatch): Promise<void> {
    const start = this.#position;
    const headerBytes = batch.startsFile ? LOG_HEADER_BYTES : 0;
    const end = start + headerBytes + batch.bytes;
    const size = preallocatedSize(start + headerBytes, this.#size, this.#options.preAllocBytes);
    if (size > this.#size) {
      await this.#file.truncate(Math.max(size, start));
      this.#size = size;
    }
    const zeros = batch.bytes < LARGE_BATCH_BYTES ? this.#zerosAfter(end) : 0;
    const written = this.#file.write(batch.encode(zeros), start);
    if (this.#options.isSynced && !this.#isNameDurable) {
      // The order is irrelevant: a file system may store the name before the content in any case.
      await allFinished([written, this.#options.disk.syncDirectory(this.#options.directory)]);
      this.#isNameDurable = true;
    } else await written;
    this.#position = end;
  }

  /** Returns how many zeros to write after records that end at offset `end`. */
  #zerosAfter(end: number): number {
    if (end <= this.#zeroedTo || end >= this.#size) return 0;
    this.#zeroedTo = Math.min(this.#size, end + ZERO_AHEAD_BYTES);
    return this.#zeroedTo - end;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
