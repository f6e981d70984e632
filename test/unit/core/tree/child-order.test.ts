import { expect, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { DoubleField } from "../../../../src/core/tree/node-rows.ts";
import { ZnodeStore } from "../../../../src/core/tree/znode-store.ts";
import { apply, createBody, deleteBody, newTree } from "../../../support/data/tree.ts";

/** The children of a store's root, with a model of their czxids. */
class Family {
  readonly store = new ZnodeStore();
  readonly czxids = new Map<number, number>();
  #names = 0;

  add(czxid: number): void {
    const name = `n${this.#names++}`;
    const row = this.store.addChild(this.store.root, name, 0, name.length);
    this.store.setCzxid(row, czxid);
    this.czxids.set(row, czxid);
  }

  remove(row: number): void {
    const name = this.store.name(row);
    this.store.removeLeaf(row, name, 0, name.length);
    this.czxids.delete(row);
  }

  page(czxidMin: number, count: number): number[] {
    const rows: number[] = [];
    this.store.order.visit(this.store.root, czxidMin, (row) => rows.push(row) < count);
    return rows;
  }
}

test.each(["in order", "shuffled, as in Apache's snapshots"])(
  "children loaded %s are visited by age",
  (order) => {
    const rng = createPrng(7);
    const family = new Family();
    let czxid = 4000;
    for (let i = 0; i < 8000; i++) family.add(1 + (order === "in order" ? i >> 1 : rng.below(czxid)));
    for (let round = 0; round < 12; round++) {
      for (const from of [0, rng.below(czxid), rng.below(czxid), czxid - 300, czxid + 1]) {
        const rows = family.page(from, Number.POSITIVE_INFINITY);
        const expected = [...family.czxids.values()].filter((each) => each >= from).sort((a, b) => a - b);
        expect(rows.map((row) => family.store.rows.double(row, DoubleField.czxid)).join()).toBe(
          expected.join(),
        );
        expect(new Set(rows).size).toBe(rows.length);
      }
      for (const row of [...family.czxids.keys()]) if (round === 9 || rng.below(3) === 0) family.remove(row);
      for (let i = 0; i < 600; i++) family.add(++czxid);
      // Replay over a fuzzy snapshot can add an older child.
      if (round === 6 && order !== "in order") family.add(5);
    }
  },
);

test("a page at the end of 200,000 children does not walk over them", () => {
  const family = new Family();
  for (let i = 1; i <= 200_000; i++) family.add(i);
  const reads = vi.spyOn(family.store.rows, "double");
  expect(family.page(199_000, 10).map((row) => family.czxids.get(row))).toEqual(
    Array.from({ length: 10 }, (_, i) => 199_000 + i),
  );
  expect(reads.mock.calls.length).toBeLessThan(3000);
});

test("a sort in steps misses no child while others come and go", () => {
  const rng = createPrng(7);
  const family = new Family();
  const { store, czxids } = family;
  for (let i = 0; i < 40_000; i++) family.add(1 + rng.below(30_000));
  let steps = 0;
  while (!store.order.sortStep(store.root, store.czxidMax)) {
    // The first step ends among these.
    if (steps++ === 0) for (const row of [...czxids.keys()].slice(32_000, 33_000)) family.remove(row);
    for (let i = 0; i < 1500; i++) family.add(30_000 + steps);
  }
  expect(steps).toBeGreaterThan(10);
  const expected = [...czxids].sort((a, b) => a[1] - b[1]).map(([row]) => row);
  expect(family.page(0, Number.POSITIVE_INFINITY).join()).toBe(expected.join());
});

test("a child that a fuzzy snapshot holds twice is visited at its later age", () => {
  const family = new Family();
  for (const czxid of [1, 2, 3]) family.add(czxid);
  const [first, ...others] = family.czxids.keys();
  family.store.setCzxid(first!, 4);
  expect(family.page(0, 9)).toEqual([...others, first]);
});

test("a tree visits the children that were created during a sort", () => {
  const tree = newTree({ hasDigest: false });
  const root = tree.lookup("/");
  for (let zxid = 33_000; zxid > 0; zxid--) apply(tree, zxid, createBody(`/n${zxid}`, null));
  expect(tree.sortChildrenStep(root)).toBe(false);
  apply(tree, 33_001, deleteBody("/n1"));
  for (const path of ["/a", "/b"]) apply(tree, 33_002, createBody(path));
  const names: string[] = [];
  tree.visitChildrenByAge(root, 33_000, (row) => names.push(tree.nameOf(row)) > 0);
  expect(names).toEqual(["n33000", "a", "b"]);
});

test("a znode that has become empty needs no sort", () => {
  const family = new Family();
  for (const czxid of [9, 8]) family.add(czxid);
  for (const row of [...family.czxids.keys()]) family.remove(row);
  for (let czxid = 10; czxid < 5000; czxid++) family.add(czxid);
  expect(family.store.order.sortStep(family.store.root, family.store.czxidMax)).toBe(true);
});
