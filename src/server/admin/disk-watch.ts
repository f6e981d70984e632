import type { DiskSpace } from "../../admin/insights.ts";
import type { Timer } from "../../base/ports.ts";
import type { Timeline } from "../observability/timeline.ts";

/** Queries the space on the file system of a directory. The result is null if that is unknown. */
export type MeasureDisk = (
  directory: string,
) => Promise<{ readonly freeBytes: number; readonly totalBytes: number } | null>;

const INTERVAL_MS = 30_000;
/** The two thresholds differ, so that a disk near the limit does not fill the timeline. */
const LOW_SHARE = 0.1;
const RECOVERED_SHARE = 0.12;

/** Reports to the timeline when a data directory runs low on space, and when it has enough again. */
export class DiskWatch {
  readonly #directories: ReadonlySet<string>;
  readonly #measure: MeasureDisk;
  readonly #timeline: Timeline;
  readonly #low = new Set<string>();
  #measuring: Promise<DiskSpace[]> | undefined;
  #cancel = (): void => {};

  constructor(directories: readonly string[], measure: MeasureDisk, timeline: Timeline, timer: Timer) {
    this.#directories = new Set(directories);
    this.#measure = measure;
    this.#timeline = timeline;
    const check = (): void => {
      void this.disks();
      this.#cancel = timer.after(INTERVAL_MS, check);
    };
    check();
  }

  stop(): void {
    this.#cancel();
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
      const space = await this.#measure(directory);
      if (space === null) continue;
      disks.push({ directory, free_bytes: space.freeBytes, total_bytes: space.totalBytes });
      this.#report(directory, space.freeBytes, space.freeBytes / space.totalBytes);
    }
    return disks;
  }

  #report(directory: string, freeBytes: number, share: number): void {
    const free = `${Math.floor(freeBytes / 2 ** 20)} MiB (${Math.floor(share * 100)} %)`;
    if (share < LOW_SHARE && !this.#low.has(directory)) {
      this.#low.add(directory);
      this.#timeline.add(
        "disk_space",
        "warn",
        `Only ${free} are free in ${directory}: purge old files or add space`,
      );
    } else if (share >= RECOVERED_SHARE && this.#low.delete(directory)) {
      this.#timeline.add("disk_space", "info", `${free} are free again in ${directory}`);
    }
  }
}
