/**
 * How long one worker must have failed, and another worked, before partitions move between them. The outage of a
 * database that all workers share does not begin or end for all at the same moment.
 */
const EVIDENCE_MS = 8000;
const QUARANTINE_MS_MIN = 60_000;
const QUARANTINE_MS_MAX = 300_000;

/**
 * The planner's view of one worker's handlers. A worker whose handlers keep failing beside a healthy one loses its
 * partitions, and gets none during its quarantine. It is then on trial with one, until that works or fails too.
 */
export class Quarantine {
  /** The length of the latest quarantine, until the worker has recovered. */
  lengthMs: number | undefined;
  #untilMs: number;
  #failedRounds: number;
  /** When it began to fail or to work. */
  #sinceMs: number;
  #hasFailedAgain = false;

  /** @param lengthMs what an earlier planner has stored */
  constructor(failedRounds: number, lengthMs: number | undefined, nowMs: number) {
    this.lengthMs = lengthMs;
    this.#untilMs = nowMs + (lengthMs ?? 0);
    this.#failedRounds = failedRounds;
    this.#sinceMs = nowMs;
  }

  get untilMs(): number {
    return this.#untilMs;
  }

  /** Takes the worker's latest status, before each decision. */
  update(failedRounds: number, nowMs: number): void {
    if (failedRounds > 0 !== this.#failedRounds > 0) this.#sinceMs = nowMs;
    this.#hasFailedAgain = failedRounds > this.#failedRounds;
    this.#failedRounds = failedRounds;
    if (failedRounds > 0) return;
    this.lengthMs = undefined;
    this.#untilMs = nowMs;
  }

  /** Only a new failure counts. A worker that is pausing between two attempts may have recovered like the others. */
  isBroken(nowMs: number): boolean {
    return this.#hasFailedAgain && nowMs >= this.#sinceMs + EVIDENCE_MS;
  }

  /** Whether it may do better than a broken worker. One without partitions has no other way to show that. */
  canTakeOver(isIdle: boolean, nowMs: number): boolean {
    if (nowMs < this.#sinceMs + EVIDENCE_MS) return false;
    return this.#failedRounds === 0 || (isIdle && nowMs >= this.#untilMs);
  }

  /** Each failed trial interrupts a partition, so each quarantine is longer than the last. */
  begin(nowMs: number): void {
    this.lengthMs = Math.min(Math.max(2 * (this.lengthMs ?? 0), QUARANTINE_MS_MIN), QUARANTINE_MS_MAX);
    this.#untilMs = nowMs + this.lengthMs;
  }

  /** How many partitions it may take from others. Undefined for its full share. */
  limit(nowMs: number): number | undefined {
    if (this.lengthMs === undefined) return undefined;
    return nowMs < this.#untilMs ? 0 : 1;
  }
}
