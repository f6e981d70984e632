import type { Disk } from "../../base/ports.ts";
import type { StorageConfig } from "../../config/config.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { snapshotNames } from "../../storage/directory/file-names.ts";
import {
  canTake,
  criticalBytes,
  type DataDisk,
  type MeasureDisk,
  measureDataDisks,
  neededRoomBytes,
  newestSnapshotSizes,
  roomForSnapshots,
  shortDisks,
  untilRoom,
} from "../../storage/disk-room.ts";
import { gatedDisk } from "../../storage/gated-disk.ts";
import { isSameDisk } from "../../storage/node-disk.ts";
import {
  hasReclaimed,
  nothingReclaimed,
  type Reclaimed,
  type ReclaimOptions,
  reclaim,
  reclaimableBytes,
  reclaimWarnings,
} from "../../storage/reclaim.ts";
import type { HostPorts } from "../host-ports.ts";
import { repeat, within } from "../timers.ts";
import type { DirectoryOwner } from "./directory-owner.ts";
import { purges, retainedForSpace } from "./purge-schedule.ts";

/** Other programs may fill the disk too. */
const CHECK_INTERVAL_MS = 1000;
/** One periodic check is skipped for each such amount that all disks have above the needed room. */
const BYTES_PER_SKIPPED_CHECK = 2 ** 30;
const SKIPPED_CHECKS_MAX = 9;
/** The disks are measured this often while the server itself writes as much as a disk's critical rest. */
const CHECKS_PER_CRITICAL_REST = 16;
/** On a busy server's small disk, history gives way all the time. */
const WARNING_INTERVAL_MS = 3_600_000;
/** An early snapshot is at most this many times as large as the log since the previous one. */
const SNAPSHOT_TO_LOG_MAX = 10;
/** A purge that could delete nothing is repeated after this time, or after the next snapshot. */
const FUTILE_RETRY_MS = 60_000;
/** Writes and installs wait no longer for a check, because the disk that it reads may hang. */
const WAIT_MS_MAX = 30_000;

/** What the keeper needs from a running server. */
export interface SpaceUser {
  /** The approximate size of a snapshot of the current tree, without compression. */
  snapshotBytes(): number;
  /** Starts a snapshot and a new log file, if that is possible now. */
  startSnapshot(): void;
  warned(text: string): void;
}

/**
 * Keeps room for the log. When a disk is short of space, it deletes what `reclaim` permits. If that is not enough on a
 * server that purges, it starts snapshots early, so that the logs which recovery needs become shorter.
 */
export class SpaceKeeper {
  /** For the log and the snapshots. Their writes wait if they would fill a disk before the running purge ends. */
  readonly logDisk: Disk;
  readonly snapshotDisk: Disk;
  readonly #config: StorageConfig;
  readonly #ports: HostPorts;
  readonly #files: ReclaimOptions;
  readonly #owner: DirectoryOwner;
  /** Undefined if the keeper does nothing: the disk is not real, or the server has stopped. */
  #measure: MeasureDisk | undefined;
  #user: SpaceUser | undefined;
  #stopTimer = (): void => {};
  #checking: Promise<void> | undefined;
  #waiting: (() => void)[] = [];
  #isReplacing = false;
  #isCheckOverdue = false;
  #checksToSkip = 0;
  /** Whether a disk is short of space, and the last attempt could delete none of the reclaimable files. */
  #isExhausted = false;
  /** How much may be written before the next measurement. */
  #uncheckedBytes = 0;
  /** How much may be written without waiting for a running check. It is one object if the disk is shared. */
  #logSpare = { bytes: Number.POSITIVE_INFINITY };
  #snapshotSpare = this.#logSpare;
  /** What the log has written since a snapshot last did. */
  #logBytes = 0;
  #futile: { readonly newest: string | undefined; readonly atMs: number } | undefined;
  readonly #warnedAtMs = new Map<string, number>();

  constructor(config: StorageConfig, ports: HostPorts, directory: DataDirectory, owner: DirectoryOwner) {
    const { disk } = ports;
    this.#config = config;
    this.#ports = ports;
    this.#files = { disk, directory, snapRetainCount: retainedForSpace(config) };
    this.#owner = owner;
    this.#measure = ports.measureDisk;
    const gated = (isLog: boolean): Disk =>
      this.#measure === undefined ? disk : gatedDisk(disk, (bytes) => this.#admit(bytes, isLog));
    this.logDisk = gated(true);
    this.snapshotDisk = gated(false);
  }

  start(user: SpaceUser): void {
    if (this.#measure === undefined) return;
    this.#user = user;
    this.#stopTimer = repeat(this.#ports, CHECK_INTERVAL_MS, () => {
      if (this.#checksToSkip-- <= 0) void this.#check();
    });
  }

  async stop(): Promise<void> {
    this.#measure = undefined;
    this.#user = undefined;
    this.#stopTimer();
    await this.#checking;
  }

  /** How much the keeper could free on the disk of a directory. Files that it has failed to delete do not count. */
  async reclaimableBytes(directory: string): Promise<number> {
    return this.#isExhausted || this.#isCheckOverdue
      ? 0
      : reclaimableBytes(this.#files, directory, isSameDisk);
  }

  /** Deletes old files if a disk is short of space, or would be after snapshots and a log of these sizes. Never rejects. */
  async makeRoom(snapshotRoomBytes = 0, logRoomBytes = 0): Promise<void> {
    while (this.#checking !== undefined) await this.#checking;
    await this.#check(snapshotRoomBytes, logRoomBytes);
  }

  /** Whether the last measurement shows that the log can grow by this much without anything being deleted. */
  hasLogRoom(bytes: number): boolean {
    return bytes <= this.#logSpare.bytes;
  }

  /** Deletes old files as if the log had grown by this much, and returns whether it can. */
  async makeLogRoom(bytes: number): Promise<boolean> {
    await within(this.#ports.timer, WAIT_MS_MAX, this.makeRoom(0, bytes));
    return await this.canTake(this.#files.directory.logDir, bytes);
  }

  /** Measures whether a directory can take this much. It can if its disk reports no size. */
  async canTake(directory: string, bytes: number): Promise<boolean> {
    const size = await this.#measure?.(directory);
    return !size || size.totalBytes === 0 || canTake(size, bytes);
  }

  /**
   * Runs a job that replaces files as their owner. A purge has to wait for it, so no write may wait for a purge meanwhile.
   *
   * @param snapshotBytes the size of the snapshot that the job installs, or 0. It sets all history aside, where that may have
   *   to stay, so the room for the following snapshots is made first.
   * @param isReclaimable whether that set can be deleted later
   */
  replacing<T>(snapshotBytes: number, job: () => Promise<T>, isReclaimable = false): Promise<T> {
    if (this.#measure === undefined) return job();
    const roomBytes = roomForSnapshots(snapshotBytes, isReclaimable ? 0 : this.#files.snapRetainCount);
    return Promise.resolve(roomBytes > 0 && within(this.#ports.timer, WAIT_MS_MAX, this.makeRoom(roomBytes)))
      .then(() => {
        this.#isReplacing = true;
        this.#resumeWrites();
        return job();
      })
      .finally(() => {
        this.#isReplacing = false;
        this.#futile = undefined;
      });
  }

  #admit(bytes: number, isLog: boolean): Promise<void> | undefined {
    this.#logBytes = isLog ? this.#logBytes + bytes : 0;
    this.#uncheckedBytes -= bytes;
    const spare = isLog ? this.#logSpare : this.#snapshotSpare;
    spare.bytes -= bytes;
    if (this.#uncheckedBytes < 0) void this.#check();
    const canWait = this.#checking !== undefined && !this.#isReplacing && !this.#isCheckOverdue;
    if (spare.bytes >= 0 || !canWait) return undefined;
    return new Promise((resume) => this.#waiting.push(resume));
  }

  #resumeWrites(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  #check(snapshotRoomBytes = 0, logRoomBytes = 0): Promise<void> | undefined {
    const measure = this.#measure;
    if (measure === undefined || this.#checking !== undefined) return this.#checking;
    const cancel = this.#ports.timer.after(WAIT_MS_MAX, () => {
      this.#isCheckOverdue = true;
      this.#warn(
        "delay",
        `a check for space has taken ${WAIT_MS_MAX / 1000} s: writes no longer wait for it`,
      );
      this.#resumeWrites();
    });
    this.#checking = this.#keepRoom(measure, snapshotRoomBytes, logRoomBytes)
      .catch(({ message }: Error) => this.#warn("failures", `a purge for space failed: ${message}`))
      .finally(() => {
        cancel();
        this.#isCheckOverdue = false;
        this.#checking = undefined;
        this.#resumeWrites();
      });
    return this.#checking;
  }

  async #keepRoom(measure: MeasureDisk, snapshotRoomBytes: number, logRoomBytes: number): Promise<void> {
    let disks = await this.#measureDisks(measure, snapshotRoomBytes);
    const withLog = (disk: DataDisk): DataDisk =>
      disk.directory === this.#files.directory.logDir
        ? { ...disk, snapshotRoomBytes: disk.snapshotRoomBytes + logRoomBytes }
        : disk;
    const short = shortDisks(disks.map(withLog));
    const hasDeleted = short.length > 0 && (await this.#reclaim(short, measure));
    if (short.length === 0 || hasDeleted) this.#isExhausted = false;
    if (hasDeleted) disks = await this.#measureDisks(measure, 0);
    if (purges(this.#config)) await this.#shortenLog(disks);
  }

  async #measureDisks(measure: MeasureDisk, snapshotRoomBytes: number): Promise<DataDisk[]> {
    const disks = await measureDataDisks(this.#files, measure, snapshotRoomBytes);
    this.#uncheckedBytes = Math.min(...disks.map(criticalBytes)) / CHECKS_PER_CRITICAL_REST;
    const surplusBytes = Math.min(...disks.map((each) => each.freeBytes - neededRoomBytes(each)));
    this.#checksToSkip = Math.min(SKIPPED_CHECKS_MAX, Math.floor(surplusBytes / BYTES_PER_SKIPPED_CHECK));
    const { logDir, snapDir } = this.#files.directory;
    const [logs, snapshots] = [logDir, snapDir].map((folder) =>
      disks.find((each) => each.directory === folder),
    );
    const isShared = logs?.totalBytes === snapshots?.totalBytes;
    this.#logSpare = { bytes: Math.min(spareBytes(logs), isShared ? spareBytes(snapshots) : Infinity) };
    this.#snapshotSpare = isShared ? this.#logSpare : { bytes: spareBytes(snapshots) };
    return disks;
  }

  /** Returns whether it has deleted anything. */
  async #reclaim(short: readonly DataDisk[], measure: MeasureDisk): Promise<boolean> {
    const { disk, directory } = this.#files;
    const newest = snapshotNames(await disk.list(directory.snapDir))[0]?.name;
    const atMs = this.#ports.clock.now().elapsedMs;
    const futile = this.#futile;
    if (futile !== undefined && futile.newest === newest && atMs - futile.atMs < FUTILE_RETRY_MS)
      return false;
    this.#futile = { newest, atMs };
    const reclaimed = nothingReclaimed();
    const { directory: where, freeBytes } = short[0]!;
    // Having had nothing to delete is no failure: what the next snapshot makes obsolete counts as free at once.
    const hadFiles = (await reclaimableBytes(this.#files, where, async () => true)) > 0;
    await this.#owner.cleanUp((deletion) =>
      reclaim(this.#files, untilRoom(short, measure), deletion, reclaimed),
    );
    this.#isExhausted = hadFiles && !hasReclaimed(reclaimed);
    const cause = `only ${Math.floor(freeBytes / 2 ** 20)} MiB were free in ${where}`;
    // The data from before a restore has no other copy on this server, so each of its deletions is reported.
    this.#warnedAtMs.delete("replaced");
    for (const [topic, text] of reclaimWarnings(reclaimed, cause)) this.#warn(topic, text);
    if (!hasReclaimed(reclaimed)) return false;
    this.#futile = undefined;
    return true;
  }

  /** A log can be purged only after `retained + 1` further snapshots, so each of them gets that share of the rest. */
  async #shortenLog(disks: readonly DataDisk[]): Promise<void> {
    const { disk, directory } = this.#files;
    const retained = this.#config.purgeRetainCount;
    const logs = disks.find((each) => each.directory === directory.logDir);
    const snapshots = disks.find((each) => each.directory === directory.snapDir);
    if (logs === undefined || snapshots === undefined || this.#user === undefined) return;
    const bytes = this.#user.snapshotBytes();
    const logBytesMin = bytes / SNAPSHOT_TO_LOG_MAX;
    const isShort = (snapshotRoomBytes: number): boolean =>
      logs.freeBytes < neededRoomBytes({ ...logs, snapshotRoomBytes });
    if (this.#logBytes < logBytesMin || !isShort((retained + 1) * bytes)) return;
    const sizes = await newestSnapshotSizes(disk, directory.snapDir, retained + 1);
    const keptBytes = sizes.slice(0, retained).reduce((sum, size) => sum + size, 0);
    const neededBytes = Math.max(bytes, (retained + 1) * bytes - keptBytes);
    const sharedBytes = logs.totalBytes === snapshots.totalBytes ? neededBytes : 0;
    const hasHistory = sizes.length > retained;
    if (!isShort(Math.max(logs.snapshotRoomBytes, hasHistory ? 0 : sharedBytes))) return;
    const restBytes = logs.freeBytes - sharedBytes;
    // Snapshots that do not fit would only fill the disk sooner.
    const fits =
      snapshots.freeBytes >= neededBytes + criticalBytes(snapshots) / 4 &&
      restBytes >= (retained - sizes.length) * logBytesMin;
    if (fits && this.#logBytes >= restBytes / (retained + 1)) this.#user?.startSnapshot();
  }

  #warn(topic: keyof Reclaimed | "delay", text: string): void {
    const { clock, log } = this.#ports;
    const nowMs = clock.now().elapsedMs;
    if (nowMs - (this.#warnedAtMs.get(topic) ?? Number.NEGATIVE_INFINITY) < WARNING_INTERVAL_MS) return;
    this.#warnedAtMs.set(topic, nowMs);
    log.warn({}, text);
    this.#user?.warned(text);
  }
}

/** Other programs can keep a disk below its critical rest for long. Writes that fit well must not stall then. */
function spareBytes(disk: DataDisk | undefined): number {
  return disk === undefined ? Infinity : Math.max(disk.freeBytes - criticalBytes(disk), disk.freeBytes / 2);
}
