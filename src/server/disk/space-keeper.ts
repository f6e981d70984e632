import type { Disk } from "../../base/ports.ts";
import type { StorageConfig } from "../../config/config.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { snapshotNames } from "../../storage/directory/file-names.ts";
import {
  criticalBytes,
  type DataDisk,
  historyLimitBytes,
  type MeasureDisk,
  measureDataDisks,
  newestSnapshotSizes,
  shortDisks,
  untilRoom,
} from "../../storage/disk-room.ts";
import { gatedDisk } from "../../storage/gated-disk.ts";
import { purgeOldest } from "../../storage/retention.ts";
import type { ServerFiles } from "../../storage/set-aside/set-aside.ts";
import type { HostPorts } from "../host-ports.ts";
import { repeat, within } from "../timers.ts";
import type { DirectoryOwner } from "./directory-owner.ts";
import { purges } from "./purge-schedule.ts";

/** Other programs may fill the disk too. */
const CHECK_INTERVAL_MS = 1000;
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
 * Keeps room for the log on a server that purges. When a disk is nearly full, it deletes the oldest history. If that is
 * not enough, it starts snapshots early, so that the logs which recovery needs become shorter.
 */
export class SpaceKeeper {
  /** For the log and the snapshots. Their writes wait if they would fill a disk before the running purge ends. */
  readonly logDisk: Disk;
  readonly snapshotDisk: Disk;
  readonly #config: StorageConfig;
  readonly #ports: HostPorts;
  readonly #files: ServerFiles;
  readonly #owner: DirectoryOwner;
  /** Undefined if the keeper does nothing: purging is off, the disk is not real, or the server has stopped. */
  #measure: MeasureDisk | undefined;
  #user: SpaceUser | undefined;
  #stopTimer = (): void => {};
  #checking: Promise<void> | undefined;
  #waiting: (() => void)[] = [];
  #isReplacing = false;
  #isCheckOverdue = false;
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
    this.#files = { disk, directory };
    this.#owner = owner;
    this.#measure = purges(config) ? ports.measureDisk : undefined;
    const gated = (isLog: boolean): Disk =>
      this.#measure === undefined ? disk : gatedDisk(disk, (bytes) => this.#admit(bytes, isLog));
    this.logDisk = gated(true);
    this.snapshotDisk = gated(false);
  }

  start(user: SpaceUser): void {
    if (this.#measure === undefined) return;
    this.#user = user;
    this.#stopTimer = repeat(this.#ports, CHECK_INTERVAL_MS, () => void this.#check());
  }

  async stop(): Promise<void> {
    this.#measure = undefined;
    this.#user = undefined;
    this.#stopTimer();
    await this.#checking;
  }

  /** Lets history give way if a disk is nearly full, or would be after snapshots of this total size. Never rejects. */
  async makeRoom(snapshotRoomBytes = 0): Promise<void> {
    while (this.#checking !== undefined) await this.#checking;
    await this.#check(snapshotRoomBytes);
  }

  /**
   * Runs a job that replaces files as their owner. A purge has to wait for it, so no write may wait for a purge meanwhile.
   *
   * @param snapshotBytes the size of the snapshot that the job installs, or 0. It sets all history aside, where that no longer
   *   gives way, so the room for the following snapshots is made first.
   */
  replacing<T>(snapshotBytes: number, job: () => Promise<T>): Promise<T> {
    if (this.#measure === undefined) return job();
    const roomBytes = (this.#config.purgeRetainCount + 1) * snapshotBytes;
    return Promise.resolve(roomBytes > 0 && within(this.#ports.timer, WAIT_MS_MAX, this.makeRoom(roomBytes)))
      .then(() => {
        this.#isReplacing = true;
        this.#resumeWrites();
        return job();
      })
      .finally(() => {
        this.#isReplacing = false;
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

  #check(snapshotRoomBytes = 0): Promise<void> | undefined {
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
    this.#checking = this.#keepRoom(measure, snapshotRoomBytes)
      .catch(({ message }: Error) => this.#warn("failure", `a purge for space failed: ${message}`))
      .finally(() => {
        cancel();
        this.#isCheckOverdue = false;
        this.#checking = undefined;
        this.#resumeWrites();
      });
    return this.#checking;
  }

  async #keepRoom(measure: MeasureDisk, snapshotRoomBytes: number): Promise<void> {
    let disks = await this.#measureDisks(measure, snapshotRoomBytes);
    const short = shortDisks(disks);
    if (short.length > 0 && (await this.#giveWay(short, measure)))
      disks = await this.#measureDisks(measure, 0);
    await this.#shortenLog(disks);
  }

  async #measureDisks(measure: MeasureDisk, snapshotRoomBytes: number): Promise<DataDisk[]> {
    const disks = await measureDataDisks(this.#files, measure, snapshotRoomBytes);
    this.#uncheckedBytes = Math.min(...disks.map(criticalBytes)) / CHECKS_PER_CRITICAL_REST;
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
  async #giveWay(short: readonly DataDisk[], measure: MeasureDisk): Promise<boolean> {
    const { disk, directory } = this.#files;
    const { purgeRetainCount: snapRetainCount } = this.#config;
    const newest = snapshotNames(await disk.list(directory.snapDir))[0]?.name;
    const atMs = this.#ports.clock.now().elapsedMs;
    const futile = this.#futile;
    if (futile !== undefined && futile.newest === newest && atMs - futile.atMs < FUTILE_RETRY_MS)
      return false;
    this.#futile = { newest, atMs };
    const { removed, damaged } = await this.#owner.cleanUp((deletion) =>
      purgeOldest({ ...this.#files, snapRetainCount }, untilRoom(short, measure), deletion),
    );
    for (const file of damaged)
      this.#warn("damage", `${file} is damaged; an older snapshot is kept in its place`);
    if (removed.length === 0) return false;
    this.#futile = undefined;
    const { directory: where, freeBytes } = short[0]!;
    this.#warn(
      "history",
      `history gives way, because only ${Math.floor(freeBytes / 2 ** 20)} MiB were free in ${where}: ` +
        `deleted the ${removed.length} oldest snapshots and logs. menagerie status shows how far history reaches. ` +
        "To keep more, add space",
    );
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
      logs.freeBytes < historyLimitBytes({ ...logs, snapshotRoomBytes });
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

  #warn(topic: "history" | "damage" | "failure" | "delay", text: string): void {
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
