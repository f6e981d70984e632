import { originOf } from "./compare-histories.ts";
import { type EpochName, hasEpoch, type Lineage, mayHaveJoined } from "./lineage.ts";

/**
 * The voters that may hold acknowledged txns which this history lacks. There can be such txns if the lineage
 * (`lineage.ts`) has an *unverified* epoch, whose quorum needed a member that had lost its data. The result lists the
 * voters that are not known to have compared their histories with this one since then. The result is only reported to
 * operators, and no decision of the protocol depends on it.
 *
 * @param seen the last epoch in which each server was seen with this history
 */
export function unverifiedVoters(
  lineage: Lineage,
  seen: ReadonlyMap<number, EpochName>,
  voters: Iterable<number>,
): number[] {
  // The first epoch of every new ensemble is marked as unverified too, so it is left out.
  const origin = originOf(lineage);
  const unverified = lineage.epochs.findLast((start) => start.isUnverified && start !== origin);
  if (unverified === undefined) return [];
  const hasReturned = (sid: number): boolean => {
    const last = seen.get(sid);
    return last !== undefined && last.epoch >= unverified.epoch && hasEpoch(lineage, last);
  };
  return [...voters].filter((sid) => mayHaveJoined(lineage, sid) && !hasReturned(sid));
}
