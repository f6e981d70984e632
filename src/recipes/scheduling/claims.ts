/** The due times that have been claimed, as ascending ranges that include both ends. Most hold a single time. */
export type Claims = readonly (readonly [fromMs: number, toMs: number])[];

const RANGES_MAX = 64;
/** A machine whose due time is at most this far ahead of the ensemble's clock agrees with that clock. */
const SKEW_MS_MAX = 60_000;
/** A gap that is this many times as wide as the median may be the step of a wrong clock. */
const WIDE_GAP_FACTOR = 10;

export function isClaimed(claims: Claims, dueMs: number): boolean {
  return claims.some(([fromMs, toMs]) => fromMs <= dueMs && dueMs <= toMs);
}

/**
 * Whether a later due time has been claimed. Claims that lie ahead of the ensemble's clock do not count, or one machine
 * whose clock is a year fast would stop the job for a year.
 */
export function isSuperseded(claims: Claims, dueMs: number, ensembleMs: number): boolean {
  return claims.some(([fromMs]) => dueMs < fromMs && fromMs <= ensembleMs);
}

/**
 * Whether a machine is so far ahead that its claims would fill the record, and block the due times between them. The
 * last run must agree with the ensemble's clock, or a slow clock on the servers would stop the job.
 */
export function isEarly(claims: Claims, dueMs: number, ensembleMs: number, lastDueMs: number): boolean {
  const nowMs = Math.max(ensembleMs, lastDueMs);
  const ahead = claims.filter(([fromMs]) => nowMs < fromMs && fromMs < dueMs);
  return lastDueMs <= ensembleMs + SKEW_MS_MAX && ahead.length >= RANGES_MAX / 2;
}

/**
 * Whether a claimed due time has run long before its time, and others have run since or are claimed beyond it. That is
 * the trace of a clock that was fast, and the job pauses for as long as it was.
 * @param writtenMs when the record last changed, by the ensemble's clock
 */
export function hasRunEarly(dueMs: number, writtenMs: number, lastDueMs: number | undefined): boolean {
  return lastDueMs !== dueMs && writtenMs + SKEW_MS_MAX < dueMs;
}

/** Returns the start of the gap ahead of the ensemble's clock that {@link withClaim} closes, if it has to close one. */
export function blockedAfterMs(claims: Claims, dueMs: number, ensembleMs: number): number | undefined {
  const after = withClaim(claims, dueMs, ensembleMs);
  const starts = [dueMs, ...claims.map(([fromMs]) => fromMs)];
  const mergedMs = starts.find((startMs) => !after.some(([fromMs]) => fromMs === startMs));
  if (mergedMs === undefined || mergedMs <= ensembleMs) return undefined;
  return Math.max(...[dueMs, ...claims.flat()].filter((endMs) => endMs < mergedMs));
}

/** Adds a claim. Ranges are merged to bound the space, so no claim is ever forgotten, whatever the clocks say. */
export function withClaim(claims: Claims, dueMs: number, ensembleMs: number): Claims {
  const all = [...claims, [dueMs, dueMs] as const].sort(([a], [b]) => a - b);
  if (all.length <= RANGES_MAX) return all;
  // The due times in a closed gap cannot run. That is harmless in the past, and otherwise least harmful in the
  // narrowest gap that lies furthest ahead.
  const gaps = all.slice(1).map(([fromMs], at) => fromMs - all[at]![1]);
  // A wide gap stays open. It only seems to be in the past if the ensemble's clock has jumped over it.
  const medianMs = gaps.toSorted((a, b) => a - b)[gaps.length >> 1]!;
  const oldest = gaps.findIndex((gapMs) => gapMs <= WIDE_GAP_FACTOR * medianMs);
  const at = all[oldest + 1]![0] <= ensembleMs ? oldest : gaps.lastIndexOf(Math.min(...gaps));
  return all.toSpliced(at, 2, [all[at]![0], all[at + 1]![1]]);
}
