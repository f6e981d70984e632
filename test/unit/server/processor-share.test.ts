import { expect, it } from "vitest";
import { ProcessorShare } from "../../../src/server/processor-share.ts";

/** Returns a function that runs one turn after an idle time, and returns the share. */
function meter() {
  let [nowMs, usedMs, share] = [5000, 700, 1];
  const processor = new ProcessorShare(
    () => usedMs,
    (changed) => (share = changed),
  );
  const turn = ({ turnMs = 0, processorMs = 0, idleMs = 0 }) => {
    nowMs += idleMs + turnMs;
    usedMs += processorMs;
    processor.turnEnded(turnMs, nowMs);
    return share;
  };
  turn({});
  return turn;
}

it("is the processor time of the latest 100 ms of work, however long the process was idle", () => {
  const turn = meter();
  expect(turn({ turnMs: 100, processorMs: 100 })).toBe(1);
  expect(turn({ turnMs: 99, processorMs: 5, idleMs: 300 })).toBe(1);
  expect(turn({ turnMs: 1, processorMs: 5, idleMs: 300 })).toBe(0.1);
  expect(turn({ turnMs: 400, processorMs: 20 })).toBe(0.05);
});

it("is at most 1, although other threads use processor time too", () => {
  expect(meter()({ turnMs: 100, processorMs: 300 })).toBe(1);
});

it("does not fall on a nearly idle server whose system counts processor time coarsely", () => {
  const turn = meter();
  for (let second = 0; second < 200; second++) expect(turn({ turnMs: 1, idleMs: 999 })).toBe(1);
});

it.each([
  ["busy", { turnMs: 1000, processorMs: 1000 }],
  ["idle", { turnMs: 1, idleMs: 999 }],
])("doubles in each second after a long stall, on a server that is %s", (_, second) => {
  const turn = meter();
  expect(turn({ turnMs: 60_000, processorMs: 1 })).toBe(1 / 32);
  expect(Array.from({ length: 6 }, () => 32 * turn(second))).toEqual([2, 4, 8, 16, 32, 32]);
});
