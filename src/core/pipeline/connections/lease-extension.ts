/** The period in which a quorum has promised that no session expires without a report from this member. */
export class LeaseExtension {
  /** When the promises began without a gap. A session whose lease had ended by then may have expired. */
  sinceMs: number = Number.NEGATIVE_INFINITY;
  untilMs: number = Number.NEGATIVE_INFINITY;

  extend(untilMs: number, nowMs: number): void {
    if (nowMs > this.untilMs) this.sinceMs = nowMs;
    this.untilMs = Math.max(this.untilMs, untilMs);
  }

  /** Returns the end of a lease that would otherwise end at `endMs`. */
  apply(endMs: number): number {
    return endMs < this.sinceMs ? endMs : Math.max(endMs, this.untilMs);
  }
}
