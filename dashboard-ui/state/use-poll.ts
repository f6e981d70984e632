import { signal } from "@preact/signals";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Failure } from "../../src/dashboard/shared/api.ts";
import { failureOf, token } from "./api.ts";

/** The last value that was loaded, and the failure of the last attempt. */
export interface Polled<T> {
  readonly value?: T | undefined;
  readonly failure?: Failure | undefined;
}

/** The interval of something that is loaded only once, unless that fails. */
export const ONCE = Number.POSITIVE_INFINITY;
const RETRY_MS = 3000;

/** The pause after a reading of `cost` znodes, so that one table asks for at most 1,000 znodes a second. */
export function pauseAfter(cost: number | undefined, leastMs: number): number {
  return Math.max(leastMs, cost ?? 0);
}

/** Counts the calls of {@link reloadAll}. */
export const revision = signal(0);
const isHidden = signal(document.hidden);
document.addEventListener("visibilitychange", () => (isHidden.value = document.hidden));

/** Loads everything on the page again now, as after a write. */
export function reloadAll(): void {
  revision.value++;
}

/**
 * Loads a value now, whenever the sign-in or one of `inputs` changes, and `interval` ms after each response. A hidden
 * tab loads nothing, so that a forgotten tab puts no load on the servers. `outdated` is aborted when nobody waits for
 * the value any more, so that a costly call can end.
 */
export function usePoll<T>(
  load: (previous: T | undefined, outdated: AbortSignal) => Promise<T>,
  interval: number | ((value: T | undefined) => number),
  inputs: readonly unknown[] = [],
): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>({});
  const latest = useRef({ load, value: polled.value });
  latest.current.load = load;
  // A layout effect sends the first request before the browser paints, and not a frame later.
  useLayoutEffect(() => {
    const outdated = new AbortController();
    let timer: number | undefined;
    const run = async (): Promise<void> => {
      const { value: previous } = latest.current;
      const result: Polled<T> = await latest.current.load(previous, outdated.signal).then(
        (value) => ({ value }),
        (error) => ({ value: previous, failure: failureOf(error) }),
      );
      if (outdated.signal.aborted) return;
      latest.current.value = result.value;
      setPolled(result);
      const intervalMs = typeof interval === "number" ? interval : interval(result.value);
      const delayMs = result.failure ? Math.min(intervalMs * 2, RETRY_MS) : intervalMs;
      if (delayMs !== ONCE) timer = setTimeout(run, delayMs);
    };
    if (!isHidden.value) void run();
    return () => {
      outdated.abort();
      clearTimeout(timer);
    };
  }, [revision.value, isHidden.value, token.value, ...inputs]);
  return polled;
}
