import { shareIdentity } from "../../base/share-identity.ts";
import { ZooKeeperError } from "../../client/index.ts";

const TEXTS: Readonly<Record<MissedRunError["reason"], string>> = {
  overlap: "was skipped, because the previous run has not ended",
  superseded: "was skipped, because a later one is due",
  early: "was left to other machines, because this machine's clock is far ahead",
  unavailable: "was skipped, because the ensemble did not respond in time",
  lost: "may be incomplete, because its session ended before it did",
  abandoned: "was skipped, because the machine that had claimed it gave up before the start",
  clock: "was claimed far ahead of the ensemble's clock, so the job may pause. Check the clocks",
};

/** A run that this machine has skipped or found lost, which a `ScheduledJob` passes to `onError`. */
export class MissedRunError extends ZooKeeperError {
  static {
    shareIdentity(MissedRunError, "MissedRunError");
  }

  override readonly name = "MissedRunError";
  /** Why the run was skipped, or may have been. */
  readonly reason: "overlap" | "superseded" | "early" | "unavailable" | "lost" | "abandoned" | "clock";
  /** The job's path. */
  readonly path: string;
  /** The run's due time, in milliseconds since 1970. */
  readonly dueMs: number;

  constructor(path: string, dueMs: number, reason: MissedRunError["reason"]) {
    super(`the run of ${path} due at ${new Date(dueMs).toJSON()} ${TEXTS[reason]}`, {
      retryable: false,
      outcome: reason === "lost" || reason === "clock" ? "unknown" : "not-applied",
    });
    this.reason = reason;
    this.path = path;
    this.dueMs = dueMs;
  }
}
