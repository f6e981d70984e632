import { expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { type Block, BlockPool, untouchedBytes } from "../../../../src/core/tree/block-pool.ts";
import { ZnodeStore } from "../../../../src/core/tree/znode-store.ts";

const MIB = 1024 * 1024;

/** An owner that fills its block with one value, and sees it only through its own view. */
function owner(pool: BlockPool, bytes: number, value: number) {
  const viewOf = () => new Uint8Array(block.buffer, block.offset, bytes);
  const block: Block = pool.allocate(bytes, () => (own.view = viewOf()));
  const own = { block, value, view: viewOf() };
  expect(Buffer.alloc(bytes).equals(own.view)).toBe(true);
  own.view.fill(value);
  return own;
}

function compact(pool: BlockPool): void {
  while (pool.isFragmented) pool.compact(MIB / 2);
}

it("gives out zeroed blocks that never overlap, and leaves the regions that deletions have made sparse", () => {
  const rng = createPrng(1);
  const pool = new BlockPool();
  let owners: ReturnType<typeof owner>[] = [];
  for (const keptInTen of [8, 1]) {
    for (let i = 0; i < 400; i++) owners.push(owner(pool, 1 + rng.below(MIB / 4), 1 + (i % 255)));
    owners = owners.filter(({ block }) => rng.below(10) < keptInTen || pool.free(block));
  }
  const sparse = new Set(owners.flatMap(({ block }) => (block.region?.isSparse ? [block.buffer] : [])));
  expect(sparse.size).toBeGreaterThan(1);
  compact(pool);
  expect(pool.gapBytes).toBeLessThan(11 * MIB);
  for (const { block, view, value } of owners) {
    expect([view.buffer === block.buffer, sparse.has(block.buffer)]).toEqual([true, false]);
    expect(Buffer.alloc(view.length, value).equals(view)).toBe(true);
  }
});

it("joins adjacent gaps, and touches no new memory while a gap fits", () => {
  const pool = new BlockPool();
  const blocks = Array.from({ length: 24 }, () => pool.allocate(MIB / 4, () => {}));
  for (const at of [18, 20, 19]) pool.free(blocks[at]!);
  const untouched = untouchedBytes();
  expect(pool.allocate((3 * MIB) / 4, () => {}).offset).toBe(blocks[18]!.offset);
  expect([pool.gapBytes, untouchedBytes()]).toEqual([0, untouched]);
  pool.allocate(MIB, () => {});
  expect(untouchedBytes()).toBe(untouched - MIB);
});

it("moves rows, index and values without changing a znode", () => {
  const store = new ZnodeStore();
  const filler = () => Array.from({ length: 16 }, () => store.blocks.allocate(MIB, () => {}));
  const fillers = filler();
  const paths = Array.from({ length: 20_000 }, (_, i) => `/${i}`);
  for (const path of paths)
    store.setData(store.addChild(store.root, path, 1, path.length), Buffer.from(path));
  const { buffer } = store.data(store.lookup(paths.at(-1)!))!;
  for (const block of fillers) store.blocks.free(block);
  compact(store.blocks);
  // The region is garbage now, so any view that still refers to it is wrong.
  new Uint8Array(buffer).fill(0xff);
  expect(paths.map((path) => Buffer.from(store.data(store.lookup(path))!).toString())).toEqual(paths);
});
