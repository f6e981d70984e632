import { expect, test, vi } from "vitest";
import { memoryCheck } from "../../../../src/cli/process/memory-check.ts";

const MIB = 2 ** 20;

/** A command of 100 MiB in a cgroup of 1 GiB, whose reserve is 64 MiB. */
function command() {
  const state = { nowMs: 0, ownMib: 100, neighbourMib: 0, limitMib: 1024 };
  const roomBytes = vi.fn(() => (state.limitMib - state.ownMib - state.neighbourMib) * MIB);
  const stop = vi.fn();
  // The error counts as reported, so that nothing is printed.
  const check = memoryCheck({ args: ["export"], hasReported: Int32Array.of(1) }, stop, {
    limits: () => [{ bytes: state.limitMib * MIB, roomBytes }],
    ownBytes: () => state.ownMib * MIB,
    nowMs: () => state.nowMs,
  });
  /** Returns the number of checks. */
  const run = (ms: number, mibPerSecond = 0): number => {
    let checks = 0;
    for (const endMs = state.nowMs + ms; state.nowMs < endMs && stop.mock.calls.length === 0; checks++) {
      const { pauseMs } = check();
      state.nowMs += pauseMs;
      state.ownMib += (mibPerSecond * pauseMs) / 1000;
    }
    return checks;
  };
  return { state, roomBytes, stop, run };
}

test.each([5000, 60_000])("a command that has not grown for %i ms is not ended for its neighbour", (ms) => {
  const { state, stop, run } = command();
  run(ms);
  state.neighbourMib = 910;
  run(60_000);
  state.ownMib += 5;
  run(60_000);
  expect(stop).not.toHaveBeenCalled();
});

test.each([
  [500, 0, 60],
  [0.05, 870, 35],
])(
  "one that grows by %d MiB a second beside %i MiB is ended with %i MiB left",
  (rate, neighbourMib, leftMib) => {
    const { state, stop, run, roomBytes } = command();
    run(neighbourMib === 0 ? 0 : 60_000);
    state.neighbourMib = neighbourMib;
    run(3_600_000, rate);
    expect(stop).toHaveBeenCalled();
    expect(roomBytes() / MIB).toBeGreaterThan(leftMib);
  },
);

test("a growing command obeys a limit that has been lowered", () => {
  const { state, stop, run } = command();
  run(100);
  state.limitMib = 256;
  run(10_000, 50);
  expect(stop).toHaveBeenCalledWith("exit");
  expect(state.ownMib).toBeLessThan(256);
});

test.each([300, 600, 780])(
  "a shell that grows after a pause, beside %i MiB, is ended in time",
  (neighbourMib) => {
    const { state, stop, run, roomBytes } = command();
    state.neighbourMib = neighbourMib;
    run(60_000);
    run(60_000, 700);
    expect(stop).toHaveBeenCalled();
    expect(roomBytes()).toBeGreaterThan(0);
  },
);

test.each([
  [4096, 60],
  [1024, 600],
])("an idle command within %i MiB reads only its own size, %i times a minute", (limitMib, checks) => {
  const { state, run, roomBytes } = command();
  Object.assign(state, { limitMib, neighbourMib: 850 });
  // The readings make garbage.
  run(12_000, 0.25);
  roomBytes.mockClear();
  expect(run(60_000)).toBe(checks);
  expect(roomBytes).not.toHaveBeenCalled();
});
