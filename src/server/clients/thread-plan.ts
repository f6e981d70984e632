import { readText } from "../../base/memory-limits.ts";
import { obstacleToReserving } from "../../base/thread-reservation.ts";
import { AUTOMATIC } from "../../config/value-type.ts";
import { changedAtMs } from "../../storage/node-disk.ts";
import type { ThreadPlan } from "../../transport/io-threads/client-threads.ts";
import { obstacleToThreads, threadProgram } from "../../transport/io-threads/thread-support.ts";
import { IO_THREAD_BYTES, type ProcessMemory } from "../memory/process-budget.ts";
import { usableProcessors } from "../usable-processors.ts";

/** A single thread only moves the work, and four take about as long for a request as the main thread does. */
const THREADS_MIN = 2;
const THREADS_MAX = 4;
/**
 * Automatic threads may take this share of the memory. It comes from the part that the tree leaves to clients, because
 * a lower limit for the tree could reject the writes of a server that has only been upgraded.
 */
const MEMORY_SHARE = 1 / 16;

/** The number of threads that `ioThreads=auto` starts for many clients. One processor is left to the main thread. */
export function automaticThreads(processors: number, memoryBytes: number): number {
  const count = Math.floor(
    Math.min(THREADS_MAX, processors - 1, (memoryBytes * MEMORY_SHARE) / IO_THREAD_BYTES),
  );
  return count < THREADS_MIN ? 0 : count;
}

/** Returns undefined if the main thread serves all clients. */
export function planThreads(
  ioThreads: number,
  { arbiter, bytes }: ProcessMemory,
  processors: () => number = usableProcessors,
): ThreadPlan | undefined {
  if (ioThreads === 0) return undefined;
  if (ioThreads !== AUTOMATIC) return { count: ioThreads, isAutomatic: false, obstacle: obstacleToThreads };
  const count = obstacleToThreads() === undefined ? automaticThreads(processors(), bytes) : 0;
  if (count === 0) return undefined;
  // npm may give the files of all releases the same time of modification, but not the same time of change.
  const installedMs = changedAtMs(threadProgram());
  const obstacle = (): string | undefined => {
    // A thread of another release could misread the main thread's commands.
    if (changedAtMs(threadProgram()) !== installedMs)
      return "its program files have changed since it started";
    if (arbiter.freeBytes() < count * IO_THREAD_BYTES) return "it has too little free memory";
    return obstacleToReserving(readText);
  };
  return { count, isAutomatic: true, obstacle };
}
