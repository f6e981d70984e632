import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { LogTail } from "../log/log-tail-repair.ts";
import type { Recovered } from "../recovery/recovery.ts";
import { rejectObstacle } from "../recovery/recovery-rejections.ts";
import { StartRejectedError } from "../start-rejected-error.ts";

/** A loss that the other members of an ensemble can repair. */
export interface Damage {
  /** What is damaged and where, in sentences for an operator. */
  readonly finding: string;
  /** Set if only the tree digest suggests the loss: the last zxid before the txns that seem to be missing. */
  readonly suspectAfter?: Zxid;
  /** The log file in which, or just before which, records are lost. `after` is the last txn before such a gap. */
  readonly log?: { readonly path: string; readonly isGapBefore: boolean; readonly after?: Zxid | undefined };
  /** Set if a power failure could have left the same bytes. It explains how to drop them. */
  readonly tornTail?: LogTail;
  /**
   * Set if the log lacks its end. It is `lost` if the newest file is gone, and `short` if that file ends before a change
   * that the member has recorded as committed.
   */
  readonly logEnd?: "lost" | "short";
}

/** The outcome of a recovery. A server without peers continues with `recovered` in spite of `damage`. */
export type Diagnosis<T> =
  | { readonly recovered: Recovered<T>; readonly damage: Damage | undefined }
  | { readonly recovered: undefined; readonly damage: Damage; readonly rejection: StartRejectedError };

/**
 * Waits for a recovery, and finds out whether the server may have lost txns that it has acknowledged.
 *
 * @throws StartRejectedError for problems that no other server can solve, such as a disk that reports errors
 */
export async function diagnose<T>(recovery: Promise<Recovered<T>>): Promise<Diagnosis<T>> {
  try {
    const recovered = await recovery;
    return {
      recovered,
      damage: lostSnapshot(recovered) ?? zeroedSectors(recovered) ?? lostEpochEnd(recovered),
    };
  } catch (rejection) {
    if (!(rejection instanceof StartRejectedError)) throw rejection;
    const damage = damageOf(rejection);
    if (damage === undefined) throw rejection;
    return { recovered: undefined, damage, rejection };
  }
}

function damageOf(rejection: StartRejectedError): Damage | undefined {
  const { reason, file, cause } = rejection;
  if (cause !== undefined) return undefined;
  const finding = rejection.finding;
  if (reason === "snapshots-unreadable" || reason === "snapshot-missing") return { finding };
  if (reason !== "log-corrupt" && reason !== "log-gap") return undefined;
  return { finding, log: { path: file!, isGapBefore: reason === "log-gap", after: rejection.lastZxid } };
}

function lostEpochEnd({ epochGap }: Recovered<unknown>): Damage | undefined {
  if (epochGap === undefined) return undefined;
  return {
    finding:
      `txns seem to be missing between ${zxidText(epochGap.after)} and the next epoch in ${epochGap.path}, because ` +
      "the tree does not have the logged digest from there on. An earlier log file may have been cut or deleted.",
    suspectAfter: epochGap.after,
    log: { path: epochGap.path, isGapBefore: true, after: epochGap.after },
  };
}

/** An older snapshot can replace a damaged one only if the log reaches at least as far as the damaged one did. */
function lostSnapshot({ skippedSnapshots, lastZxid }: Recovered<unknown>): Damage | undefined {
  const lost = skippedSnapshots.find(({ zxid, wasComplete }) => wasComplete && zxid > lastZxid);
  if (lost === undefined) return undefined;
  if (lost.obstacle !== undefined) throw rejectObstacle(lost);
  return {
    finding: `${lost.file} cannot be used: ${lost.reason}. The other files reach only to ${zxidText(lastZxid)}.`,
  };
}

function zeroedSectors({ zeroed, lastZxid, logTail }: Recovered<unknown>): Damage | undefined {
  if (zeroed === undefined) return undefined;
  const log = { path: zeroed.path, isGapBefore: false };
  const finding =
    `the transaction log ${zeroed.path} has zeroed sectors in the record at offset ${zeroed.offset}, and intact ` +
    `records after them. Txns up to ${zxidText(zeroed.after)} are readable.`;
  // A torn write is cut off before the next append, so zeros that a later file follows are certainly damage.
  if (zeroed.after !== lastZxid) return { finding, log };
  const caveat =
    "A power failure can cause this, but so can a bad disk, so the later txns are not dropped before the other " +
    "servers have been queried.";
  return { finding: `${finding} ${caveat}`, log, tornTail: logTail };
}
