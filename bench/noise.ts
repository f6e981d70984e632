import { cpus } from "node:os";
import { otherProgramsSeconds, stealSeconds } from "../test/support/processes/proc.ts";
import type { Caveats } from "./report.ts";

const POLL_INTERVAL_MS = 3000;
const PROCESSORS = cpus().length;

/** Returns a function that reports the share of all CPUs that a counter of CPU seconds has used since its last call. */
function shareMeter(read: () => number): () => number {
  let last = { seconds: read(), atMs: performance.now() };
  return () => {
    const before = last;
    last = { seconds: read(), atMs: performance.now() };
    // In a very short interval, a single clock tick would be a large share.
    const elapsedSeconds = Math.max(1, (last.atMs - before.atMs) / 1000);
    return (last.seconds - before.seconds) / elapsedSeconds / PROCESSORS;
  };
}

/** Monitors other activity on the machine during a workload. */
export class Noise implements Disposable {
  readonly #others = shareMeter(() => otherProgramsSeconds(process.pid));
  readonly #steal = shareMeter(stealSeconds);
  readonly #otherShares = [0];
  readonly #timer = setInterval(() => this.#otherShares.push(this.#others()), POLL_INTERVAL_MS);

  /** Returns the observations. Call it once, at the end. */
  caveats(): Caveats {
    return { otherCpuShare: Math.max(...this.#otherShares, this.#others()), stealShare: this.#steal() };
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
