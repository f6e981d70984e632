import { footprintOf, type MemoryBudget, type TreeMemory } from "../../core/memory/memory-budget.ts";
import { oldGenerationBytes } from "./heap-size.ts";
import { machineMemoryBytes } from "./machine-memory.ts";

const MIB = 1024 * 1024;
const CODE_HEAP_BYTES = 16 * MIB;

/** The memory of a process, and the servers that run in it. */
export interface ProcessMemory {
  readonly bytes: number;
  /** The limit of the old generation of the JavaScript heap. */
  readonly heapBytes: number;
  readonly servers: Set<{ measure(): TreeMemory | undefined }>;
}

/** Two copies of this package in one process share its memory too, so the list of servers belongs to the process. */
const SERVERS = Symbol.for("menagerie.servers-sharing-memory");

/** Describes this process. */
export function processMemory(): ProcessMemory {
  const holder = process as { [SERVERS]?: ProcessMemory["servers"] };
  holder[SERVERS] ??= new Set();
  const bytes = machineMemoryBytes();
  return { bytes, heapBytes: oldGenerationBytes(bytes), servers: holder[SERVERS] };
}

/**
 * The default of `treeMemoryLimit`. The rest is for Node.js itself, free slots, sessions, watches, writes in flight, and
 * garbage that has not been collected.
 */
export function defaultTreeBytes(memoryBytes: number): number {
  return Math.floor(Math.max(memoryBytes * 0.75 - 160 * MIB, memoryBytes / 8));
}

/** One server's share of the memory of its process. */
export class ProcessBudget implements MemoryBudget {
  readonly bufferBytesMax: number;
  readonly #memory: ProcessMemory;
  readonly #limitBytes: number | null;
  /** It is held weakly, because a tree that is being replaced must be freed before its successor is complete. */
  #tree: WeakRef<{ memory(): TreeMemory }> | undefined;

  /** @param limitBytes `treeMemoryLimit`: null for the default, 0 for none */
  constructor(limitBytes: number | null, memory: ProcessMemory) {
    this.#limitBytes = limitBytes;
    this.#memory = memory;
    this.bufferBytesMax = Math.floor(memory.bytes / 64);
    memory.servers.add(this);
  }

  treeBytesMax(): number {
    if (this.#limitBytes !== null) return this.#limitBytes || Number.POSITIVE_INFINITY;
    return Math.max(1, defaultTreeBytes(this.#memory.bytes) - this.#sumOfOthers(footprintOf));
  }

  get heapBytesMax(): number {
    // The code takes a fixed part. Half of the rest is for sessions, watches and requests.
    const bytes = Math.max(this.#memory.heapBytes - CODE_HEAP_BYTES, this.#memory.heapBytes / 4) / 2;
    return Math.max(1, bytes - this.#sumOfOthers(({ heapBytes }) => heapBytes));
  }

  serves(tree: { memory(): TreeMemory }): void {
    this.#tree = new WeakRef(tree);
  }

  measure(): TreeMemory | undefined {
    return this.#tree?.deref()?.memory();
  }

  /** Leaves the memory to the other servers. Call it when the server has ended. */
  release(): void {
    this.#memory.servers.delete(this);
  }

  #sumOfOthers(bytesOf: (memory: TreeMemory) => number): number {
    let sum = 0;
    for (const server of this.#memory.servers) {
      const memory = server === this ? undefined : server.measure();
      if (memory !== undefined) sum += bytesOf(memory);
    }
    return sum;
  }
}
