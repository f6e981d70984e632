import type { MetricsRegistry } from "../../metrics/metrics-registry.ts";
import { OVERLOAD_WAIT_MS } from "../../transport/admission/adaptive-queue.ts";
import type { WaitObserver } from "../../transport/admission/connection-admission.ts";
import type { ServicePorts } from "../host-ports.ts";

/** A storm is logged once in this time. */
export const SUMMARY_MS = 5_000;
/** The gauge covers at least this time, so that every scrape interval sees a storm. */
export const RECENT_MS = 60_000;

interface Storm {
  readonly beganMs: number;
  admitted: number;
  abandoned: number;
  longestMs: number;
}

/** Reports how long new connections wait for their handshakes and logins, in the metrics and the log. */
export class ConnectionWaits {
  readonly #ports: ServicePorts;
  readonly #summary: { add(waitMs: number): void };
  /** The periods with overload in the recent time. The last one is open while its summary is due. */
  #storms: Storm[] = [];
  #cancelSummary: (() => void) | undefined;

  constructor(ports: ServicePorts, registry: MetricsRegistry) {
    this.#ports = ports;
    this.#summary = registry.summary("connection_wait_time_ms");
    registry.registerGauges({
      recent_connection_wait_ms: () => Math.max(0, ...this.#recent().map(({ longestMs }) => longestMs)),
    });
  }

  /** Whether a connection has had to wait in the last few seconds. */
  get isOverloaded(): boolean {
    const sinceMs = this.#ports.clock.now().elapsedMs - 2 * SUMMARY_MS;
    return this.#storms.some(({ beganMs }) => beganMs > sinceMs);
  }

  readonly observe: WaitObserver = (waitMs, isAbandoned) => {
    this.#summary.add(Math.round(waitMs));
    if (this.#cancelSummary === undefined) {
      if (waitMs <= OVERLOAD_WAIT_MS) return;
      const beganMs = this.#ports.clock.now().elapsedMs;
      this.#storms = [...this.#recent(), { beganMs, admitted: 0, abandoned: 0, longestMs: 0 }];
      this.#cancelSummary = this.#ports.timer.after(SUMMARY_MS, () => this.flush());
    }
    const storm = this.#storms.at(-1)!;
    storm[isAbandoned ? "abandoned" : "admitted"]++;
    storm.longestMs = Math.max(storm.longestMs, Math.round(waitMs));
  };

  /** Logs the summary that is due, if any. */
  flush(): void {
    if (this.#cancelSummary === undefined) return;
    this.#cancelSummary();
    this.#cancelSummary = undefined;
    const { admitted, abandoned, longestMs } = this.#storms.at(-1)!;
    this.#ports.log[abandoned > 0 ? "warn" : "info"](
      { admitted, abandoned, longestWaitMs: longestMs },
      "clients have connected faster than this server's processor can admit them",
    );
  }

  #recent(): Storm[] {
    const sinceMs = this.#ports.clock.now().elapsedMs - RECENT_MS - SUMMARY_MS;
    return this.#storms.filter(({ beganMs }) => beganMs > sinceMs);
  }
}
