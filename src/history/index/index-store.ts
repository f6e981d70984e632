import { Buffer } from "node:buffer";
import { DiskError } from "../../base/ports.ts";
import { readAt } from "../../storage/directory/file-chunks.ts";
import { pathIn } from "../../storage/directory/file-names.ts";
import { type HistoryFiles, historyDirectory, listOrEmpty } from "../history-files.ts";
import { findBlocks, HEAD_BYTES, type ReadIndex } from "./index-format.ts";

/** The most memory for indexes that are not on disk. Beyond it, a segment is scanned again when it is needed. */
const UNSAVED_BYTES_MAX = 128 * 1024 * 1024;

/** The name of the index of the segment that begins at offset `start` of a log file. */
export function indexName(logName: string, start: number): string {
  return `index.${logName}.${start}`;
}

/** Keeps indexes in files or in memory. An index that cannot be read counts as missing. */
export class IndexStore {
  readonly #files: HistoryFiles;
  readonly #directory: string;
  readonly #heads = new Map<string, Buffer>();
  readonly #unsaved = new Map<string, Buffer>();
  #unsavedBytes = 0;

  constructor(files: HistoryFiles) {
    this.#files = files;
    this.#directory = files.indexDir ?? historyDirectory(files.directory.logDir);
  }

  /** The unverified head of an index. */
  async head(name: string): Promise<Buffer | undefined> {
    const known = this.#heads.get(name);
    if (known !== undefined) return known;
    const head = await this.#reading(name, (read) => read(0, HEAD_BYTES));
    return head && this.#keepHead(name, head);
  }

  /** Looks keys up. Returns undefined if the index is missing, damaged, or no longer the one with this head. */
  blocks(name: string, head: Buffer, keys: readonly number[]): Promise<number[] | undefined> {
    return this.#reading(name, (read) => findBlocks(head, read, keys));
  }

  /** Keeps a new index in memory, and returns its head. */
  put(name: string, index: Buffer): Buffer {
    const head = this.#keepHead(name, index.subarray(0, HEAD_BYTES));
    this.#release(name);
    if (this.#unsavedBytes < UNSAVED_BYTES_MAX) {
      this.#unsaved.set(name, index);
      this.#unsavedBytes += index.length;
    }
    return head;
  }

  /** Moves an index from memory to disk, if that is allowed. It needs no fsync, because readers verify it. */
  async save(name: string): Promise<void> {
    const { disk, savesIndex, onSaveFailed } = this.#files;
    const index = this.#unsaved.get(name);
    if (!savesIndex || index === undefined) return;
    try {
      await disk.makeDirectory(this.#directory);
      const file = await disk.create(pathIn(this.#directory, name));
      await file.write(index, 0).finally(() => file.close());
      this.#release(name);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      onSaveFailed?.(error);
    }
  }

  /** Drops the indexes of log files that no longer exist, and forgets indexes whose files were deleted. */
  async prune(logs: ReadonlySet<string>): Promise<void> {
    const { disk, savesIndex } = this.#files;
    const saved = new Set(await listOrEmpty(disk, this.#directory));
    for (const name of new Set([...saved, ...this.#heads.keys()])) {
      const log = /^index\.(log\.\w+)\.\d+$/.exec(name)?.[1];
      if (log === undefined || (logs.has(log) && (saved.has(name) || this.#unsaved.has(name)))) continue;
      this.#heads.delete(name);
      this.#release(name);
      if (savesIndex && saved.has(name)) await disk.remove(pathIn(this.#directory, name));
    }
  }

  /** Whether this index has been read or built. */
  has(name: string): boolean {
    return this.#heads.has(name);
  }

  /** A head lives as long as its log. In Node's buffer pool, each would keep a whole slab alive. */
  #keepHead(name: string, bytes: Buffer): Buffer {
    const head = Buffer.alloc(bytes.length);
    head.set(bytes);
    this.#heads.set(name, head);
    return head;
  }

  #release(name: string): void {
    this.#unsavedBytes -= this.#unsaved.get(name)?.length ?? 0;
    this.#unsaved.delete(name);
  }

  async #reading<T>(name: string, use: (read: ReadIndex) => Promise<T>): Promise<T | undefined> {
    const index = this.#unsaved.get(name);
    if (index !== undefined) return use(async (at, length) => index.subarray(at, at + length));
    try {
      const file = await this.#files.disk.openRead(pathIn(this.#directory, name));
      return await use((at, length) => readAt(file, at, length)).finally(() => file.close());
    } catch (error) {
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }
}
