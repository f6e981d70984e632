import type { ChangeWatch } from "./change-watch.ts";

/** How often `refresh` runs without an event. A change of an ACL fires no watch. */
const POLL_MS = 5000;
const RETRY_MS = { first: 1000, max: 30_000 };

export interface Follower {
  /** Consumes the changes of the watch, and resolves with whether `react` has to run. */
  refresh(): Promise<boolean>;
  react(): Promise<void>;
  /** It may throw to end the loop. */
  onFailure(error: unknown, retryMs: number): void;
}

/** Refreshes and reacts in turn, at the start and after each burst of changes, until `signal` is aborted. */
export async function followChanges(
  watch: ChangeWatch,
  follower: Follower,
  signal: AbortSignal,
): Promise<void> {
  // An earlier process may have ended between its refresh and its reaction.
  let isDue = true;
  let retryMs = RETRY_MS.first;
  while (!signal.aborted) {
    let isRefreshed = false;
    let pauseMs = POLL_MS;
    const { events } = watch;
    try {
      await watch.start();
      if (await follower.refresh()) isDue = true;
      isRefreshed = true;
      if (isDue && !signal.aborted) await follower.react();
      isDue = false;
      retryMs = RETRY_MS.first;
    } catch (error) {
      if (signal.aborted) return;
      follower.onFailure(error, retryMs);
      pauseMs = retryMs;
      retryMs = Math.min(2 * retryMs, RETRY_MS.max);
    }
    // A failed refresh may leave its changes unconsumed, and is repeated at once only for a new event.
    if (isRefreshed ? !watch.hasChanges : watch.events === events) await watch.nextEvent(pauseMs, signal);
    await watch.endOfBurst(signal);
  }
}
