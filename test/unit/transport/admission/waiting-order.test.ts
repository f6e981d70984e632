import { expect, test } from "vitest";
import { AdaptiveQueue } from "../../../../src/transport/admission/adaptive-queue.ts";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";

test("the shortest abandoned wait decides who is overdue, not the latest", () => {
  const queue = new AdaptiveQueue();
  const waiters = [0, 0, 600, 900, 950].map((arrivedMs) => ({ arrivedMs }));
  for (const waiter of waiters.slice(0, 2)) queue.add(waiter);
  queue.abandon(waiters[0]!, 400);
  for (const waiter of waiters.slice(2)) queue.add(waiter);
  queue.abandon(waiters[1]!, 1000);
  expect(Array.from({ length: 3 }, () => queue.take(1000)!.arrivedMs)).toEqual([900, 950, 600]);
});

test("all output that waited for a row of connections leaves in order after it", () => {
  const due: (() => void)[] = [];
  const admission = new ConnectionAdmission(
    { soon: (callback) => void due.push(callback), after: () => () => {} },
    undefined,
    () => 0,
  );
  const sent: number[] = [];
  for (let turn = 0; turn < 6; turn++) {
    admission.accepted();
    if (turn >= 3) admission.outputTimer.soon(() => sent.push(turn));
    due.shift()!();
  }
  expect(sent).toEqual([]);
  due.shift()!();
  expect(sent).toEqual([3, 4, 5]);
});
