import {
  acknowledgedIn,
  disksOf,
  findIncomplete,
  mayStopForSafety,
  missingFrom,
  QUORUM,
  type RecoveryHistory,
  type RuleViolation,
} from "./history.ts";

/** Rule 3: if a quorum runs and its members together hold every record, each of them serves all acknowledged writes. */
export function checkRepairWhenPossible(history: RecoveryHistory, index: number): RuleViolation | undefined {
  const phase = history.phases[index]!;
  const disks = disksOf(history, phase.running);
  const acknowledged = acknowledgedIn(history);
  if (disks.filter(({ condition }) => condition !== "non-voting").length < QUORUM) return undefined;
  if (!acknowledged.every((id) => disks.some(({ records }) => records.includes(id)))) return undefined;
  // Once a quorum has served without some of the records there are two histories, and rule 1 decides.
  const earlier = history.phases.slice(0, index).flatMap(({ services }) => services);
  if (earlier.some(({ writes }) => missingFrom(writes, acknowledged).length > 0)) return undefined;
  if (phase.final.length === 0 && mayStopForSafety(history, index)) return undefined;
  return findIncomplete(history, phase, phase.running);
}
