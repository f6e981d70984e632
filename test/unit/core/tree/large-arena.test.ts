import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { BlockPool } from "../../../../src/core/tree/block-pool.ts";
import { RETURNABLE_FROM_BYTES } from "../../../../src/core/tree/blocks.ts";
import { decodeName } from "../../../../src/core/tree/node-name.ts";
import { PayloadArena } from "../../../../src/core/tree/payload-arena.ts";

/** A pool whose further blocks share a region, as in a large tree. */
function usedPool(): BlockPool {
  const pool = new BlockPool();
  for (const size of [RETURNABLE_FROM_BYTES, 64]) pool.allocate(size, () => {});
  return pool;
}

test.each([
  [50, 2000],
  [301, 500],
  [5001, 1200],
  [100_000, 80],
  [3_000_000, 3],
])("payloads of %i bytes read the same in every way, while %i of them come and go", (size, count) => {
  const rng = createPrng(2);
  const arena = new PayloadArena(usedPool());
  const source = Buffer.alloc(size + count, "abcdefghijklmnopqrstuvw");
  const copy = Buffer.alloc(size + 3);
  for (let round = 0; round < 2; round++) {
    const refs = Array.from({ length: count }, (_, at) =>
      arena.storeRange(new DataView(source.buffer, at), 0, size),
    );
    const wrong = refs.filter((ref, at) => {
      arena.copyOut(ref, size, new DataView(copy.buffer, 1), 2);
      const expected = source.subarray(at, at + size);
      return !expected.equals(arena.view(ref, size)) || !expected.equals(copy.subarray(3));
    });
    expect(wrong).toEqual([]);
    expect(decodeName(arena.bytesOf(refs[1]!), arena.offsetOf(refs[1]!), Math.min(size, 300))).toBe(
      source.toString("latin1", 1, 1 + Math.min(size, 300)),
    );
    while (refs.length > 0) arena.free(refs.splice(rng.below(refs.length), 1)[0]!);
    expect([arena.bytesUsed, arena.large.bytesReserved, arena.heapBytes]).toEqual([0, 0, 0]);
    // One slab is kept for the next payload.
    expect(arena.slabFullness).toBeLessThan(2 / 2 ** 16);
  }
});

test("a small tree that replaces its blocks never needs a region", () => {
  const pool = new BlockPool();
  pool.free(pool.allocate(RETURNABLE_FROM_BYTES, () => {}));
  expect(pool.allocate(64, () => {}).buffer.byteLength).toBe(64);
});

test("a sparse region is emptied beside a dense one, and its blocks are then freed in their new place", () => {
  const pool = usedPool();
  const blocks = Array.from({ length: 34 }, () => pool.allocate(2 ** 20, () => {}));
  for (const block of blocks.slice(1, 32)) pool.free(block);
  expect(pool.isFragmented).toBe(true);
  while (pool.isFragmented) pool.compact(1);
  const { gapBytes } = pool;
  pool.free(blocks[0]!);
  expect(pool.gapBytes).toBe(gapBytes + 2 ** 20);
});
