import type { MemoryBudget } from "../../core/memory/memory-budget.ts";

const MIB = 1024 * 1024;
/** The buffer size of a machine with 2 GiB, for a host without a budget. */
const DEFAULT_BUFFER_BYTES = 32 * MIB;
/** A learner's queue may take this many buffers, which is an eighth of the memory. */
const QUEUE_BUFFERS = 8;
/** A queued packet is an object of about 128 bytes on the heap. A queue may take half as much heap as the tree. */
const TREE_HEAP_BYTES_PER_PACKET = 256;
const PACKETS_MIN = 100_000;
const WINDOW_BYTES_MAX = 4 * MIB;

/**
 * The limits of the output of one link. Links to learners of one kind queue the same packet objects, so the memory does
 * not grow with their number.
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
