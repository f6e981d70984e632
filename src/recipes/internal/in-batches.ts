/** The most calls that a recipe has in flight: enough for good throughput, but below the client's `pendingCallsMax`. */
const CALLS_MAX = 500;

/** Runs `work` for every element, one concurrent batch at a time, and resolves with the results in order. */
export async function inBatches<T, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < all.length; at += CALLS_MAX)
    results.push(...(await Promise.all(all.slice(at, at + CALLS_MAX).map(work))));
  return results;
}
