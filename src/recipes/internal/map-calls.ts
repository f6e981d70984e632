import { inParallel } from "../../base/concurrency.ts";

/** The most calls that a recipe has in flight: enough for good throughput, but below the client's `pendingCallsMax`. */
const CALLS_MAX = 500;

/** Runs `work` for every element within that limit, and resolves with the results in order. */
export function mapCalls<T, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<R[]> {
  return inParallel(all, work, CALLS_MAX);
}
