import { getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";
import { nodeFlags } from "../../config/node-flags.ts";

const MIB = 1024 * 1024;
/** The largest young generation that V8 chooses by itself. */
const YOUNG_BYTES_MAX = 192 * MIB;

/** The limit of V8's old generation in this thread. V8 ends the process when long-lived objects exceed it. */
export function oldGenerationBytes(memoryBytes: number): number {
  const bytes = oldGenerationOf(getHeapStatistics().heap_size_limit, nodeFlags(), memoryBytes);
  return Math.min(bytes, (resourceLimits.maxOldGenerationSizeMb ?? Number.POSITIVE_INFINITY) * MIB);
}

/**
 * Derives the limit of the old generation from `heapBytes`, because V8 reports only the sum of both generations. A flag
 * that sets the old generation gives the answer. Otherwise the young generation is estimated and subtracted: its size
 * depends on the version of V8 and on the machine.
 */
export function oldGenerationOf(heapBytes: number, flags: string, memoryBytes: number): number {
  const flag = (name: string): number => {
    const matches = flags.replaceAll("_", "-").matchAll(new RegExp(`--${name}[= ]"?([\\d.]+)`, "g"));
    return Number([...matches].at(-1)?.[1] ?? 0);
  };
  const setBytes =
    (flag("max-old-space-size-percentage") / 100) * memoryBytes || flag("max-old-space-size") * MIB;
  if (setBytes > 0 && setBytes < heapBytes) return Math.floor(setBytes);
  // The young generation consists of three semi-spaces.
  const youngBytes = 3 * flag("max-semi-space-size") * MIB || Math.min(YOUNG_BYTES_MAX, heapBytes / 6);
  return Math.floor(Math.max(heapBytes - youngBytes, heapBytes / 4));
}
