import { totalmem } from "node:os";
import { cgroupsOf, type ReadText } from "../../base/cgroups.ts";
import { memoryLimits, readText } from "../../base/memory-limits.ts";

/** A cgroup of version 1 applies this limit only while the whole machine is short of memory, so it is ignored. */
const SOFT_LIMIT = "memory.soft_limit_in_bytes";

/** The memory that this process can have: that of the machine, or the hard limit of its container. */
export function machineMemoryBytes(read: ReadText = readText): number {
  return Math.min(totalmem(), hardLimitBytes(read, process.constrainedMemory?.()));
}

/**
 * The lowest hard limit of this process's cgroup and its ancestors, or Infinity.
 *
 * @param constrainedBytes Node's figure, which also knows resource limits and other systems. It misses the limit of a
 *   pod or a systemd slice, and reports a soft limit as if the kernel enforced it.
 */
export function hardLimitBytes(read: ReadText, constrainedBytes = 0): number {
  const lowest = Math.min(...memoryLimits(read).map(({ bytes }) => bytes));
  if (constrainedBytes === 0 || constrainedBytes >= lowest) return lowest;
  const isSoft = [...cgroupsOf("memory", read)].some(
    ({ version, text }) => version === 1 && Number(text(SOFT_LIMIT)) === constrainedBytes,
  );
  return isSoft ? lowest : constrainedBytes;
}
