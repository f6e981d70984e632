const TICK_MS = 2000;
const SYNC_LIMIT_MS = 10_000;

/** The manual's bound for the release of a dead client's locks, with the sample timing (session-leases.md). */
export function releaseBoundMs(timeoutMs: number): number {
  return 2 * timeoutMs + 3 * SYNC_LIMIT_MS + 8 * TICK_MS;
}
