import { expect, it } from "vitest";
import { inParallel } from "../../../src/base/concurrency.ts";

it("respects the limit, and returns the results in the order of the items", async () => {
  let running = 0;
  let peak = 0;
  const task = async (turns: number): Promise<number> => {
    peak = Math.max(peak, ++running);
    for (let turn = 0; turn < turns; turn++) await null;
    running--;
    return turns;
  };
  expect(await inParallel([9, 1, 5, 2, 1], task, 2)).toEqual([9, 1, 5, 2, 1]);
  expect(peak).toBe(2);
});

it("starts no task after a failure", async () => {
  const started: number[] = [];
  const task = async (item: number): Promise<void> => {
    started.push(item);
    if (item === 1) throw new Error("failed");
  };
  await expect(inParallel([1, 2, 3, 4], task, 2)).rejects.toThrow("failed");
  expect(started).toEqual([1, 2]);
});

it("starts no task after one has thrown synchronously", async () => {
  const started: number[] = [];
  const task = (item: number): Promise<void> => {
    started.push(item);
    if (item === 2) throw new Error("failed");
    return Promise.resolve();
  };
  await expect(inParallel([1, 2, 3, 4], task)).rejects.toThrow("failed");
  expect(started).toEqual([1, 2]);
});
