import { inParallel, inParallelBySize } from "../../base/concurrency.ts";

/**
 * Runs tasks in parallel. It rejects only after those in flight have ended, so that none overlaps with a retry.
 * @param bytesOf lets more of them run at a time, if their sizes are known
 */
export async function forEachSettled<T>(
  items: Iterable<T>,
  task: (item: T) => Promise<unknown>,
  bytesOf?: (item: T) => number,
): Promise<void> {
  const failures: unknown[] = [];
  const run = async (item: T): Promise<void> => {
    if (failures.length === 0) await task(item).catch((error: unknown) => failures.push(error));
  };
  await (bytesOf === undefined ? inParallel(items, run) : inParallelBySize(items, bytesOf, run));
  if (failures.length > 0) throw failures[0];
}
