import { expect, test } from "vitest";
import { PingHabit } from "../../../src/protocol/flow-control.ts";

/** A ping within 100 ms may have crossed the first reply, and more than 320 ms are a gap. */
const TIMEOUT_MS = 1600;

test.each([
  ["replied 0, pinged 100", false],
  ["replied 0, replied 100, pinged 101", true],
  ["replied 0, pinged 321", false],
  ["replied 0, replied 300, pinged 600", true],
  ["replied 0, replied 400, pinged 450", false],
  ["replied 0, pinged 200, pinged 900", true],
  ["replied 0, pinged 200, requested", false],
  ["replied 0, requested, pinged 200", false],
  ["replied 0, requested, replied 150, pinged 200", false],
])("after %j, the client pings while it receives: %s", (steps, expected) => {
  const habit = new PingHabit();
  for (const [event, ms] of steps.split(", ").map((step) => step.split(" ")))
    habit[event as "replied" | "pinged" | "requested"](Number(ms), TIMEOUT_MS);
  expect(habit.pingsWhileReceiving).toBe(expected);
});
