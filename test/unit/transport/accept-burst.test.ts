import { expect, it } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { AcceptBurst, BURST_CONNECTIONS_MAX } from "../../../src/transport/accept-burst.ts";

/** `arrive` delivers that many connections, one per turn. */
function setUp() {
  const clock = new VirtualClock();
  const started: number[] = [];
  const burst = new AcceptBurst<number>(clock, (connection) => started.push(connection));
  let next = 1;
  const arrive = (count: number): void => {
    for (let i = 0; i < count; i++) {
      burst.add(next++);
      clock.runNext();
    }
  };
  return { clock, started, arrive };
}

it("starts connections together and in order, after the first turn without a new one", () => {
  const { clock, started, arrive } = setUp();
  arrive(3);
  expect(started).toEqual([]);
  clock.runNext();
  expect(started).toEqual([1, 2, 3]);
  expect(clock.runNext()).toBe(false);
});

it("does not wait for the end of a flood", () => {
  const { started, arrive } = setUp();
  arrive(2 * BURST_CONNECTIONS_MAX + 1);
  expect(started).toHaveLength(2 * BURST_CONNECTIONS_MAX);
});
