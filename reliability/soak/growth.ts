import { median } from "../../test/support/figures/statistics.ts";

/** The part of a series in which heaps and compiled code reach their steady size. */
const WARM_UP = 1 / 12;

/**
 * Returns the medians of the quarter after the warm-up, and of the last quarter. Medians ignore the peaks of garbage
 * collection and snapshots.
 */
export function earlyAndLate(values: readonly number[]): [early: number, late: number] {
  const quarter = Math.ceil(values.length / 4);
  const start = Math.ceil(values.length * WARM_UP);
  return [median(values.slice(start, start + quarter)), median(values.slice(-quarter))];
}

/** Whether a series has grown by at most `share` of its early level. A series that is too short to tell is not flat. */
export function isFlat(values: readonly number[], share: number): boolean {
  if (values.length < 4) return false;
  const [early, late] = earlyAndLate(values);
  return late <= early * (1 + share);
}
