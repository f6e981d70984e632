import {
  acknowledgedIn,
  disksOf,
  findIncomplete,
  mayStopForSafety,
  mayWaitForVoter,
  missingFrom,
  QUORUM,
  type RecoveryObservations,
  type RuleViolation,
} from "./observations.ts";

/** Rule 3: if a quorum runs and its members together hold every record, each of them serves all acknowledged writes. */
export function checkRepairWhenPossible(
  observations: RecoveryObservations,
  index: number,
): RuleViolation | undefined {
  const phase = observations.phases[index]!;
  const disks = disksOf(observations, phase.running);
  const acknowledged = acknowledgedIn(observations);
  if (disks.filter(({ condition }) => condition !== "non-voting").length < QUORUM) return undefined;
  // No record can prove where a lost log has ended, so such a member needs a leader, and rule 2 decides.
  if (disks.some(({ condition }) => condition === "lost")) return undefined;
  if (!acknowledged.every((id) => disks.some(({ records }) => records.includes(id)))) return undefined;
  // Once a quorum has served without some of the records there are two histories, and rule 1 decides.
  const earlier = observations.phases.slice(0, index).flatMap(({ services }) => services);
  if (earlier.some(({ writes }) => missingFrom(writes, acknowledged).length > 0)) return undefined;
  if (
    phase.final.length === 0 &&
    (mayStopForSafety(observations, index) || mayWaitForVoter(observations, index))
  )
    return undefined;
  return findIncomplete(observations, phase, phase.running);
}
