import type { PeerContext } from "../peer-context.ts";
import type { Inspection } from "../peer-io.ts";
import type { ServedLearner } from "./served-learner.ts";

const MIB = 1024 * 1024;
/** A DIFF of this size is sent even if the tree is smaller, so that a few large writes do not disconnect clients. */
const SMALL_DIFF_BYTES = 2 * MIB;
/**
 * A *long DIFF* is one under {@link longDiffLimits}. Its size may be this multiple of the memory budget's
 * `bufferBytesMax`, which comes to a sixteenth of the memory, and to half of what may be queued on a link.
 */
const LONG_DIFF_BUFFERS = 4;
const LONG_DIFF_BYTES_MAX = 256 * MIB;
/** A log stores at most this much with one flush (`BATCH_BYTES_MAX` in `storage/log/txn-log.ts`). */
const FLUSH_BYTES = 2 * MIB;
const STORING_MS_MAX = 4000;
/**
 * Each txn of a long DIFF counts this much in addition to its size. The learner needs about twice the resulting total
 * in memory.
 */
const TXN_OVERHEAD_BYTES = 600;

/**
 * The limits above which a learner gets a snapshot instead of the txns that it lacks. `LearnerSync` chooses between the
 * two sets of limits below, and `Inspection` describes the fields.
 */
export type DiffLimits = Required<Pick<Inspection, "snapshotSizeFactor" | "diffBytesMax" | "txnBytes">>;

/**
 * The limits for an ordinary sync. The quorum may be waiting for this learner, so its DIFF must not take longer than a
 * snapshot.
 */
export function usualDiffLimits({ database, ensemble }: PeerContext, learner: ServedLearner): DiffLimits {
  const factor = ensemble.snapshotSizeFactor;
  return {
    // A snapshot would disconnect the clients that a learner has kept through the election (`client-hold.ts`). The
    // factor is then 0, which means no limit, unless a negative factor forbids the log on disk altogether.
    snapshotSizeFactor: learner.holdsClients ? Math.min(factor, 0) : factor,
    diffBytesMax:
      factor === 0 ? Number.POSITIVE_INFINITY : Math.max(SMALL_DIFF_BYTES, database.snapshotBytes),
    txnBytes: 0,
  };
}

/**
 * The limits for a learner that no write waits for, in an ensemble that keeps *history*: old logs from which users can
 * read earlier states of the tree (`history.keep`).
 *
 * A snapshot leaves a gap in the learner's log, which ends its history. After a rolling restart no member would have
 * any, so such a learner gets the log even if a snapshot would be faster. The size must still be bounded: the learner
 * holds the whole DIFF in memory, and new writes queue behind it on the link. If that queue overflowed, the transfer
 * would start again, with even more to send.
 *
 * The learner also cannot stop storing a DIFF that it has received, so writes wait for that if another follower fails.
 * Slow disks therefore lower the bound, down to the usual one. The leader knows only its own flush time, and assumes
 * that the learner's is similar.
 */
export function longDiffLimits(
  { database, ensemble }: PeerContext,
  usual: DiffLimits,
  flushMs: number,
): DiffLimits {
  const diskBytes = Math.max(usual.diffBytesMax, FLUSH_BYTES * Math.floor(STORING_MS_MAX / flushMs));
  const shareBytes = Math.min(
    LONG_DIFF_BYTES_MAX,
    LONG_DIFF_BUFFERS * database.budget.bufferBytesMax,
    diskBytes,
  );
  return {
    snapshotSizeFactor: 0,
    diffBytesMax: Math.max(shareBytes, ensemble.snapshotSizeFactor * database.snapshotBytes),
    txnBytes: TXN_OVERHEAD_BYTES,
  };
}
