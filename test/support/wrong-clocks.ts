import type { Clock } from "../../src/base/ports.ts";

export const YEAR_MS = 365 * 86_400_000;

/** The wrong clocks that every feature must recover from. Each has a name, and its offset from the true time. */
export const WRONG_CLOCKS: readonly (readonly [string, (trueMs: number) => number])[] = [
  ["a year ahead", () => YEAR_MS],
  ["in 2000", (trueMs) => Date.parse("2000-01-01T00:00:00Z") - trueMs],
];

/** A real clock for a server in this process, whose wall time the test can step. */
export class SteppedClock implements Clock {
  offsetMs = 0;

  now(): ReturnType<Clock["now"]> {
    return { elapsedMs: Math.floor(performance.now()), wallMs: Date.now() + this.offsetMs };
  }
}
