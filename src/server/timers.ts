import type { Timer } from "../base/ports.ts";
import type { TimePorts } from "./host-ports.ts";

export function sleep(timer: Timer, delayMs: number): Promise<void> {
  return new Promise((resolve) => timer.after(delayMs, resolve));
}

export function nextTurn(timer: Timer): Promise<void> {
  return new Promise((resolve) => timer.soon(resolve));
}

/** Waits up to `limitMs` for `work`, and returns whether it was done in time. */
export function within(timer: Timer, limitMs: number, work: Promise<void>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = timer.after(limitMs, () => resolve(false));
    work.then(() => {
      cancel();
      resolve(true);
    }, reject);
  });
}

/**
 * Calls `action` every `intervalMs`, with the number of ms by which the call is late. That is how long the event loop
 * was blocked. Returns a function that stops the calls.
 */
export function repeat(
  { clock, timer }: TimePorts,
  intervalMs: number,
  action: (lateMs: number) => void,
): () => void {
  let cancel: () => void;
  const arm = (fromMs: number): void => {
    cancel = timer.after(intervalMs, () => {
      const nowMs = clock.now().elapsedMs;
      arm(nowMs);
      action(Math.max(0, nowMs - fromMs - intervalMs));
    });
  };
  arm(clock.now().elapsedMs);
  return () => cancel();
}
