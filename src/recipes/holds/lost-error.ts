import { shareIdentity } from "../../base/share-identity.ts";
import { ZooKeeperError } from "../../client/index.ts";

/**
 * Why a hold was lost, or may have been:
 *
 * - `suspended`: the session may or may not be alive, because the connection broke, no write was confirmed in time, or
 *   the machine has slept. Or a rule denies watching the znode. The message says which.
 * - `expired`: the session has expired.
 * - `deleted`: another client deleted the znode.
 * - `closed`: the client or the recipe was closed, or the leader of a latch has resigned.
 */
export type LossReason = "suspended" | "expired" | "deleted" | "closed";

/** A lock, leadership or lease was lost while it was held. This error is the abort reason of the hold's `signal`. */
export class LostError extends ZooKeeperError {
  static {
    shareIdentity(LostError, "LostError");
  }

  override readonly name = "LostError";
  /** The cause of the loss. */
  readonly reason: LossReason;
  /** The path of the znode that backed the hold. */
  readonly path: string;
  /** @internal The part of the message that explains the loss. */
  readonly detail: string;

  constructor(path: string, reason: LossReason, detail: string = TEXTS[reason]) {
    super(`${path} is not held any more: ${detail}`, { retryable: true, outcome: "unknown" });
    this.detail = detail;
    this.reason = reason;
    this.path = path;
  }
}

const TEXTS: Readonly<Record<LossReason, string>> = {
  suspended: "the connection broke or is blocked, and another client may acquire it before this one notices",
  expired: "the session has expired",
  deleted: "somebody deleted the znode",
  closed: "the client or the recipe was closed",
};
