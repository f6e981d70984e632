import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { QuerySlots } from "../../../../src/server/history/query-slots.ts";

const BUSY = { code: "BUSY" };

test("however many queries the teams send, two remain for the administrators", async () => {
  const clock = new VirtualClock();
  const slots = new QuerySlots(clock);
  const granted = Promise.allSettled(Array.from({ length: 10 }, () => slots.take(true)));
  for (let count = 0; count < 2; count++) await slots.take(false);
  const outcomes = (await clock.runUntil(granted)).map(({ status }) => status);
  expect(outcomes).toEqual([...Array(2).fill("fulfilled"), ...Array(8).fill("rejected")]);
  await expect(slots.take(false)).rejects.toMatchObject(BUSY);
});

test("the teams' queries take turns in the order of their arrival", async () => {
  const slots = new QuerySlots(new VirtualClock());
  const order: number[] = [];
  const run = async (id: number) => {
    const release = await slots.take(true);
    order.push(id);
    release();
  };
  await Promise.all([0, 1, 2, 3, 4].map(run));
  expect(order).toEqual([0, 1, 2, 3, 4]);
});

test("a team's query that finds all slots taken keeps no part of the share", async () => {
  const slots = new QuerySlots(new VirtualClock());
  const releases = await Promise.all([0, 1, 2, 3].map(() => slots.take(false)));
  for (let count = 0; count < 3; count++) await expect(slots.take(true)).rejects.toMatchObject(BUSY);
  for (const release of releases) release();
  await Promise.all([slots.take(true), slots.take(true)]);
});
