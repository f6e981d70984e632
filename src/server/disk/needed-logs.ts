import type { Zxid } from "../../protocol/zxid.ts";

/** Clean-up jobs that were written for Apache ZooKeeper keep at least this many of the newest logs. */
const KEPT_LOGS_MIN = 3;

/** Counts the log files that a restart would need, in addition to the newest snapshot. */
export class NeededLogs {
  /** The first zxids of the files that begin after the txn that follows the snapshot. That txn may be in one more. */
  #starts: readonly Zxid[];
  #snapshotZxid = -1;

  constructor(starts: readonly Zxid[], snapshotZxid: Zxid) {
    this.#starts = starts;
    this.snapshotWritten(snapshotZxid);
  }

  /** Whether one more file would make a restart depend on a log that a clean-up job may delete. */
  get isAtLimit(): boolean {
    return this.#starts.length + 1 >= KEPT_LOGS_MIN;
  }

  /** A file that is listed with a later zxid has been truncated away. */
  fileStarted(zxid: Zxid): void {
    this.#starts = this.#starts.filter((start) => start < zxid);
    if (zxid > this.#snapshotZxid + 1) this.#starts = [...this.#starts, zxid];
  }

  snapshotWritten(zxid: Zxid): void {
    this.#snapshotZxid = zxid;
    this.#starts = this.#starts.filter((start) => start > zxid + 1);
  }
}
