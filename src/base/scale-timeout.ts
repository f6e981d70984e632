const SAMPLE_TICK_MS = 2000;

/** Scales a timeout that suits the sample configuration with a longer `tickTime`, which declares a slower system. */
export function scaleTimeout(timeoutMs: number, tickMs: number = SAMPLE_TICK_MS): number {
  return Math.ceil(timeoutMs * Math.max(1, tickMs / SAMPLE_TICK_MS));
}
