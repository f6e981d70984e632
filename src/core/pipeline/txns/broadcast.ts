import type { LoggedTxn } from "../../../protocol/txn.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { LogEntry } from "../../ready.ts";

/**
 * Commits prepared txns. A standalone server is a quorum of one. In an ensemble, the Zab leader implements this by
 * proposing to its followers and counting their acknowledgements together with its own log flush.
 */
export interface Broadcast {
  /** Encodes and proposes the next txn in zxid order. The implementation must append the returned entry to the log. */
  propose(txn: LoggedTxn, bytesExpected: number): LogEntry;
  /** Reports that the local log is durable up to `zxid`. */
  persisted(zxid: Zxid): void;
  /** Every proposal up to this zxid may be applied. It never decreases and never exceeds {@link proposed}. */
  readonly committed: Zxid;
  /** The last zxid proposed. */
  readonly proposed: Zxid;
}
