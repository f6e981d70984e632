import type { Clock, Disk } from "../../base/ports.ts";
import { Summary } from "../../base/summary.ts";
import type { Config } from "../../config/config.ts";
import { fixedBudget } from "../../core/memory/memory-budget.ts";
import { Database, type DatabaseOptions } from "../../core/tree/database.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { markLog } from "../../storage/directory/log-mark.ts";
import { GroupCommit } from "../../storage/log/group-commit.ts";
import { type LogTail, TxnLog } from "../../storage/log/txn-log.ts";
import { type Recovered, recover } from "../../storage/recovery/recovery.ts";
import { completeInstall } from "../../storage/snapshot/snapshot-install.ts";
import { SnapshotPolicy } from "../../storage/snapshot/snapshot-policy.ts";
import { SnapshotStore } from "../../storage/snapshot/snapshot-store.ts";
import type { HostPorts } from "../host-ports.ts";
import { reportDigestMismatch, reportTree } from "../logging/tree-log.ts";

/** Receives the measurements of the storage for the metrics. */
export interface StorageObserver {
  /** One write of the log reached the disk, in ms. */
  synced(elapsedMs: number): void;
  /** A write took longer than `fsync.warningthresholdms`. */
  slowSync(): void;
  digestMismatch(): void;
  /** The database is loaded: times in ms, and how many txns of the log were replayed. */
  recovered(snapshotMs: number, replayMs: number, txns: number): void;
}

/** The times of a recovery's two phases, in ms. Each attempt restarts them. */
interface LoadTimes {
  beganMs: number;
  snapshotLoadedMs: number;
}

/** A database that notes when its snapshot was complete. */
class TimedDatabase extends Database {
  readonly #times: LoadTimes;
  readonly #clock: Clock;

  constructor(options: DatabaseOptions, times: LoadTimes, clock: Clock) {
    super(options);
    this.#times = times;
    this.#clock = clock;
    times.beganMs = times.snapshotLoadedMs = clock.now().elapsedMs;
  }

  override snapshotLoaded(zxid: Zxid): void {
    super.snapshotLoaded(zxid);
    this.#times.snapshotLoadedMs = this.#clock.now().elapsedMs;
  }
}

/** The room in a log record for everything but the largest field of its request. */
const RECORD_EXTRA_BYTES = 1024 * 1024;

/** Recovers and opens a server's data: at startup, and whenever the data is truncated or replaced. */
export class StorageFactory {
  /** Longest string or buffer of a request, in bytes. */
  readonly fieldBytesMax: number;
  /** Longest record that this server writes, in bytes. It still reads longer ones. */
  readonly recordBytesMax: number;
  /** As in {@link Config}. */
  readonly snapshotSizeFactor: number;
  /** The durations of the log's syncs in ms, since the last load sample. */
  readonly recentSyncs = new Summary();
  readonly #config: Config;
  readonly #ports: HostPorts;
  readonly #observer: StorageObserver;

  constructor(config: Config, ports: HostPorts, observer: StorageObserver) {
    const { juteMaxBufferBytes, juteExtraBytes } = config.requests;
    this.fieldBytesMax = juteMaxBufferBytes + juteExtraBytes;
    this.recordBytesMax = this.fieldBytesMax + RECORD_EXTRA_BYTES;
    this.snapshotSizeFactor = config.storage.snapshotSizeFactor;
    this.#config = config;
    this.#ports = ports;
    this.#observer = observer;
  }

  /** Creates an empty database. */
  createDatabase(): Database {
    return new Database(this.#databaseOptions());
  }

  /**
   * Recovers the data, after completing the installation of a snapshot if a crash interrupted one.
   *
   * @param options.canRepair whether the caller discards a tree that lacks txns between two epochs, and reports that itself
   * @throws StartRejectedError if this data must not be served
   */
  async recover(
    directory: DataDirectory,
    { canRepair = false, isFlushed = false } = {},
  ): Promise<Recovered<Database>> {
    const { storage } = this.#config;
    const { disk, clock, log } = this.#ports;
    const { fieldBytesMax, recordBytesMax } = this;
    const times: LoadTimes = { beganMs: 0, snapshotLoadedMs: 0 };
    await completeInstall({ disk, directory, wallMs: clock.now().wallMs });
    // A mismatch is reported only if the recovery succeeds. A rejected tree is discarded, and the error says why.
    const options = this.#databaseOptions();
    let held: (() => void)[] | undefined = [];
    const onDigestMismatch: DatabaseOptions["onDigestMismatch"] = (mismatch) => {
      const report = () => options.onDigestMismatch?.(mismatch);
      if (held === undefined) report();
      else held.push(report);
    };
    const recovered = await recover<Database>({
      disk,
      directory,
      createTarget: () => new TimedDatabase({ ...options, onDigestMismatch }, times, clock),
      isEmptySnapshotTrusted: storage.trustsEmptySnapshot,
      isDbAutocreated: storage.createsDatabase,
      recordBytesMax,
      fieldBytesMax,
      isLastZxidWritten: storage.writesLastProcessedZxid,
      isFlushed,
    });
    if (canRepair && recovered.epochGap !== undefined) return recovered;
    for (const report of held) report();
    held = undefined;
    this.#observer.recovered(
      times.snapshotLoadedMs - times.beganMs,
      clock.now().elapsedMs - times.snapshotLoadedMs,
      recovered.recordsReplayed,
    );
    for (const { file, reason } of recovered.skippedSnapshots) {
      log.warn({ file }, `snapshot not usable, falling back to an older one: ${reason}`);
    }
    for (const notice of recovered.notices) log.warn({}, notice);
    return recovered;
  }

  /** Opens the log for appending after the recovered records. */
  openLog(directory: DataDirectory, after: LogTail, disk: Disk): TxnLog {
    const { storage } = this.#config;
    const { clock, timer, log } = this.#ports;
    return new TxnLog({
      groupCommit: new GroupCommit(clock, timer),
      disk,
      clock,
      directory: directory.logDir,
      after,
      preAllocBytes: storage.preallocateBytes,
      fileBytesMax: storage.logSizeLimitBytes,
      isSynced: storage.syncsLog,
      syncWarningMs: storage.fsyncWarningThresholdMs,
      onFileStarted: (first) =>
        markLog(this.#ports.disk, directory, first).catch(({ message }: Error) =>
          log.warn({}, `the newest log file cannot be recorded, so its loss would go unnoticed: ${message}`),
        ),
      onSync: (elapsedMs) => {
        this.#observer.synced(elapsedMs);
        this.recentSyncs.add(elapsedMs);
      },
      onSlowSync: (elapsedMs, bytes, file) => {
        this.#observer.slowSync();
        const thresholdMs = storage.fsyncWarningThresholdMs;
        log.warn({ elapsedMs, thresholdMs, bytes, file }, "fsync of the transaction log was slow");
      },
    });
  }

  openSnapshots(directory: DataDirectory, disk: Disk): SnapshotStore {
    const { snapshotCompression, writesLastProcessedZxid } = this.#config.storage;
    return new SnapshotStore({
      disk,
      timer: this.#ports.timer,
      directory: directory.snapDir,
      compression: snapshotCompression === "none" ? "" : snapshotCompression,
      isLastZxidWritten: writesLastProcessedZxid,
    });
  }

  /** @param recordsReplayed records already in the log since the last snapshot */
  createPolicy(recordsReplayed: number): SnapshotPolicy {
    const { snapCount, snapSizeLimitBytes } = this.#config.storage;
    const policy = new SnapshotPolicy({ rng: this.#ports.rng, snapCount, snapBytesMax: snapSizeLimitBytes });
    policy.seed(recordsReplayed);
    return policy;
  }

  #databaseOptions(): DatabaseOptions {
    const { tree, storage, ensemble } = this.#config;
    const { rng, log } = this.#ports;
    return {
      hashSeed: rng.uint32() | 0,
      hasDigest: tree.hasDigest,
      hasExtendedTypes: tree.hasExtendedTypes,
      emulate353TTLNodes: tree.emulates353TtlNodes,
      commitLogCount: storage.commitLogCount,
      isStandalone: !ensemble.isDistributed,
      budget: this.#ports.budget ?? fixedBudget(tree.memoryBytesMax || Number.POSITIVE_INFINITY),
      onDigestMismatch: (mismatch) => {
        this.#observer.digestMismatch();
        reportDigestMismatch(mismatch, log);
      },
      onReport: (report) => reportTree(report, log),
    };
  }
}
