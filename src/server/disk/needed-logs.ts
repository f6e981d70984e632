import type { Zxid } from "../../protocol/zxid.ts";

/** Clean-up jobs that were written for Apache ZooKeeper keep at least this many of the newest logs. */
const KEPT_LOGS_MIN = 3;

/** Counts the log files that a restart would need, in addition to the newest snapshot. */
export class NeededLogs {
  /** The first zxids of the files, in order, from the one that may hold the txn after the snapshot. */
  #starts: readonly Zxid[];
  #snapshotZxid: Zxid;

  /** @param starts the first zxids of all files, in order */
  constructor(starts: readonly Zxid[], snapshotZxid: Zxid) {
    this.#snapshotZxid = snapshotZxid;
    this.#starts = this.#needed(starts);
  }

  /** Whether one more file would make a restart depend on a log that a clean-up job may delete. */
  get isAtLimit(): boolean {
    return this.#starts.length >= KEPT_LOGS_MIN;
  }

  /** A file that is listed with a later zxid has been truncated away. */
  fileStarted(zxid: Zxid): void {
    this.#starts = this.#needed([...this.#starts.filter((start) => start < zxid), zxid]);
  }

  snapshotWritten(zxid: Zxid): void {
    this.#snapshotZxid = zxid;
    this.#starts = this.#needed(this.#starts);
  }

  #needed(starts: readonly Zxid[]): readonly Zxid[] {
    const first = starts.findLastIndex((start) => start <= this.#snapshotZxid + 1);
    return starts.slice(Math.max(0, first));
  }
}
