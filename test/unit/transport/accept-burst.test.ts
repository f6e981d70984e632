import { expect, it } from "vitest";
import { VirtualClock } from "../../../sim/virtual-clock.ts";
import { AcceptBurst, BURST_CONNECTIONS_MAX } from "../../../src/transport/accept-burst.ts";

/** `arrive` lets that many connections come, one in each turn. */
function setUp() {
  const clock = new VirtualClock();
  const opened: number[] = [];
  const burst = new AcceptBurst<number>(clock, (connection) => opened.push(connection));
  let next = 1;
  const arrive = (count: number): void => {
    for (let i = 0; i < count; i++) {
      burst.add(next++);
      clock.runNext();
    }
  };
  return { clock, opened, burst, arrive };
}

it("opens connections together and in order, after the first turn without a new one", () => {
  const { clock, opened, arrive } = setUp();
  arrive(3);
  expect(opened).toEqual([]);
  clock.runNext();
  expect(opened).toEqual([1, 2, 3]);
  expect(clock.runNext()).toBe(false);
});

it("does not wait for the end of a flood", () => {
  const { opened, arrive } = setUp();
  arrive(2 * BURST_CONNECTIONS_MAX + 1);
  expect(opened).toHaveLength(2 * BURST_CONNECTIONS_MAX);
});

it("opens each connection once if it is flushed early", () => {
  const { clock, opened, burst, arrive } = setUp();
  arrive(2);
  burst.flush();
  expect(opened).toEqual([1, 2]);
  clock.runNext();
  expect(opened).toEqual([1, 2]);
});
