// The first machine to claim a due time runs it, so one that always fails and whose clock is ahead would get every run.
// A machine whose last run has failed therefore lets the others go first, until a run succeeds there.

/** The machines whose last run has failed or was lost. The latest failure is last. */
export type FailingMachines = readonly string[];

const MACHINES_MAX = 16;
/** The longest head start of the other machines. It must cover the differences between their schedulers. */
const HEAD_START_MS = 2000;
/** The longest wait, including the time by which this machine is ahead of the ensemble's clock. */
const WAIT_MS_MAX = 10_000;

/** Returns undefined for an empty list, which the record omits. */
export function withResult(
  failing: FailingMachines = [],
  machine: string,
  hasFailed: boolean,
): FailingMachines | undefined {
  const after = [...failing.filter((each) => each !== machine), ...(hasFailed ? [machine] : [])];
  return after.length === 0 ? undefined : after.slice(-MACHINES_MAX);
}

/**
 * Returns the share of the head start that a machine gives, from 0 to 1. The latest to fail gives most, so that all take
 * turns if all have failed.
 * @param hasFailed the result of this process's last run. It overrides the record, because processes may share a name.
 */
export function handicapOf(failing: FailingMachines = [], machine: string, hasFailed?: boolean): number {
  const at = failing.indexOf(machine);
  if (at < 0 || hasFailed === false) return hasFailed ? 1 : 0;
  return (at + (hasFailed ? 1 : 0.75)) / failing.length;
}

/**
 * Returns how long a failing machine waits before it claims, and whether it is too far ahead for that to help.
 * @param aheadMs by how much its clock or its due time is ahead of the ensemble's clock
 * @param limitMs the time after which its due time would be skipped
 */
export function waitOf(
  handicap: number,
  aheadMs: number,
  limitMs: number,
): { readonly ms: number; readonly isTooFarAhead: boolean } {
  const patienceMs = Math.min(WAIT_MS_MAX, limitMs / 2);
  const headStartMs = handicap * Math.min(HEAD_START_MS, patienceMs / 2);
  const isTooFarAhead = aheadMs + headStartMs > patienceMs;
  return { ms: headStartMs + (isTooFarAhead ? 0 : Math.max(0, aheadMs)), isTooFarAhead };
}
