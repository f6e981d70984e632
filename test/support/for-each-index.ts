import { forEachInParallel } from "../../src/base/concurrency.ts";

/** Calls `task` for every index below `count`, at most `limit` at a time. */
export function forEachIndex(
  count: number,
  limit: number,
  task: (index: number) => Promise<unknown>,
): Promise<void> {
  return forEachInParallel(indexes(count), (index) => task(index), limit);
}

function* indexes(count: number): Generator<number> {
  for (let index = 0; index < count; index++) yield index;
}
