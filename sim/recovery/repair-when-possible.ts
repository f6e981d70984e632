import {
  acknowledgedIn,
  disksOf,
  findIncomplete,
  mayServeNothing,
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
  // No record can prove where a lost log has ended, so such a member needs a leader that the others elect.
  const disks = disksOf(observations, phase.running).filter(({ condition }) => condition !== "lost");
  const acknowledged = acknowledgedIn(observations);
  if (disks.filter(({ condition }) => condition !== "non-voting").length < QUORUM) return undefined;
  if (!acknowledged.every((id) => disks.some(({ records }) => records.includes(id)))) return undefined;
  // Once a quorum has served without some of the records there are two histories, and rule 1 decides.
  const earlier = observations.phases.slice(0, index).flatMap(({ services }) => services);
  if (earlier.some(({ writes }) => missingFrom(writes, acknowledged).length > 0)) return undefined;
  if (phase.final.length === 0 && mayServeNothing(observations, index)) return undefined;
  return findIncomplete(observations, phase, phase.running);
}
