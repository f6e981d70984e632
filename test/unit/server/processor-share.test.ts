import { expect, it, vi } from "vitest";
import { nodeProcessorMs } from "../../../src/server/node-ports.ts";
import { ProcessorShare } from "../../../src/server/processor-share.ts";

/** Returns a function that runs one turn after an idle time, and returns the share. */
function meter(result = { share: 1 }) {
  let nowMs = 5000;
  let usedMs = 700;
  const processor = new ProcessorShare(() => usedMs, result);
  const turn = ({ turnMs = 0, processorMs = 0, idleMs = 0 }) => {
    nowMs += idleMs + turnMs;
    usedMs += processorMs;
    processor.turnEnded(turnMs, nowMs);
    return result.share;
  };
  turn({});
  return turn;
}

it("is the processor time of the latest 50 ms of work, however long the process was idle", () => {
  const turn = meter();
  expect(turn({ turnMs: 50, processorMs: 50 })).toBe(1);
  expect(turn({ turnMs: 49, processorMs: 4, idleMs: 300 })).toBe(1);
  expect(turn({ turnMs: 1, processorMs: 1, idleMs: 300 })).toBe(0.1);
  expect(turn({ turnMs: 400, processorMs: 20 })).toBe(0.05);
});

it("counts the time of overlapping turns once", () => {
  expect(meter()({ turnMs: 190, idleMs: -90, processorMs: 70 })).toBe(0.7);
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

it("replaces the share that was measured before a restore", () => {
  expect(meter({ share: 0.05 })({})).toBe(1);
});

it("uses the process's user and system time, in milliseconds", () => {
  const cpuUsage = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 7000, system: 500 });
  const usedMs = nodeProcessorMs();
  cpuUsage.mockRestore();
  expect(usedMs).toBe(7.5);
});
