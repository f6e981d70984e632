import type { LogConfig } from "../../config/config.ts";
import type { ServicePorts } from "../host-ports.ts";
import { repeat } from "../timers.ts";

/**
 * Logs stalls of the event loop (`jvm.pause.monitor`), as Apache logs pauses of the JVM. Returns a function that stops
 * it.
 *
 * @param observe receives every delay, in ms
 */
export function startStallMonitor(
  config: Pick<LogConfig, "stallSampleMs" | "stallInfoMs" | "stallWarnMs">,
  ports: ServicePorts,
  observe: (delayMs: number) => void,
): () => void {
  const { stallSampleMs, stallInfoMs: infoMs, stallWarnMs: warnMs } = config;
  const { log } = ports;
  return repeat(ports, stallSampleMs, (delayMs) => {
    observe(delayMs);
    if (delayMs > warnMs) log.warn({ delayMs, thresholdMs: warnMs }, "the event loop was stalled");
    else if (delayMs > infoMs) log.info({ delayMs, thresholdMs: infoMs }, "the event loop was stalled");
  });
}
