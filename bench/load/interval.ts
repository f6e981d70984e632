import { ownBusySeconds, processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { LoadResult } from "./jobs.ts";
import type { LatencyHistogram } from "./latency-histogram.ts";

/** A measured interval. It reads the clocks at the start and returns the differences at the end. */
export class Interval {
  readonly #serverPids: readonly number[];
  readonly #startedAt: number = performance.now();
  readonly #serverCpu: number;
  readonly #loadBusy = ownBusySeconds();

  constructor(serverPids: readonly number[]) {
    this.#serverPids = serverPids;
    this.#serverCpu = cpuSecondsOf(serverPids);
  }

  /** @param count what was completed since the start */
  end(count: number, histogram: LatencyHistogram): LoadResult {
    const seconds = (performance.now() - this.#startedAt) / 1000;
    const serverCpu = cpuSecondsOf(this.#serverPids) - this.#serverCpu;
    const loadBusy = ownBusySeconds() - this.#loadBusy;
    return { count, seconds, latency: histogram.samples, serverCpu, loadBusy };
  }
}

function cpuSecondsOf(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + processCpuSeconds(pid), 0);
}

export function wait(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
