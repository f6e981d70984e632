import { unreachable } from "../../base/invariant.ts";
import { onAbort } from "../../base/on-abort.ts";
import type { Disk, Log } from "../../base/ports.ts";
import type { LogEntry } from "../../core/ready.ts";
import type { Database } from "../../core/tree/database.ts";
import type { DroppedTxns, Inspection, JobDone, LogInspected, StorageJob } from "../../core/zab/peer-io.ts";
import { ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { type InspectedLog, inspectLog } from "../../storage/log/log-inspection.ts";
import { readLog } from "../../storage/log/log-reader.ts";
import type { LogTail } from "../../storage/log/log-tail-repair.ts";
import { TruncationError, truncateLog } from "../../storage/log/log-truncate.ts";
import type { TxnLog } from "../../storage/log/txn-log.ts";
import type { Recovered } from "../../storage/recovery/recovery.ts";
import { diagnose } from "../../storage/repair/diagnosis.ts";
import type { Drop } from "../../storage/set-aside/set-aside.ts";
import { installSnapshot } from "../../storage/snapshot/snapshot-install.ts";
import type { SnapshotPolicy } from "../../storage/snapshot/snapshot-policy.ts";
import type { DataRepair } from "../ensemble/repair/data-repair.ts";
import type { LogWorker } from "./log-worker.ts";
import { lacksEarlyCreate } from "./lost-create.ts";
import { lacksCommittedWrite } from "./lost-tail.ts";
import type { OpenStorage } from "./open-storage.ts";
import type { SnapshotWorker } from "./snapshot-worker.ts";

export interface StorageManagerOptions {
  readonly storage: OpenStorage;
  readonly disk: Disk;
  readonly log: Log;
  readonly snapshots: SnapshotWorker;
  /** Creates the worker for a newly opened log. */
  readonly createWorker: (log: TxnLog, policy: SnapshotPolicy) => LogWorker;
}

const NOTHING: InspectedLog = { atOrBelow: undefined, above: undefined, bytes: 0, snapshotBytes: 0 };

/**
 * A member's data on disk. It appends records, reads the log for learners, and performs the jobs that replace the data.
 * A job closes the log, waits for any snapshot in progress, does its work, and opens a new log.
 */
export class StorageManager {
  readonly #options: StorageManagerOptions;
  #log: TxnLog;
  #worker: LogWorker;
  /** A learner's sync has found a gap in the log at or below this zxid. */
  #holeThrough = -1;
  /** The log is known to be complete from the snapshot with this zxid on. */
  #completeFrom: Zxid;
  /** The searches of the log that are still reading. */
  readonly #searches = new Set<AbortSignal>();

  constructor(options: StorageManagerOptions) {
    this.#options = options;
    const { log, policy, recovered } = options.storage;
    this.#completeFrom = recovered.snapshotZxid ?? ZXID_ZERO;
    this.#log = log;
    this.#worker = options.createWorker(log, policy);
  }

  append(entries: readonly LogEntry[]): void {
    this.#worker.append(entries);
  }

  /** Makes everything durable that was appended, then closes the log. */
  close(): Promise<void> {
    return this.#worker.close();
  }

  /**
   * Reads the durable records above `after` up to `through`. The log must still contain `after` itself. A purge may
   * have removed that file since the inspection, and a gap before a new epoch would go unnoticed (S16).
   */
  async *readLog(after: Zxid, through: Zxid): AsyncGenerator<readonly LogRecord[], void, void> {
    const { disk, storage } = this.#options;
    const { logDir } = storage.directory;
    const durable = this.#log.lastDurableZxid;
    const chunks = readLog({
      disk,
      directory: logDir,
      from: after,
      through: through < durable ? through : durable,
      recordBytesMax: storage.storageFactory.recordBytesMax,
    });
    let isFirst = true;
    for await (const records of chunks) {
      if (isFirst && records[0]!.zxid !== after)
        throw new Error(`it does not have ${zxidText(after)} any more`);
      isFirst = false;
      yield records.filter(({ zxid }) => zxid > after);
    }
  }

  /** The log could not be read up to `through`: it is not offered to learners again. */
  logFailed(through: Zxid): void {
    if (through <= this.#holeThrough) return;
    this.#holeThrough = through;
    this.#options.log.warn(
      {},
      `reading the log has failed or is slow, so learners that are behind ${zxidText(through)} get a snapshot`,
    );
  }

  async inspection(
    { link, zxid, ...limits }: Inspection,
    signal: AbortSignal = new AbortController().signal,
  ): Promise<LogInspected> {
    return {
      kind: "logInspected",
      link,
      zxid,
      ...(await this.#inspection(zxid, limits, signal)),
    };
  }

  async #inspection(
    zxid: Zxid,
    limits: Omit<Inspection, "link" | "zxid">,
    signal: AbortSignal,
  ): Promise<InspectedLog> {
    // Each read that hangs occupies one of the few threads that also write the log.
    if (zxid < this.#holeThrough || [...this.#searches].some((each) => each.aborted)) return NOTHING;
    const { disk, storage, log } = this.#options;
    const { directory, storageFactory } = storage;
    const { recordBytesMax } = storageFactory;
    const known = { through: this.#log.lastDurableZxid, completeFrom: this.#completeFrom };
    this.#searches.add(signal);
    try {
      return await new Promise((resolve, reject) => {
        onAbort(signal, () => reject(signal.reason));
        inspectLog({ disk, directory, zxid, ...known, recordBytesMax, ...limits, signal })
          .finally(() => this.#searches.delete(signal))
          .then(resolve, reject);
      });
    } catch (error) {
      // The file may have been purged meanwhile. A learner that cannot have the log gets a snapshot.
      log.warn({}, `the log on disk cannot be scanned for a learner: ${(error as Error).message}`);
      return NOTHING;
    }
  }

  /** Rejects if the disk fails or the data is damaged, after which the server cannot continue. */
  perform(job: StorageJob): Promise<JobDone> {
    const { snapshots, storage } = this.#options;
    if (job.kind === "makeLogRoom")
      return storage.space.makeLogRoom(job.bytes).then((fits) => ({ kind: "logRoomMade", fits }));
    const bytes = job.kind === "installSnapshot" ? job.database.snapshotBytes : 0;
    const isReclaimable =
      job.kind === "installSnapshot" &&
      this.#repair === undefined &&
      (job.isRestore ?? (job.dropped?.evidence === "uncommitted" && job.dropped.after > ZXID_ZERO));
    return snapshots.exclusively(() =>
      storage.space.replacing(bytes, () => storage.owner.replace(() => this.#perform(job)), isReclaimable),
    );
  }

  async #perform(job: Exclude<StorageJob, { kind: "makeLogRoom" }>): Promise<JobDone> {
    await this.#worker.close();
    this.#holeThrough = -1;
    switch (job.kind) {
      case "installSnapshot":
        return await this.#install(job);
      case "truncate":
        return await this.#truncate(job.zxid, this.#dropOf(job.dropped, job.zxid));
      case "reload":
        return await this.#reload();
      default:
        return unreachable(job, "storage job");
    }
  }

  /** @param common the last txn that is known to remain if the job does not say */
  #dropOf(dropped: DroppedTxns | undefined, common: Zxid): Drop {
    const last = Math.max(ZXID_ZERO, this.#repair?.extent.lastZxid ?? this.#log.lastDurableZxid) as Zxid;
    return {
      state: dropped?.evidence ?? "unknown",
      after: Math.max(ZXID_ZERO, dropped?.after ?? common) as Zxid,
      last,
    };
  }

  async #install(job: StorageJob & { kind: "installSnapshot" }): Promise<JobDone> {
    const { zxid, database, dropped, isRestore, diffBytes } = job;
    const { disk, storage, snapshots } = this.#options;
    if (diffBytes !== undefined) await this.#admitSnapshot(diffBytes, database.snapshotBytes);
    const files = {
      disk,
      directory: storage.directory,
      recordBytesMax: storage.storageFactory.recordBytesMax,
    };
    let drop: Drop = { ...this.#dropOf(dropped, ZXID_ZERO), isRestore, mayBeRestore: dropped?.mayBeRestore };
    const isUnknown = dropped?.evidence === "unknown" && this.#repair === undefined;
    // The leader sends the txns above its snapshot afterwards.
    const committed = Math.min(dropped?.committed ?? ZXID_ZERO, zxid) as Zxid;
    const isLost =
      isUnknown &&
      ((await lacksEarlyCreate(files, drop.last, database.tree)) ||
        (await lacksCommittedWrite(files, committed, database.tree)));
    if (isLost) drop = { ...drop, state: "doubtful" };
    await storage.setAside.change((set) =>
      installSnapshot({
        ...files,
        store: storage.snapshots,
        source: database.snapshotSource(),
        set: this.#repair?.damagedFiles.set ?? set,
        drop,
      }),
    );
    await this.#repair?.replaced(zxid);
    snapshots.written(zxid);
    this.#completeFrom = zxid;
    this.#openLog(endsAt(zxid), 0);
    return { kind: "snapshotInstalled", zxid };
  }

  /** Reports that a snapshot takes the place of a DIFF. @throws Error if it does not fit either */
  async #admitSnapshot(diffBytes: number, snapshotBytes: number): Promise<void> {
    const { storage, log } = this.#options;
    const { logDir, snapDir } = storage.directory;
    const mib = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
    const cause = `the ${mib(diffBytes)} of txns that this server has missed do not fit in ${logDir}`;
    if (!(await storage.space.canTake(snapDir, snapshotBytes)))
      throw new Error(
        `${cause}, nor does a snapshot of ${mib(snapshotBytes)} in ${snapDir}. Add space, and start the server again`,
      );
    log.warn({}, `${cause}, so it saves a snapshot, which ends its history. To keep history, add space`);
  }

  async #truncate(zxid: Zxid, drop: Drop): Promise<JobDone> {
    const { disk, storage, log } = this.#options;
    const { directory, storageFactory } = storage;
    const { recordBytesMax } = storageFactory;
    const onDiskFull = (): void =>
      log.warn({}, `the disk is too full to set aside the uncommitted txns above ${zxidText(zxid)}`);
    try {
      await storage.setAside.change((set) =>
        truncateLog({ disk, directory, zxid, recordBytesMax, drop, set, onDiskFull }),
      );
    } catch (error) {
      if (!(error instanceof TruncationError)) throw error;
      this.#openLog(endsAt(this.#log.lastDurableZxid), 0);
      return { kind: "truncateRejected", reason: error.message };
    }
    return this.#continueWith(await this.#recover());
  }

  /** The repair, while the data is damaged. */
  get #repair(): DataRepair | undefined {
    const { repair } = this.#options.storage;
    return repair?.isDamaged ? repair : undefined;
  }

  async #reload(): Promise<JobDone> {
    if (this.#repair === undefined) return this.#continueWith(await this.#recover());
    const recovered = await this.#repair.reload();
    const { repairedEpoch } = recovered;
    return { ...this.#continueWith(recovered), repairedEpoch, extent: this.#repair?.extent };
  }

  /** Damage that has appeared since the start stops the server. Its next start repairs it. */
  async #recover(): Promise<Recovered<Database>> {
    const { directory, storageFactory } = this.#options.storage;
    const { recovered, damage } = await diagnose(storageFactory.recover(directory, { isFlushed: true }));
    if (damage === undefined) return recovered!;
    // A loss in the middle of the log leaves its last zxid unchanged.
    const isInside =
      recovered?.epochGap !== undefined || (damage.log !== undefined && damage.tornTail === undefined);
    // A start without peers accepts a torn end, which stays in the file until the first append.
    if (!isInside && recovered?.lastZxid === this.#log.lastDurableZxid) return recovered;
    throw new Error(`${damage.finding} Start the server again, so that it fetches what it has lost`);
  }

  #continueWith(recovered: Recovered<Database>): JobDone & { kind: "recovered" } {
    const { target, lastZxid, logTail, recordsReplayed, snapshotZxid } = recovered;
    this.#completeFrom = snapshotZxid ?? ZXID_ZERO;
    this.#openLog(logTail, recordsReplayed);
    return { kind: "recovered", database: target, lastZxid };
  }

  #openLog(after: LogTail, recordsReplayed: number): void {
    const { storage, createWorker } = this.#options;
    const { directory, storageFactory } = storage;
    this.#log = storageFactory.openLog(directory, after, storage.space.logDisk);
    this.#worker = createWorker(this.#log, storageFactory.createPolicy(recordsReplayed));
  }
}

/** Describes a log that ends cleanly at `lastZxid` and needs no repair. */
function endsAt(lastZxid: Zxid): LogTail {
  return { lastZxid, torn: [], unterminated: [], empty: [] };
}
