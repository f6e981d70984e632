import type { ConnectionId } from "../connection-id.ts";

/** The memory that a tree holds, in bytes. */
export interface TreeMemory {
  /** What its znodes occupy. It is nearly the same on all members. */
  readonly usedBytes: number;
  /** What is allocated for it, including free slots between znodes. */
  readonly reservedBytes: number;
  /** The part of both that is on the JavaScript heap. */
  readonly heapBytes: number;
  /** How close it is to a fixed limit of its data structures, from 0 to 1. */
  readonly structureFullness: number;
}

/** A smaller reply never waits for memory. The advised size of a server allows this much for each connection. */
export const LARGE_REPLY_BYTES: number = 16 * 1024;

/** The memory for replies that clients have not taken yet, in the process and in the kernel. */
export interface OutputBudget {
  /** How much more output is known to fit. */
  readonly roomBytes: number;
  /**
   * Whether a large read has to wait, on top of `turnBytes` of output that has not been sent yet. If so, the host reports
   * the connection's next `outputTaken` only once there is room.
   */
  delays(connection: ConnectionId, bytes: number, turnBytes: number, sinceMs: number): boolean;
  isDelaying(connection: ConnectionId): boolean;
}

/** The memory that the host grants to a database. The core queries it, because it knows nothing of the machine. */
export interface MemoryBudget {
  /** The limit of the tree's {@link footprintOf}, or Infinity. It changes with the process's memory and other servers. */
  treeBytesMax(): number;
  /** The limit of {@link TreeMemory.heapBytes}. */
  readonly heapBytesMax: number;
  /** The limit of each buffer that holds recent writes: the requests in flight, and the committed log. */
  readonly bufferBytesMax: number;
  readonly output?: OutputBudget;
  /** Announces the tree that now serves clients. */
  serves(tree: { memory(): TreeMemory }): void;
}

/** Returns a budget that does not depend on the machine. */
export function fixedBudget(treeBytesMax: number): MemoryBudget {
  const unlimited = Number.POSITIVE_INFINITY;
  return {
    treeBytesMax: () => treeBytesMax,
    heapBytesMax: unlimited,
    bufferBytesMax: unlimited,
    serves() {},
  };
}

/** The arena and the rows grow in blocks, so even a small tree has this much free room. */
const BLOCK_SLACK_BYTES = 4 * 1024 * 1024;
/** It must be below the fullness at which the guard reopens, or scattered deletes could never reopen it. */
const RESERVED_WEIGHT = 0.9;

/**
 * The size by which a tree is judged. Free slots are reused only by payloads of their size class, so they count too,
 * but with a discount: a tree that is at its limit has allocated at most a ninth more.
 */
export function footprintOf({ usedBytes, reservedBytes }: TreeMemory): number {
  return Math.max(usedBytes, Math.floor((reservedBytes - BLOCK_SLACK_BYTES) * RESERVED_WEIGHT));
}
