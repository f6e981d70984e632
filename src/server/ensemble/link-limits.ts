import type { MemoryBudget } from "../../core/memory/memory-budget.ts";

const MIB = 1024 * 1024;
/** The unit of the limits is `bufferBytesMax`, which is 1/64 of the memory. Without a budget, 2 GiB are assumed. */
const DEFAULT_BUFFER_BYTES = 32 * MIB;
/** A learner's queue may take this many times `bufferBytesMax`, which is an eighth of the memory. */
const QUEUE_BUFFERS = 8;
/** A queued packet is an object of about 128 bytes on the heap. A queue may take half as much heap as the tree. */
const TREE_HEAP_BYTES_PER_PACKET = 256;
const PACKETS_MIN = 100_000;
const WINDOW_BYTES_MAX = 4 * MIB;

/**
 * The limits that `LinkOutbox` applies to the output of one link between servers. The links to all followers queue the
 * same packet objects, as do those to all observers, so the memory does not grow with the number of learners.
 */
export interface LinkLimits {
  /** How much may wait for the peer before its link is closed. */
  readonly bytesMax: number;
  readonly packetsMax: number;
  /** How many bytes are passed to the socket at a time. They are not shared, because TLS copies them for each link. */
  readonly windowBytes: number;
}

/** Derives the limits from the memory of the process. */
export function linkLimitsFor(budget?: Pick<MemoryBudget, "bufferBytesMax" | "heapBytesMax">): LinkLimits {
  const { bufferBytesMax = DEFAULT_BUFFER_BYTES, heapBytesMax = Number.POSITIVE_INFINITY } = budget ?? {};
  return {
    bytesMax: QUEUE_BUFFERS * bufferBytesMax,
    packetsMax: Math.max(PACKETS_MIN, Math.floor(heapBytesMax / TREE_HEAP_BYTES_PER_PACKET)),
    windowBytes: Math.min(WINDOW_BYTES_MAX, Math.ceil(bufferBytesMax / 4)),
  };
}
