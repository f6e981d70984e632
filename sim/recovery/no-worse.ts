import {
  acknowledgedIn,
  findIncomplete,
  mayStopForSafety,
  mayWaitForVoter,
  missingFrom,
  prefixOf,
  QUORUM,
  type RecoveryObservations,
  type RuleViolation,
} from "./observations.ts";

/**
 * Rule 2: whenever servers without self-repair would recover all acknowledged data, these servers do too.
 *
 * The model of such servers is Apache's election, with torn logs cut at their first hole. A damaged member fails
 * to start, and so does one without its newest log, with which Apache can lose an acknowledged write.
 * Every other one votes with the txns before its first hole, unless it has `db.autocreate=false` and no data.
 * The first quorum elects the highest epoch and zxid, and all later members adopt that leader's data.
 */
export function checkNoWorse(observations: RecoveryObservations, index: number): RuleViolation | undefined {
  const diskOf = (sid: number) => observations.disks[sid - 1]!;
  const starts = (sid: number): boolean => !["damaged", "lost"].includes(diskOf(sid).condition);
  const votes = (sid: number): boolean => starts(sid) && diskOf(sid).condition !== "non-voting";
  const voterSets = observations.phases
    .slice(0, index + 1)
    .map(({ running }) => running.filter(votes).map(diskOf))
    .find((voters) => voters.length >= QUORUM);
  // A member with a gap would start, and serve a tree without those txns.
  if (voterSets === undefined || voterSets.some(({ condition }) => condition === "gap")) return undefined;
  const [leader] = voterSets
    .map((disk) => ({ epoch: disk.epoch, txns: prefixOf(observations, disk) }))
    .sort((a, b) => b.epoch - a.epoch || b.txns.length - a.txns.length);
  if (missingFrom(leader!.txns, acknowledgedIn(observations)).length > 0) return undefined;
  const phase = observations.phases[index]!;
  if (
    phase.final.length === 0 &&
    (mayStopForSafety(observations, index) || mayWaitForVoter(observations, index))
  )
    return undefined;
  const expected = phase.running.filter((sid) => starts(sid) && diskOf(sid).condition !== "gap");
  return expected.filter(votes).length < QUORUM ? undefined : findIncomplete(observations, phase, expected);
}
