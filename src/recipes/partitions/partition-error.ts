import { shareIdentity } from "../../base/share-identity.ts";
import { ZooKeeperError } from "../../client/index.ts";

/**
 * What a {@link PartitionError} reports:
 *
 * - `handler-failed`: a handler threw, and is started again after a pause. `onWarning` gets this problem when a
 *   worker loses its partitions because all its handlers fail.
 * - `handler-stuck`: a handler has not returned `stopTimeoutMs` after its signal aborted.
 * - `restart-loop`: a worker has restarted repeatedly, and gets no partitions for a while.
 * - `unresponsive`: a worker does not respond, so it gets no more partitions, and new workers wait for it.
 * - `different-partitions`: the workers do not all list the same partitions.
 * - `same-identifier`: two workers have one identifier.
 */
export type PartitionProblem =
  | "handler-failed"
  | "handler-stuck"
  | "restart-loop"
  | "unresponsive"
  | "different-partitions"
  | "same-identifier";

/** A problem that a `PartitionWorker` passes to `onError`. The worker continues. */
export class PartitionError extends ZooKeeperError {
  static {
    shareIdentity(PartitionError, "PartitionError");
  }

  override readonly name = "PartitionError";
  /** The kind of problem. */
  readonly problem: PartitionProblem;
  /** The partition whose handler has the problem, if it is a handler's. */
  readonly partition: string | undefined;

  constructor(problem: PartitionProblem, message: string, partition?: string, cause?: unknown) {
    super(message, { retryable: false, outcome: "not-applied", cause });
    this.problem = problem;
    this.partition = partition;
  }
}
