import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { residentBytes } from "../../base/resident-bytes.ts";
import { untouchedBytes } from "../../core/tree/block-pool.ts";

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
}

/** Measures a process, and collects its garbage. */
export interface MemoryMeter {
  measure(): MemoryUsage;
  collect(): void;
  /** Collects only short-lived objects, which takes less than a millisecond. */
  collectYoung(): void;
  nowMs(): number;
}

type Collect = (options?: { readonly type: "minor" }) => void;

/** Returns the meter of this process, which has `limitBytes` of memory. */
export function processMeter(limitBytes: number): MemoryMeter {
  let collect: Collect | undefined;
  return {
    measure() {
      const { total_heap_size: heapTotal, external_memory: external } = getHeapStatistics();
      const resident = (residentBytes() ?? 0) - EXECUTABLE_BYTES - limitBytes * REUSABLE_SHARE;
      const oldSpaces = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith("new_"));
      return {
        bytes: Math.max(heapTotal + external - untouchedBytes() + NATIVE_BYTES, resident),
        heapBytes: oldSpaces.reduce((sum, space) => sum + space.space_used_size, 0),
      };
    },
    collect() {
      collect ??= collector();
      collect();
      // Buffers are freed in the background, and the next collection waits for that.
      collect({ type: "minor" });
    },
    collectYoung() {
      collect ??= collector();
      collect({ type: "minor" });
    },
    nowMs: () => performance.now(),
  };
}

/** V8 does not know the limit of the container, so it may let garbage grow beyond it unless it is told to collect. */
function collector(): Collect {
  const exposed = (globalThis as { gc?: Collect }).gc;
  if (exposed !== undefined) return exposed;
  try {
    setFlagsFromString("--expose-gc");
    const collect = runInNewContext("gc") as Collect;
    setFlagsFromString("--no-expose-gc");
    return collect;
  } catch {
    // Runtimes that imitate Node.js may not offer the collector. They collect by their own rules.
    return () => {};
  }
}
