import type { Clock, Log, Timer } from "../../base/ports.ts";
import { ZXID_ZERO, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { isOutOfSpace } from "../../storage/disk-errors.ts";
import type { SnapshotSource } from "../../storage/snapshot/snapshot-port.ts";
import type { SnapshotFile } from "../../storage/snapshot/snapshot-store.ts";
import { NeededLogs } from "./needed-logs.ts";
import { SnapshotAbandonedError } from "./served-snapshot.ts";
import { SnapshotInterval } from "./snapshot-interval.ts";

const NO_ROOM_WARNING =
  "the disk has no room for a snapshot: make room before the next one is due. " +
  "Until then, a restart may need more than the newest three logs, so delete old files only with menagerie purge";

/** Where snapshots go (`storage/snapshot/snapshot-store.ts`). */
export interface SnapshotTarget {
  write(source: SnapshotSource): Promise<SnapshotFile>;
}

export interface SnapshotWorkerOptions {
  readonly store: SnapshotTarget;
  /** Returns a source that starts at the tree's current state, or undefined while no tree is served. */
  readonly source: () => SnapshotSource | undefined;
  readonly clock: Clock;
  readonly timer: Timer;
  readonly log: Log;
  /** `snapshot.minInterval`. */
  readonly minIntervalMs: number;
  /** The newest snapshot on disk when the server starts; undefined if there is none. */
  readonly newest: NewestSnapshot | undefined;
  /** The logs on disk when the server starts. By default there are none. */
  readonly neededLogs?: NeededLogs;
  /** A snapshot could not be written. */
  readonly failed: (error: unknown) => void;
  /** Called after each snapshot with its duration in ms. */
  readonly observe: (elapsedMs: number, file: SnapshotFile) => void;
}

export interface NewestSnapshot {
  readonly zxid: Zxid;
  readonly timestampS: number;
}

/**
 * Writes snapshots, one at a time. The store writes in slices while the tree keeps changing. Replaying the log makes
 * such a snapshot consistent (storage-formats 3.4).
 *
 * It also decides when the log rolls, so that a restart needs only the newest three logs. The log rolls only when a
 * snapshot begins. If restarts or abandoned snapshots have added files, a snapshot is written without a roll. The
 * data is complete without that extra snapshot, so a lack of space for it is only a warning.
 */
export class SnapshotWorker {
  readonly #options: SnapshotWorkerOptions;
  readonly #interval: SnapshotInterval;
  readonly #neededLogs: NeededLogs;
  #log: { roll(): void } | undefined;
  #running: Promise<void> | undefined;
  #hasReportedSkip = false;
  /** Whether the next snapshot was asked for, and is not just an extra one. */
  #isRequired = false;
  /** Set when an extra snapshot did not fit. Each further attempt would fill the disk while the log needs it. */
  #lacksRoom = false;
  #last: NewestSnapshot | undefined;

  constructor(options: SnapshotWorkerOptions) {
    this.#options = options;
    this.#last = options.newest;
    this.#neededLogs = options.neededLogs ?? new NeededLogs([], ZXID_ZERO);
    const { minIntervalMs, clock, timer } = options;
    this.#interval = new SnapshotInterval({ minIntervalMs, clock, timer, tryStart: () => this.#tryStart() });
  }

  /** The newest snapshot that is known to be good. */
  get last(): NewestSnapshot | undefined {
    return this.#last;
  }

  /** Whether a snapshot must be written before another log file is started. */
  get isOverdue(): boolean {
    return this.#neededLogs.isAtLimit;
  }

  get #wantsExtra(): boolean {
    return this.isOverdue && !this.#lacksRoom;
  }

  /** Sets the log that rolls when a snapshot begins. */
  useLog(log: { roll(): void }): void {
    this.#log = log;
  }

  /** The txn with this zxid is the first of a log file. */
  logStarted(zxid: Zxid): void {
    this.#neededLogs.fileStarted(zxid);
    this.startIfOverdue();
  }

  /** Starts an extra snapshot if a restart would need too many logs. */
  startIfOverdue(): void {
    if (this.#wantsExtra && this.#running === undefined && !this.#tryStart()) this.#interval.retry();
  }

  /** Starts an extra snapshot, if that is possible now, so that the log before it can be purged sooner. */
  startEarly(): void {
    if (!this.#lacksRoom) this.#tryStart();
  }

  /**
   * Starts a snapshot now or after the minimum interval. `logBytes` is the size of the txns since the last one was due.
   */
  due(logBytes: number): void {
    if (this.#interval.defers(logBytes)) this.#isRequired = true;
    else this.start();
  }

  /** From now on, no deferred snapshot begins. */
  stopWaiting(): void {
    this.#interval.stop();
  }

  /** Starts a snapshot. It is skipped if the previous one is still being written. */
  start(): void {
    if (this.#running === undefined) {
      this.#isRequired = true;
      if (!this.#tryStart()) this.#interval.retry();
    } else if (!this.#hasReportedSkip) {
      this.#hasReportedSkip = true;
      this.#options.log.warn({}, "a snapshot is due, but the previous one is still being written: skipped");
    }
  }

  #tryStart(): boolean {
    const source = this.#running === undefined ? this.#options.source() : undefined;
    if (source === undefined) return false;
    this.#hasReportedSkip = false;
    if (!this.isOverdue) this.#log?.roll();
    this.#running = this.#write(source).finally(() => {
      this.#running = undefined;
    });
    return true;
  }

  /** Waits for the current snapshot, and keeps new ones from starting until `work` is done. */
  async exclusively<T>(work: () => Promise<T>): Promise<T> {
    while (this.#running !== undefined) await this.#running;
    const running = work();
    this.#running = running
      .then(
        () => undefined,
        () => undefined,
      )
      .finally(() => {
        this.#running = undefined;
        if (this.#wantsExtra) this.#interval.retry();
      });
    return await running;
  }

  /** Records the newest snapshot. */
  written(zxid: Zxid): void {
    this.#neededLogs.snapshotWritten(zxid);
    this.#lacksRoom = false;
    this.#last = { zxid, timestampS: Math.floor(this.#options.clock.now().wallMs / 1000) };
  }

  /** Resolves when no snapshot is being written. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** Writes a snapshot that an operator has requested. If that fails, the promise rejects but the server continues. */
  onRequest(write: () => Promise<SnapshotFile>): Promise<SnapshotFile> {
    return this.exclusively(async () => {
      const file = await this.#measured(write);
      // A request that is rejected or fails must not replace the snapshot that is waiting.
      this.#interval.began();
      this.#isRequired = false;
      return file;
    });
  }

  async #write(source: SnapshotSource): Promise<void> {
    const { store, log, failed } = this.#options;
    const isExtra = !this.#isRequired;
    this.#isRequired = false;
    this.#interval.began();
    try {
      await this.#measured(() => store.write(source));
    } catch (error) {
      if (isExtra && isOutOfSpace(error)) {
        this.#lacksRoom = true;
        return log.warn({}, NO_ROOM_WARNING);
      }
      if (!(error instanceof SnapshotAbandonedError)) return failed(error);
      log.info({}, `no snapshot was written: ${error.message}`);
      if (this.#wantsExtra) this.#interval.retry();
    }
  }

  async #measured(write: () => Promise<SnapshotFile>): Promise<SnapshotFile> {
    const { clock, log, observe } = this.#options;
    const startedMs = clock.now().elapsedMs;
    const file = await write();
    this.#interval.wrote(file.bytes);
    const elapsedMs = clock.now().elapsedMs - startedMs;
    this.written(file.zxid);
    observe(elapsedMs, file);
    log.info(
      { file: file.path, zxid: zxidToHex(file.zxid), bytes: file.bytes, elapsedMs },
      "snapshot written",
    );
    return file;
  }
}
