import type { TimePorts } from "../host-ports.ts";

/** The part of the time that background work may take while the server is busy, and while it is not. */
const SHARE = { busy: 0.015, quiet: 0.5 };
/** A server is busy at this many requests a millisecond. */
const BUSY_RATE = 0.2;
/** Requests are counted over at least this time, so that a short lull does not count as quiet. */
const WINDOW_MS = 200;
/** A slice that was interrupted by a long stall must not delay the work for minutes. */
const PAUSE_MS_MAX = 2_000;

/** Limits background work to a share of the main thread's time, by pausing after each slice of it. */
export class WorkShare {
  isStopped = false;
  readonly #ports: TimePorts;
  readonly #requests: () => number;
  #window: { atMs: number; requests: number };
  #share = SHARE.busy;
  #wake = (): void => {};

  /** @param requests a counter that rises with the server's work for clients */
  constructor(ports: TimePorts, requests: () => number) {
    this.#ports = ports;
    this.#requests = requests;
    this.#window = { atMs: ports.clock.now().elapsedMs, requests: requests() };
  }

  /** Runs a slice of work, and resolves after the corresponding pause. Rejects after {@link stop}. */
  async run<T>(work: () => T): Promise<T> {
    const { clock, timer } = this.#ports;
    if (this.isStopped) throw new Error("the server is stopping");
    const beganMs = clock.now().elapsedMs;
    const result = work();
    const nowMs = clock.now().elapsedMs;
    const pauseMs = Math.min(PAUSE_MS_MAX, (nowMs - beganMs) * (1 / this.#shareAt(nowMs) - 1));
    await new Promise<void>((resolve) => {
      const cancel = timer.after(Math.ceil(pauseMs), resolve);
      this.#wake = () => resolve(cancel());
    });
    return result;
  }

  /** Ends the current pause, and rejects further work. */
  stop(): void {
    this.isStopped = true;
    this.#wake();
  }

  #shareAt(atMs: number): number {
    const elapsedMs = atMs - this.#window.atMs;
    if (elapsedMs < WINDOW_MS) return this.#share;
    const requests = this.#requests();
    this.#share =
      Math.abs(requests - this.#window.requests) >= BUSY_RATE * elapsedMs ? SHARE.busy : SHARE.quiet;
    this.#window = { atMs, requests };
    return this.#share;
  }
}
