import { expect, it } from "vitest";
import { inParallel, inParallelBySize, readAhead } from "../../../src/base/concurrency.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";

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

it.each([
  [0, 1000],
  [2 ** 20, 8],
  [2 ** 23, 4],
])("with items of %i bytes, keeps %i in flight", async (bytes, count) => {
  const calls = new HeldCalls();
  const items = Array.from({ length: count + 1 }, (_, n) => n);
  await hasSettled(inParallelBySize(items, () => bytes, calls.call));
  expect(calls.count).toBe(count);
  expect(
    await inParallelBySize(
      items,
      () => bytes,
      async (item) => item,
    ),
  ).toEqual(items);
});

it("reads one item ahead, and reports its failure only when the consumer gets there", async () => {
  const reads = new HeldCalls();
  async function* source() {
    yield "first";
    for (;;) yield await reads.call();
  }
  const items = readAhead(source());
  expect([(await items.next()).value, reads.count]).toEqual(["first", 1]);
  await reads.reject(0, new Error("failed"));
  await expect(items.next()).rejects.toThrow("failed");
});
