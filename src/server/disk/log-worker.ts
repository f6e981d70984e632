import { Fifo } from "../../base/fifo.ts";
import type { Clock, Timer } from "../../base/ports.ts";
import type { LogEntry } from "../../core/ready.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** The part of the transaction log (`storage/log/txn-log.ts`) that the worker uses. */
export interface AppendLog {
  readonly fileBytes: number;
  append(zxid: Zxid, bytes: Uint8Array): void;
  commit(): Promise<Zxid>;
  roll(): void;
  close(): Promise<void>;
}

/** Decides after which record a snapshot is due (`storage/snapshot/snapshot-policy.ts`). */
export interface RollPolicy {
  appended(records: number, fileBytes: number): boolean;
}

/** Receives the worker's measurements for the metrics. */
export interface LogObserver {
  /**
   * Records appended in one turn, how many wait for the disk with them, and how long putting them into the log took.
   */
  appended(records: number, waiting: number, elapsedMs: number): void;
  /** Records that became durable together, and how long the first of them waited for that. */
  flushed(records: number, waitedMs: number, flushMs: number): void;
}

export interface LogWorkerOptions {
  readonly log: AppendLog;
  readonly policy: RollPolicy;
  readonly clock: Clock;
  readonly timer: Timer;
  /** `flushDelay`: how long records may be held to form a larger batch. With 0, they are flushed in every turn. */
  readonly flushDelayMs: number;
  /** `maxWriteQueuePollTime`: held records are flushed early when no new one has come for this long. */
  readonly idleFlushMs: number;
  /** `maxBatchSize`: held records are flushed early when there are this many. 0 means no limit. */
  readonly batchRecordsMax: number;
  /** Everything up to this zxid is durable. */
  readonly persisted: (zxid: Zxid) => void;
  /** A snapshot is due. `logBytes` is the size of the txns since the last one was due. */
  readonly snapshotDue: (logBytes: number) => void;
  /** This txn is the first of a file, because the log was opened or {@link LogWorker.roll} was called. */
  readonly fileStarted?: (zxid: Zxid) => void;
  /** Txns of this size are in the log's own buffers, so the memory that they came in will soon be garbage. */
  readonly copied?: (bytes: number) => void;
  /** The log cannot be written any more. Called once. */
  readonly failed: (error: unknown) => void;
  readonly observe: LogObserver;
}

interface Commit {
  readonly lastZxid: Zxid;
  readonly records: number;
  readonly waitedMs: number;
  readonly requestedMs: number;
}

/**
 * Writes the machine's records to the log. Records that arrive during one disk write all go into the next one. So a
 * slow disk leads to larger batches instead of a longer queue (storage-formats 5.1).
 */
export class LogWorker {
  readonly #options: LogWorkerOptions;
  /** The number of appended records whose flush has not been requested yet. */
  #held = 0;
  #heldSinceMs = 0;
  #lastFlushMs: number;
  #cancelDelay: (() => void) | undefined;
  #inFlight = 0;
  /** The commits that were requested from the log and are not durable yet, oldest first. */
  readonly #commits = new Fifo<Commit>();
  #lastAppended = 0 as Zxid;
  #bytesSinceDue = 0;
  #startsFile = true;
  #isFailed = false;

  constructor(options: LogWorkerOptions) {
    this.#options = options;
    this.#lastFlushMs = options.clock.now().elapsedMs;
  }

  /** Records that are not durable yet. */
  get waiting(): number {
    return this.#held + this.#inFlight;
  }

  append(entries: readonly LogEntry[]): void {
    const { log, policy, clock, observe } = this.#options;
    if (this.#isFailed) return;
    const beganMs = clock.now().elapsedMs;
    let bytes = 0;
    try {
      for (const entry of entries) {
        log.append(entry.zxid, entry.bytes);
        this.#lastAppended = entry.zxid;
        bytes += entry.bytes.length;
        this.#bytesSinceDue += entry.bytes.length;
        if (this.#startsFile) {
          this.#startsFile = false;
          this.#options.fileStarted?.(entry.zxid);
        }
        if (!policy.appended(1, log.fileBytes)) continue;
        this.#options.snapshotDue(this.#bytesSinceDue);
        this.#bytesSinceDue = 0;
      }
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (this.#held === 0) this.#heldSinceMs = beganMs;
    this.#held += entries.length;
    observe.appended(entries.length, this.waiting, clock.now().elapsedMs - beganMs);
    this.#schedule();
    this.#options.copied?.(bytes);
  }

  /** Makes the next record start a new file. */
  roll(): void {
    this.#options.log.roll();
    this.#startsFile = true;
  }

  /** Makes everything durable that was appended, then closes the log. */
  async close(): Promise<void> {
    this.#flush();
    await this.#options.log.close();
  }

  #schedule(): void {
    const { flushDelayMs, idleFlushMs, batchRecordsMax, clock, timer } = this.#options;
    if (flushDelayMs <= 0 || (batchRecordsMax > 0 && this.#held >= batchRecordsMax)) {
      this.#flush();
      return;
    }
    const untilFlushMs = this.#lastFlushMs + flushDelayMs - clock.now().elapsedMs;
    this.#cancelDelay?.();
    this.#cancelDelay = timer.after(Math.max(0, Math.min(untilFlushMs, idleFlushMs)), () => this.#flush());
  }

  #flush(): void {
    this.#cancelDelay?.();
    this.#cancelDelay = undefined;
    const records = this.#held;
    if (records === 0 || this.#isFailed) return;
    const requestedMs = this.#options.clock.now().elapsedMs;
    const waitedMs = requestedMs - this.#heldSinceMs;
    this.#held = 0;
    this.#inFlight += records;
    this.#lastFlushMs = requestedMs;
    this.#commits.push({ lastZxid: this.#lastAppended, records, waitedMs, requestedMs });
    this.#options.log.commit().then(
      (zxid) => this.#flushed(zxid),
      (error) => this.#fail(error),
    );
  }

  /** One write to the disk can complete the commits of several turns. They are reported once, as one batch. */
  #flushed(zxid: Zxid): void {
    const first = this.#commits.peek();
    if (first === undefined || first.lastZxid > zxid) return;
    let records = 0;
    while (this.#commits.length > 0 && this.#commits.peek()!.lastZxid <= zxid)
      records += this.#commits.shift()!.records;
    this.#inFlight -= records;
    this.#options.observe.flushed(
      records,
      first.waitedMs,
      this.#options.clock.now().elapsedMs - first.requestedMs,
    );
    this.#options.persisted(zxid);
  }

  #fail(error: unknown): void {
    if (this.#isFailed) return;
    this.#isFailed = true;
    this.#options.failed(error);
  }
}
