/**
 * The blocks of memory that hold the values of a large tree. An ordinary ArrayBuffer is freed only by a full garbage collection,
 * and then stays in the C allocator's heap. A resizable one has its own pages, which shrinking returns to the system at
 * once. V8 accesses its elements more slowly, so it is used only for data that is copied as a whole.
 * `block-pool.ts` has the other blocks.
 */

/** A structure that is smaller than this uses ordinary blocks. */
export const RETURNABLE_FROM_BYTES: number = 4 * 1024 * 1024;

/** Views of the block must be given a length, because those that track the buffer's length are slow. */
export function allocateBlock(bytes: number): ArrayBuffer {
  return new ArrayBuffer(bytes, { maxByteLength: bytes });
}

/** Gives up a block. No view of it may be used afterwards. */
export function releaseBlock(block: ArrayBufferLike): void {
  (block as ArrayBuffer).resize(0);
}
