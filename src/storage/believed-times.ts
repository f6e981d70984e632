/** Stored times can come from another member's clock, so one that is this far ahead still counts as the present. */
export const CLOCK_TOLERANCE_MS = 60_000;

/**
 * Corrects the times of files for deciding their age. A time is not believed if it is unknown, lies in the future, or is
 * before that of an earlier file. The next believed time replaces it, or else the present, so a wrong clock that has
 * been corrected neither makes a file look older nor keeps it for good.
 *
 * @param timesMs in the order in which the files were written
 */
export function believedTimes(timesMs: readonly (number | undefined)[], nowMs: number): number[] {
  let latestMs = Number.NEGATIVE_INFINITY;
  const believed = timesMs.map((timeMs) => {
    if (timeMs === undefined || timeMs > nowMs + CLOCK_TOLERANCE_MS || timeMs < latestMs) return undefined;
    latestMs = timeMs;
    return timeMs;
  });
  let nextMs = nowMs;
  return believed
    .reverse()
    .map((timeMs) => {
      nextMs = timeMs ?? nextMs;
      return nextMs;
    })
    .reverse();
}
