/** Whether a bigger figure is the better one. */
export type Better = "higher" | "lower";

export interface Spread {
  readonly min: number;
  readonly median: number;
  readonly max: number;
}

/** The median, which is the mean of the middle two for an even count. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  if (sorted.length === 0) return Number.NaN;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** The median of ratios. For an even count it takes the geometric mean, so that 10 and 1/10 make 1 and not 5. */
export function medianRatio(ratios: readonly number[]): number {
  return ratios.length % 2 === 1 ? median(ratios) : Math.exp(median(ratios.map(Math.log)));
}

export function spread(values: readonly number[]): Spread {
  return { min: Math.min(...values), median: median(values), max: Math.max(...values) };
}

/** How many times better `ours` is than `theirs`: above 1 always means that we are better. */
export function ratio(ours: number, theirs: number, better: Better): number {
  return better === "higher" ? ours / theirs : theirs / ours;
}

/**
 * Computes one ratio per round. Comparing consecutive measurements makes a slow period of the machine affect both
 * sides.
 */
export function pairRatios(ours: readonly number[], theirs: readonly number[], better: Better): number[] {
  const count = Math.min(ours.length, theirs.length);
  return Array.from({ length: count }, (_, i) => ratio(ours[i]!, theirs[i]!, better));
}
