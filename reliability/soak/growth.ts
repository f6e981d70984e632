import { median } from "../../test/support/figures/statistics.ts";

/**
 * Returns the medians of the second and of the last quarter of a series. The first quarter is the warm-up, and medians
 * ignore the peaks of garbage collection and snapshots.
 */
export function earlyAndLate(values: readonly number[]): [early: number, late: number] {
  const quarter = Math.ceil(values.length / 4);
  return [median(values.slice(quarter, 2 * quarter)), median(values.slice(-quarter))];
}

/** Whether a series has grown by at most `share` of its early level. A series that is too short to tell is not flat. */
export function isFlat(values: readonly number[], share: number): boolean {
  if (values.length < 4) return false;
  const [early, late] = earlyAndLate(values);
  return late <= early * (1 + share);
}
