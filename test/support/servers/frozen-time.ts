import { vi } from "vitest";

/**
 * Freezes time for the clients and recipes in this process until the test advances it, so that no deadline passes while
 * the test waits. Sockets, disks and test servers keep running. Create it before the clients, because existing ones
 * have already read the clock.
 */
export class FrozenTime implements Disposable {
  constructor() {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  }

  /** Runs the timers that are due by then, in order. */
  pass(ms: number): void {
    vi.advanceTimersByTime(ms);
  }

  [Symbol.dispose](): void {
    vi.useRealTimers();
  }
}
