import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { socketMeter } from "../../base/memory-limits.ts";
import { residentBytes } from "../../base/resident-bytes.ts";
import { untouchedBytes } from "../../core/tree/block-pool.ts";
import { collectGarbage, heapGrowingPercent, setHeapGrowth } from "./garbage-collector.ts";

const MIB = 1024 * 1024;
/** What Node.js allocates outside V8's accounts: stacks, the compiler, TLS and zlib. */
const NATIVE_BYTES = 32 * MIB;
/** The resident part of Node's executable, which the kernel can drop and read again. */
const EXECUTABLE_BYTES = 40 * MIB;
/** The share of the memory that the allocator may keep for reuse before it counts as used. */
const REUSABLE_SHARE = 1 / 32;

/** The memory that a process uses, including garbage. */
export interface MemoryUsage {
  readonly bytes: number;
  /** The part in the old generation of the JavaScript heap. */
  readonly heapBytes: number;
  /** The kernel's socket buffers, where they count towards the limit. They are not part of `bytes`. */
  readonly socketBytes?: number;
}

/** Measures a process and collects its garbage, for the `MemoryArbiter`. */
export interface MemoryMeter {
  measure(): MemoryUsage;
  /**
   * Runs a full garbage collection. V8 does not know the limit of the container, so it may let garbage grow beyond that
   * limit unless it is told to collect.
   */
  collect(): void;
  /** Collects only short-lived objects, which takes less than a millisecond. */
  collectYoung(): void;
  nowMs(): number;
}

/** Returns the meter of this process, which has `limitBytes` of memory. */
export function processMeter(limitBytes: number): MemoryMeter {
  const measureSockets = socketMeter();
  return {
    measure() {
      const socketBytes = measureSockets();
      const resident = (residentBytes() ?? 0) - EXECUTABLE_BYTES - limitBytes * REUSABLE_SHARE;
      // On Bun only the resident size counts. Bun walks its whole heap for the statistics, which would keep an idle
      // server busy.
      if (process.versions.bun !== undefined)
        return { bytes: Math.max(0, resident), heapBytes: 0, socketBytes };
      const { totalBytes, heapBytes } = measureAndPaceHeap(limitBytes);
      return { bytes: Math.max(totalBytes + NATIVE_BYTES, resident), heapBytes, socketBytes };
    },
    collect() {
      collectGarbage();
      // V8 frees the collected buffers in the background. A second, cheap collection waits until that has finished.
      collectGarbage({ type: "minor" });
    },
    collectYoung() {
      collectGarbage({ type: "minor" });
      // The heap's growth is adapted here too, because a burst of large values can be over before the next measurement.
      if (process.versions.bun === undefined) measureAndPaceHeap(limitBytes);
    },
    nowMs: () => performance.now(),
  };
}

/** Reads V8's accounts, and adapts the distance between full collections to them. */
function measureAndPaceHeap(limitBytes: number): { totalBytes: number; heapBytes: number } {
  const { total_heap_size: heapTotal, external_memory: external } = getHeapStatistics();
  const oldSpaces = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
  const heapBytes = oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0);
  const bufferBytes = external - untouchedBytes();
  setHeapGrowth(heapGrowingPercent(heapBytes, bufferBytes, limitBytes));
  return { totalBytes: heapTotal + bufferBytes, heapBytes };
}
