import { shareIdentity } from "../../base/share-identity.ts";
import { ZooKeeperError } from "../../client/index.ts";

/** The state of a key's job that has kept a `put` from adding its own. */
export type JobErrorCode = "JOB_CANCELLED" | "JOB_RUNNING" | "JOB_DEAD" | "JOB_REPLACED";

/** A `put` with a key has added no job, because the key's job was cancelled or cannot be replaced. */
export class JobError extends ZooKeeperError {
  static {
    shareIdentity(JobError, "JobError");
  }

  override readonly name = "JobError";
  /** The state of the key's job. */
  readonly code: JobErrorCode;
  /** The id of the key's job. */
  readonly id: string;

  constructor(code: JobErrorCode, id: string) {
    super(TEXTS[code](id), { retryable: code === "JOB_RUNNING", outcome: "not-applied" });
    this.code = code;
    this.id = id;
  }
}

const TEXTS: Readonly<Record<JobErrorCode, (id: string) => string>> = {
  JOB_CANCELLED: (id) =>
    `no job was added, because the job with this key was cancelled: to add one anyway, pass replaces: "${id}"`,
  JOB_RUNNING: (id) => `the job ${id} cannot be replaced, because it is running`,
  JOB_DEAD: (id) => `the job ${id} cannot be replaced, because it is a dead letter: discard it first`,
  JOB_REPLACED: (id) =>
    `no job was added, because the key has another job by now: to replace that one, pass replaces: "${id}"`,
};
