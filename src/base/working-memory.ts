/** The kinds of background work that need memory, in the order in which they have to give it up. */
export const BACKGROUND_WORK = ["history query", "HTTP reply", "change feed", "backup", "restore"] as const;

export type BackgroundWork = (typeof BACKGROUND_WORK)[number];

/** Background work does not fit into the memory of the process. The message says what it needs. */
export class MemoryShortageError extends Error {
  override readonly name = "MemoryShortage";
}

/** The memory of one piece of background work. */
export interface MemoryClaim {
  /** Announces that the work takes `bytes` more. @throws MemoryShortageError if they do not fit, or after an eviction */
  grow(bytes: number): void;
  /** Ends the claim. It may be called again. */
  release(): void;
}

/** The memory that the tree, the clients and replication leave to background work. */
export interface WorkingMemory {
  /** Whether the process is so full that no background work fits. */
  readonly isShort?: boolean;
  /** How much more background work can take now. */
  freeBytes(): number;
  /** @param evicted called if the memory is needed for something more important. Work that may be idle must stop then. */
  claim(work: BackgroundWork, evicted?: (error: MemoryShortageError) => void): MemoryClaim;
  /** Notes that `bytes` have passed through buffers that are garbage now. */
  streamed(bytes: number): void;
}

/** The working memory of a command-line tool or a simulated server. */
export const UNLIMITED_MEMORY: WorkingMemory = {
  freeBytes: () => Number.POSITIVE_INFINITY,
  claim: () => ({ grow() {}, release() {} }),
  streamed() {},
};
