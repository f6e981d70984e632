import type { Clock, Log, Timer } from "../../base/ports.ts";
import { repeat } from "../repeat.ts";

export interface StallMonitorOptions {
  readonly clock: Clock;
  readonly timer: Timer;
  readonly log: Log;
  /** `jvm.pause.sleep.time.ms`: the interval between checks for event-loop stalls. */
  readonly sampleMs: number;
  /** `jvm.pause.info-threshold.ms` and `jvm.pause.warn-threshold.ms`: longer stalls are logged at that level. */
  readonly infoMs: number;
  readonly warnMs: number;
  /** Every delay, in ms. */
  readonly observe: (delayMs: number) => void;
}

/**
 * Logs stalls of the event loop (`jvm.pause.monitor`), as Apache logs pauses of the JVM. Returns a function that stops
 * it.
 */
export function startStallMonitor(options: StallMonitorOptions): () => void {
  const { log, sampleMs, infoMs, warnMs, observe } = options;
  return repeat(options, sampleMs, (delayMs) => {
    observe(delayMs);
    if (delayMs > warnMs) log.warn({ delayMs, thresholdMs: warnMs }, "the event loop was stalled");
    else if (delayMs > infoMs) log.info({ delayMs, thresholdMs: infoMs }, "the event loop was stalled");
  });
}
