import { invariant } from "../../base/invariant.ts";
import type { Clock, Disk } from "../../base/ports.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { logName } from "../directory/file-names.ts";
import type { GroupCommit } from "./group-commit.ts";
import { LogBatch } from "./log-batch.ts";
import { LogFile } from "./log-file.ts";
import { clearLogTail, type LogTail } from "./log-tail-repair.ts";

export type { LogTail } from "./log-tail-repair.ts";

const PREALLOC_BYTES = 64 * 1024 * 1024;
const SYNC_WARNING_MS = 1000;
/**
 * The size limit of one write, unless a single record is larger. Recovery relies on this limit to recognize torn writes
 * (TORN_BYTES_MAX in log-damage.ts).
 */
export const BATCH_BYTES_MAX = 2 * 1024 * 1024;
const SPARES_MAX = 2;

export interface TxnLogOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Lets a batch wait for more records. Without it, each batch is written as soon as the disk is free. */
  readonly groupCommit?: GroupCommit | undefined;
  /** The directory of the log files (`DataDirectory.logDir`). */
  readonly directory: string;
  /** The end of the existing log, as found by `recover()`. */
  readonly after: LogTail;
  /** `zookeeper.preAllocSize` in bytes (default 64 MiB); 0 turns preallocation off. */
  readonly preAllocBytes?: number;
  /** `txnLogSizeLimitInKb` in bytes: the file size at which the log is rolled. 0 or less (default) means no limit. */
  readonly fileBytesMax?: number;
  /** `forceSync` (default true). False skips flushing, which trades durability for speed. */
  readonly isSynced?: boolean;
  /** `fsync.warningthresholdms` (default 1000); reported through {@link onSlowSync}. */
  readonly syncWarningMs?: number;
  readonly onSlowSync?: (elapsedMs: number, bytes: number, file: string) => void;
  /** Called after each write reached the disk: for the fsync metric. */
  readonly onSync?: (elapsedMs: number, bytes: number) => void;
  /** Called after the first write to a file, one call at a time. Only `close` waits for it, and it must not reject. */
  readonly onFileStarted?: (first: Zxid) => Promise<void>;
}

interface Waiter {
  readonly zxid: Zxid;
  readonly resolve: (durable: Zxid) => void;
  readonly reject: (error: Error) => void;
}

/**
 * The writer of the transaction log. `append` buffers a record in memory, and `commit` resolves once everything
 * appended before it is durable. Records appended during a write are batched into the next one (group commit), so it is
 * enough to call `commit` once per event-loop turn.
 *
 * Any I/O error is fatal to the log, because the state of the page cache is unknown afterwards. The write is not
 * retried, and no record that was not durable is ever acknowledged (storage-formats 5.3).
 */
export class TxnLog {
  readonly #options: TxnLogOptions;
  readonly #isSynced: boolean;
  readonly #fileBytesMax: number;
  #file: LogFile | undefined;
  /** The batches waiting to be written, one write each. New records are added to the last. */
  #waiting: LogBatch[] = [];
  /** Empty batches kept for reuse, so that one can be filled while another is being written. */
  readonly #spares: LogBatch[] = [];
  #waiters: Waiter[] = [];
  /** The first zxid of the newest file, and the last of the calls of `onFileStarted`. */
  #newestFile: Zxid | undefined;
  #announced: Promise<void> | undefined;
  #isTailCleared = false;
  #isRollDue = true;
  #isWriting = false;
  #isClosed = false;
  #failure: Error | undefined;
  #lastAppended: Zxid;
  #lastDurable: Zxid;

  constructor(options: TxnLogOptions) {
    this.#options = options;
    this.#isSynced = options.isSynced ?? true;
    this.#fileBytesMax = options.fileBytesMax ?? 0;
    this.#lastAppended = options.after.lastZxid;
    this.#lastDurable = options.after.lastZxid;
  }

  /** Zxid of the last record that is durable. */
  get lastDurableZxid(): Zxid {
    return this.#lastDurable;
  }

  /** The open file's size with preallocation, or 0 before the first write. `snapSizeLimitInKb` is compared with it. */
  get fileBytes(): number {
    return this.#file?.size ?? 0;
  }

  /** Set when the log can no longer be written. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /** Buffers a copy of one txn (header, body and digest). Zxids must increase. Throws if the log has failed. */
  append(zxid: Zxid, bytes: Uint8Array): void {
    if (this.#failure !== undefined) throw this.#failure;
    invariant(!this.#isClosed, "append to a closed transaction log");
    invariant(
      zxid > this.#lastAppended,
      () => `txn 0x${zxidToHex(zxid)} appended behind 0x${zxidToHex(this.#lastAppended)}`,
    );
    this.#batchFor(bytes.length).add(zxid, bytes);
    this.#lastAppended = zxid;
    this.#options.groupCommit?.appended();
  }

  /** The batch that the next record goes to. */
  #batchFor(bytes: number): LogBatch {
    const last = this.#waiting.at(-1);
    if (last !== undefined && !this.#isRollDue && last.bytes + bytes <= BATCH_BYTES_MAX) return last;
    const batch = this.#spares.pop() ?? new LogBatch();
    batch.startsFile = this.#isRollDue;
    this.#isRollDue = false;
    this.#waiting.push(batch);
    return batch;
  }

  /** Flushes all appended records and resolves with the last durable zxid. Rejects if the log fails or has failed. */
  commit(): Promise<Zxid> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#lastDurable === this.#lastAppended) return Promise.resolve(this.#lastDurable);
    const zxid = this.#lastAppended;
    const durable = new Promise<Zxid>((resolve, reject) => this.#waiters.push({ zxid, resolve, reject }));
    if (!this.#isWriting) void this.#writeWaiting();
    return durable;
  }

  /** Makes the next append start a new file. Called when a snapshot is triggered. */
  roll(): void {
    this.#isRollDue = true;
  }

  /** Commits what is left and closes the file. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#options.groupCommit?.endWait();
    try {
      await this.commit();
    } finally {
      const file = this.#file;
      this.#file = undefined;
      if (this.#announced !== undefined) await this.#announced;
      await file?.close();
    }
  }

  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    try {
      while (this.#waiting.length > 0) {
        const canGrow = this.#waiting.length === 1 && !this.#isClosed;
        const moreRecords = canGrow ? this.#options.groupCommit?.wait() : undefined;
        if (moreRecords !== undefined) await moreRecords;
        const batch = this.#waiting.shift()!;
        await this.#write(batch);
        this.#lastDurable = batch.lastZxid;
        batch.clear();
        if (this.#spares.length < SPARES_MAX) this.#spares.push(batch);
        this.#resolveWaiters();
      }
    } catch (error) {
      this.#fail(error as Error);
    } finally {
      this.#isWriting = false;
    }
  }

  async #write(batch: LogBatch): Promise<void> {
    const { clock } = this.#options;
    if (batch.startsFile) await this.#startFile(batch.firstZxid);
    const file = this.#file!;
    const started = clock.now().elapsedMs;
    await file.write(batch);
    const ended = clock.now().elapsedMs;
    if (batch.startsFile && this.#options.onFileStarted) this.#announced = this.#announce(batch.firstZxid);
    this.#options.groupCommit?.wrote(batch.records, started, ended);
    this.#report(ended - started, batch.bytes, file.path);
    if (this.#fileBytesMax > 0 && file.size > this.#fileBytesMax) this.#rollAfterLimit();
  }

  /** Files may begin faster than they are announced, so one that is no longer the newest is skipped. */
  async #announce(first: Zxid): Promise<void> {
    this.#newestFile = first;
    await this.#announced;
    if (first === this.#newestFile) await this.#options.onFileStarted?.(first);
  }

  async #startFile(zxid: Zxid): Promise<void> {
    const { disk, directory, after, preAllocBytes = PREALLOC_BYTES } = this.#options;
    if (!this.#isTailCleared) {
      await clearLogTail(disk, directory, after);
      this.#isTailCleared = true;
    }
    const previous = this.#file;
    this.#file = undefined;
    await previous?.close();
    this.#file = await LogFile.create({
      disk,
      directory,
      name: logName(zxid),
      preAllocBytes,
      isSynced: this.#isSynced,
    });
  }

  /** Rolls the log after it exceeds `txnLogSizeLimitInKb`. Batches that are already waiting go to the new file. */
  #rollAfterLimit(): void {
    const next = this.#waiting[0];
    if (next !== undefined) next.startsFile = true;
    else this.#isRollDue = true;
  }

  #report(elapsedMs: number, bytes: number, path: string): void {
    const { onSync, onSlowSync, syncWarningMs = SYNC_WARNING_MS } = this.#options;
    if (!this.#isSynced) return;
    onSync?.(elapsedMs, bytes);
    if (elapsedMs > syncWarningMs) onSlowSync?.(elapsedMs, bytes, path);
  }

  /** Resolves the pending `commit` calls whose records are now durable. The waiters are in zxid order. */
  #resolveWaiters(): void {
    let count = 0;
    while (count < this.#waiters.length && this.#waiters[count]!.zxid <= this.#lastDurable) count++;
    for (const waiter of this.#waiters.splice(0, count)) waiter.resolve(this.#lastDurable);
  }

  #fail(error: Error): void {
    this.#failure = error;
    this.#waiting = [];
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
  }
}
