import { shareIdentity } from "../../base/share-identity.ts";
import { ZooKeeperError } from "../errors.ts";

/** The change feed cannot continue. A new one can resume from the `id` of the last event. */
export class FeedError extends ZooKeeperError {
  static {
    shareIdentity(FeedError, "FeedError");
  }

  override readonly name = "FeedError";
  /**
   * - `NOAUTH`: the ACL of the path does not permit reading it.
   * - `UNIMPLEMENTED`, `DISABLED`: the servers have no change feed, or it is turned off.
   * - `BUSY`: the servers have reached their limit of readers.
   * - `BEHIND`: no server has reached the start zxid.
   * - `UNAVAILABLE`: the servers keep failing to read the changes.
   */
  readonly code: "NOAUTH" | "UNIMPLEMENTED" | "DISABLED" | "BUSY" | "BEHIND" | "UNAVAILABLE";

  constructor(code: FeedError["code"], message: string) {
    const retryable = code === "BUSY" || code === "BEHIND" || code === "UNAVAILABLE";
    super(`${code} from changes: ${message}`, { retryable, outcome: "not-applied" });
    this.code = code;
  }
}
