// The exact limits of a turn and a round. The storms of connection-admission.test.ts only bound their effects.
import { expect, it, vi } from "vitest";
import { OVERLOAD_WAIT_MS } from "../../../../src/transport/admission/adaptive-queue.ts";
import {
  ConnectionAdmission,
  ENDS_PER_TURN_MAX,
  STARTS_PER_TURN,
} from "../../../../src/transport/admission/connection-admission.ts";
import {
  ADMISSION_MS_MAX,
  ADMISSION_SHARE,
  ReadRound,
} from "../../../../src/transport/admission/read-round.ts";

function eventLoop() {
  const due: (() => void)[] = [];
  const observe = vi.fn();
  let nowMs = 0;
  const admission = new ConnectionAdmission(
    { soon: (each) => due.push(each), after: () => () => {} },
    observe,
    () => nowMs,
  );
  const turn = (ms = 0): void => {
    nowMs += ms;
    for (const callback of due.splice(0)) callback();
  };
  return { admission, due, observe, turn };
}

it.each(["plain", "tls", "dial"] as const)("a turn starts a limited number of %s handshakes", (kind) => {
  const { admission, due, turn } = eventLoop();
  const start = vi.fn();
  for (let count = 0; count < 100; count++) admission.enqueue({ kind, start, setReading() {} });
  expect(due).toHaveLength(1);
  turn();
  turn();
  expect(start).toHaveBeenCalledTimes(STARTS_PER_TURN[kind]);
});

it.each([
  [OVERLOAD_WAIT_MS, false],
  [OVERLOAD_WAIT_MS + 1, true],
])("a wait of %i ms is reported once (as a delay: %s)", (waitMs, wasDelayed) => {
  const { admission, observe, turn } = eventLoop();
  const start = vi.fn();
  turn(1000);
  const [abandon, end] = [1, 2].map(() => admission.enqueue({ kind: "plain", start }));
  turn(10);
  abandon!();
  turn(waitMs - 10);
  end!();
  expect(start.mock.calls).toEqual([[wasDelayed]]);
  expect(observe.mock.calls).toEqual([
    [10, true],
    [waitMs, false],
  ]);
});

it.each([0, 1])("no connection stays paused after a turn with %i ends above the limit", (excess) => {
  const { admission, due, turn } = eventLoop();
  const reading: boolean[] = Array(ENDS_PER_TURN_MAX + 2).fill(true);
  const ends = reading.map((_, at) =>
    admission.enqueue({ kind: "tls", start() {}, setReading: (isReading) => (reading[at] = isReading) }),
  );
  while (due.length > 0) turn();
  for (const end of ends.slice(0, ENDS_PER_TURN_MAX + excess)) end();
  expect(reading.indexOf(false)).toBe(ENDS_PER_TURN_MAX + excess);
  turn();
  expect(reading).not.toContain(false);
});

it("after a long turn, accepting delays the output by at most half of the longest round", () => {
  const { admission, turn } = eventLoop();
  const output = vi.fn();
  const accept = (ms: number): void => {
    admission.accepted();
    turn(ms);
  };
  for (const ms of [0, 0, 0, 5000]) accept(ms);
  admission.outputTimer.soon(output);
  accept(ADMISSION_MS_MAX / 2 - 1);
  expect(output).not.toHaveBeenCalled();
  accept(1);
  expect(output).toHaveBeenCalledOnce();
});

it.each([
  [0, 10],
  [20, 20 * ADMISSION_SHARE],
  [5000, ADMISSION_MS_MAX],
])("after %i ms for connected clients, a round gives new ones %i ms", (servedMs, leftMs) => {
  const round = new ReadRound(1000);
  round.turnEnded(1000);
  expect(round.isServing).toBe(true);
  round.turnEnded(1000 + servedMs);
  const endMs = 1000 + servedMs + leftMs;
  expect([round.isServing, round.isOver(endMs - 1), round.isOver(endMs)]).toEqual([false, false, true]);
});
