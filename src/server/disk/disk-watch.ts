import { type DiskSpace, isNearlyFull } from "../../admin/insights.ts";
import type { Clock, Log } from "../../base/ports.ts";
import type { MeasureDisk } from "../../storage/disk-room.ts";
import type { ServicePorts } from "../host-ports.ts";
import type { Timeline } from "../observability/timeline.ts";
import { repeat } from "../timers.ts";

const INTERVAL_MS = 5_000;
/** A disk has recovered at this multiple of the threshold, so that one near the threshold does not fill the log. */
const RECOVERY_MARGIN = 1.2;
/** Adding up the reclaimable files takes a system call for each, so it is done this rarely while a disk has room. */
const ROOMY_RECOUNT_MS = 60_000;

/**
 * Reports to the log and the timeline when a data directory runs low on space, whenever the rest has halved, and when
 * it has enough again. What the server can delete counts as free.
 */
export class DiskWatch {
  readonly stop: () => void;
  readonly #directories: ReadonlySet<string>;
  readonly #measure: MeasureDisk;
  readonly #timeline: Timeline;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #reclaimable: (directory: string) => Promise<number>;
  readonly #needed: (directory: string, totalBytes: number) => Promise<number>;
  readonly #counted = new Map<string, { readonly bytes: number; readonly atMs: number }>();
  /** The directories that are low on space, with the free space at the last warning. */
  readonly #reportedBytes = new Map<string, number>();
  /** The last measurement. */
  latest: readonly DiskSpace[] = [];
  #measuring: Promise<DiskSpace[]> | undefined;

  constructor(
    directories: readonly string[],
    measure: MeasureDisk,
    timeline: Timeline,
    ports: ServicePorts,
    reclaimable: (directory: string) => Promise<number> = async () => 0,
    needed: (directory: string, totalBytes: number) => Promise<number> = async () => 0,
  ) {
    this.#needed = needed;
    this.#clock = ports.clock;
    this.#reclaimable = reclaimable;
    this.#log = ports.log;
    this.#directories = new Set(directories);
    this.#measure = measure;
    this.#timeline = timeline;
    void this.disks();
    this.stop = repeat(ports, INTERVAL_MS, () => void this.disks());
  }

  /** Callers share one measurement, so that a hanging disk cannot take the threads that write the log. */
  disks(): Promise<DiskSpace[]> {
    this.#measuring ??= this.#measureAll().finally(() => {
      this.#measuring = undefined;
    });
    return this.#measuring;
  }

  async #measureAll(): Promise<DiskSpace[]> {
    const disks: DiskSpace[] = [];
    for (const directory of this.#directories) {
      const disk = await this.#measureOne(directory);
      if (disk === undefined) continue;
      disks.push(disk);
      this.#report(directory, disk.free_bytes + disk.reclaimable_bytes, disk.total_bytes, disk.needed_bytes);
    }
    this.latest = disks;
    return disks;
  }

  async #measureOne(directory: string): Promise<Required<DiskSpace> | undefined> {
    let space = await this.#measure(directory);
    if (space === null) return undefined;
    const atMs = this.#clock.now().elapsedMs;
    const neededBytes = await this.#needed(directory, space.totalBytes);
    const isLow = isNearlyFull(space.freeBytes / RECOVERY_MARGIN, space.totalBytes, neededBytes);
    const earlier = this.#counted.get(directory);
    let bytes = earlier?.bytes ?? 0;
    if (earlier === undefined || isLow || atMs - earlier.atMs >= ROOMY_RECOUNT_MS) {
      bytes = await this.#reclaimable(directory);
      this.#counted.set(directory, { bytes, atMs });
    }
    // Files that were deleted since the first measurement would count neither as free nor as reclaimable.
    if (bytes < (earlier?.bytes ?? 0)) space = (await this.#measure(directory)) ?? space;
    return {
      directory,
      free_bytes: space.freeBytes,
      total_bytes: space.totalBytes,
      reclaimable_bytes: bytes,
      needed_bytes: neededBytes,
    };
  }

  #report(directory: string, freeBytes: number, totalBytes: number, neededBytes: number): void {
    const free = `${Math.floor(freeBytes / 2 ** 20)} MiB (${Math.floor((freeBytes / totalBytes) * 100)} %)`;
    const reported = this.#reportedBytes.get(directory);
    if (
      isNearlyFull(freeBytes, totalBytes, neededBytes) &&
      (reported === undefined || freeBytes < reported / 2)
    ) {
      this.#reportedBytes.set(directory, freeBytes);
      const text = `Only ${free} are free in ${directory}: purge old files or add space`;
      this.#timeline.add("disk_space", "warn", text);
      this.#log.warn(
        { directory, freeBytes },
        `the disk is nearly full, and the server exits when it is full. ${text}`,
      );
    } else if (
      !isNearlyFull(freeBytes / RECOVERY_MARGIN, totalBytes, neededBytes) &&
      this.#reportedBytes.delete(directory)
    ) {
      const text = `${free} are free again in ${directory}`;
      this.#timeline.add("disk_space", "info", text);
      this.#log.info({ directory, freeBytes }, text);
    }
  }
}
