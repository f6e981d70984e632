import type { PeerContext } from "../peer-context.ts";
import type { Inspection } from "../peer-io.ts";
import type { ServedLearner } from "./served-learner.ts";

const MIB = 1024 * 1024;
/** A DIFF of this size is sent even if the tree is smaller, so that a few large writes do not disconnect clients. */
const SMALL_DIFF_BYTES = 2 * MIB;
/** A long DIFF may take this many buffers, which is a sixteenth of the memory and half of a link's queue. */
const LONG_DIFF_BUFFERS = 4;
const LONG_DIFF_BYTES_MAX = 256 * MIB;
/** A learner needs about twice this much memory for each txn of a DIFF, beside twice its bytes. */
const TXN_OVERHEAD_BYTES = 600;

/** The limits above which a learner gets a snapshot instead of the txns that it lacks. */
export type DiffLimits = Required<Pick<Inspection, "snapshotSizeFactor" | "diffBytesMax" | "txnBytes">>;

/** The quorum may be waiting for this learner, so its DIFF must not take longer than a snapshot. */
export function usualDiffLimits({ database, ensemble }: PeerContext, learner: ServedLearner): DiffLimits {
  const factor = ensemble.snapshotSizeFactor;
  return {
    // A snapshot would disconnect the clients that a learner holds, so the factor is then 0, which means no limit.
    snapshotSizeFactor: learner.holdsClients ? Math.min(factor, 0) : factor,
    diffBytesMax:
      factor === 0 ? Number.POSITIVE_INFINITY : Math.max(SMALL_DIFF_BYTES, database.snapshotBytes),
    txnBytes: 0,
  };
}

/**
 * The limits for a learner that no write waits for, in an ensemble that keeps history.
 *
 * A snapshot leaves a gap in the learner's log, which ends its history. After a rolling restart no member would have
 * any, so such a learner gets the log even if a snapshot would be faster. The size must still be bounded: the learner
 * holds the whole DIFF in memory, and new writes queue behind it on the link. If that queue overflowed, the transfer
 * would start again, with even more to send.
 */
export function longDiffLimits({ database, ensemble }: PeerContext): DiffLimits {
  const shareBytes = Math.min(LONG_DIFF_BYTES_MAX, LONG_DIFF_BUFFERS * database.budget.bufferBytesMax);
  return {
    snapshotSizeFactor: 0,
    diffBytesMax: Math.max(shareBytes, ensemble.snapshotSizeFactor * database.snapshotBytes),
    txnBytes: TXN_OVERHEAD_BYTES,
  };
}
