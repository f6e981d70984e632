import { inParallel } from "../../base/concurrency.ts";

/** Runs tasks in parallel. It rejects only after those in flight have ended, so that none overlaps with a retry. */
export async function forEachSettled<T>(
  items: Iterable<T>,
  task: (item: T) => Promise<unknown>,
): Promise<void> {
  const failures: unknown[] = [];
  await inParallel(items, async (item) => {
    if (failures.length === 0) await task(item).catch((error: unknown) => failures.push(error));
  });
  if (failures.length > 0) throw failures[0];
}
