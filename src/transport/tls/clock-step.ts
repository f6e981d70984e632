import type { Clock } from "../../base/ports.ts";
import { performance } from "../../base/real-time.ts";

/** Smaller corrections are routine, and hardly ever change which certificates are valid. */
const STEP_MS = 60_000;

const PROCESS_CLOCK: Clock = { now: () => ({ elapsedMs: performance.now(), wallMs: Date.now() }) };

/**
 * Returns a test of whether the wall clock has been set since this call. The key and the issuers that a store yields
 * depend on the date, so a choice that was made with a wrong clock must be made again.
 */
export function clockStepDetector(clock: Clock = PROCESS_CLOCK): () => boolean {
  const offsetMs = (): number => {
    const { wallMs, elapsedMs } = clock.now();
    return wallMs - elapsedMs;
  };
  const initialMs = offsetMs();
  return () => Math.abs(offsetMs() - initialMs) > STEP_MS;
}
