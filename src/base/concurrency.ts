import { batches } from "./batches.ts";

/** For tasks of unknown size. Each reply may be a megabyte. */
const IN_FLIGHT_DEFAULT = 64;
/**
 * For requests whose replies have no data, or data of a known size. On a long link this number sets the speed. It is
 * the default of `globalOutstandingLimit`, so a server would take no more at a time.
 */
export const IN_FLIGHT_MAX = 1000;
const BYTES_IN_FLIGHT_MAX = 8 * 1024 * 1024;
/** The window advances in this many parts, so that the link stays busy while the replies of one part are handled. */
const WINDOW_PARTS = 4;

/** Requests each item of `source` while the one before is being used. `source` is not closed after an early exit. */
export async function* readAhead<T>(source: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
  const items = source[Symbol.asyncIterator]();
  for (let item = await items.next(); item.done !== true;) {
    const next = items.next();
    // A failure is reported when the consumer gets to this item, which it may never do.
    next.catch(() => {});
    yield item.value;
    item = await next;
  }
}

/**
 * Runs `task` on all items, at most `limit` at a time, and resolves with the results in order. Rejects with the first
 * error, and starts no further task after it.
 */
export async function inParallel<T, R>(
  items: Iterable<T>,
  task: (item: T) => Promise<R>,
  limit: number = IN_FLIGHT_DEFAULT,
): Promise<R[]> {
  const results: R[] = [];
  // Not async, so that a task that throws synchronously stops the others from starting.
  const collect = (item: T, index: number): Promise<void> =>
    task(item).then((result) => {
      results[index] = result;
    });
  await forEachInParallel(items, collect, limit);
  return results;
}

/**
 * Like {@link inParallel}, for items whose sizes are known. At most {@link IN_FLIGHT_MAX} items with 8 MiB are in
 * flight, or four if they are larger than 2 MiB.
 */
export async function inParallelBySize<T, R>(
  items: Iterable<T>,
  bytesOf: (item: T) => number,
  task: (item: T) => Promise<R>,
): Promise<R[]> {
  const part = { count: IN_FLIGHT_MAX / WINDOW_PARTS, bytes: BYTES_IN_FLIGHT_MAX / WINDOW_PARTS, bytesOf };
  const run = (batch: readonly T[]): Promise<R[]> => inParallel(batch, task, batch.length);
  return (await inParallel(batches(items, part), run, WINDOW_PARTS)).flat();
}

/** Like {@link inParallel}, but keeps no results, so that its memory does not grow with the number of items. */
export async function forEachInParallel<T>(
  items: Iterable<T>,
  task: (item: T, index: number) => Promise<unknown>,
  limit: number,
): Promise<void> {
  const waiting = items[Symbol.iterator]();
  let started = 0;
  let hasEnded = false;
  const worker = async (): Promise<void> => {
    try {
      while (!hasEnded) {
        const next = waiting.next();
        if (next.done === true) return;
        await task(next.value, started++);
      }
    } finally {
      hasEnded = true;
    }
  };
  const workers: Promise<void>[] = [];
  while (!hasEnded && workers.length < limit) workers.push(worker());
  await Promise.all(workers);
}
