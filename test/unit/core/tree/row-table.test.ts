import { expect, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { BlockPool } from "../../../../src/core/tree/block-pool.ts";
import { CHUNK_BITS, RowTable } from "../../../../src/core/tree/row-table.ts";

test("rows keep their values through waves of growth, deletion and packing, and all memory is returned", () => {
  const rng = createPrng(5);
  const pool = new BlockPool();
  const [allocate, free] = [vi.spyOn(pool, "allocate"), vi.spyOn(pool, "free")];
  const table = new RowTable(1, 2, -2, pool);
  const used = new Set<number>();
  const check = () => {
    const wrong: number[] = [];
    for (let row = 0; row < table.ints.length << CHUNK_BITS; row++) {
      const value = table.has(row) ? table.ints[row >> CHUNK_BITS]![2 * table.at(row) + 1] : -2;
      if (
        used.has(row)
          ? value !== row || table.doubles[row >> CHUNK_BITS]![table.at(row)] !== row / 2
          : value !== -2
      )
        wrong.push(row);
    }
    expect([wrong.slice(0, 5), table.bytesUsed]).toEqual([[], 16 * used.size]);
    expect(table.ints.length).toBeLessThanOrEqual(7);
    expect(allocate.mock.calls.length - free.mock.calls.length).toBe(table.ints.filter(Boolean).length);
  };
  const waves = [
    [24_000, 20],
    [0, 10],
    [9000, 0],
    [24_000, 10],
    [0, 0],
    [24_000, 0],
    [24_000, 50],
  ] as const;
  for (const [size, keptPercent] of waves) {
    while (used.size < size) {
      const row = table.allocate();
      table.ints[row >> CHUNK_BITS]![2 * table.at(row) + 1] = row;
      table.doubles[row >> CHUNK_BITS]![table.at(row)] = row / 2;
      used.add(row);
    }
    check();
    for (const row of used) {
      // One chunk becomes empty in every wave.
      if (row >> CHUNK_BITS !== 2 && rng.below(100) < keptPercent) continue;
      table.ints[row >> CHUNK_BITS]![2 * table.at(row) + 1] = -2;
      table.free(row);
      used.delete(row);
    }
    while (table.isSparse) table.pack();
    check();
  }
});
